import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.redisson.api.RLock;

/** An RFencedLock acquire that fails while the replica stalls keeps its hold. RLock is the control. */
public final class FencedLockHold {
    private FencedLockHold() {}

    public static void main(String[] arguments) throws Exception {
        try (var master = new Redis(); var replica = new Redis(); var clients = new Clients()) {
            replica.follow(master);
            var client = clients.replicated(master.port, replica.port);
            var plain = client.getLock("RLock");
            var fenced = client.getFencedLock("RFencedLock");
            stall(master, replica, plain, () -> plain.tryLock(0, 60, TimeUnit.SECONDS));
            stall(master, replica, fenced, () -> fenced.tryLockAndGetToken(0, 60, TimeUnit.SECONDS));
        }
    }

    private static void stall(Redis master, Redis replica, RLock lock, Callable<?> acquire) throws Exception {
        String name = lock.getName();
        replica.pause();
        System.out.println(name + " acquire during the stall: " + Clients.outcome(acquire));
        replica.resume();
        System.out.println("  hold count: " + lock.getHoldCount() + " (expected 0)");
        acquire.call();
        lock.unlock();
        System.out.println("  keys after another acquire and its release: " + master.call("EXISTS", name) + " (expected 0)");
    }
}
