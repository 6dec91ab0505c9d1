import java.util.List;
import java.util.concurrent.TimeUnit;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/** A lock stays held after its release, because an earlier reply to an acquire was lost. */
public final class LostReply {
    private LostReply() {}

    public static void main(String[] arguments) throws Exception {
        try (var master = new Redis(); var replica = new Redis(); var relay = new Relay(master); var clients = new Clients()) {
            System.out.println("single server");
            eachLock(clients.single(relay.port), relay);
            master.call("FLUSHALL");
            replica.follow(master);
            System.out.println("replicated servers");
            eachLock(clients.replicated(relay.port, replica.port), relay);
        }
    }

    private static void eachLock(RedissonClient client, Relay relay) throws InterruptedException {
        var locks = List.of(client.getLock("lock"), client.getFairLock("fair"), client.getFencedLock("fenced"),
                client.getReadWriteLock("read-write").writeLock());
        for (RLock lock : locks) {
            // Loads the scripts, so that the lost reply is not NOSCRIPT.
            lock.lock();
            lock.unlock();
            relay.loseNextReply();
            Object result = Clients.outcome(() -> lock.tryLock(0, 60, TimeUnit.SECONDS));
            System.out.print("  " + lock.getName() + ": acquire " + result);
            if (!result.equals(true)) {
                System.out.print(", second acquire " + lock.tryLock(0, 60, TimeUnit.SECONDS));
            }
            lock.unlock();
            System.out.println("; hold count after the release: " + lock.getHoldCount() + " (expected 0)");
        }
    }
}
