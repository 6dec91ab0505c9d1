import java.util.List;
import java.util.concurrent.TimeUnit;
import org.redisson.api.RLock;

/** The release of a fair lock succeeds although its lease has ended. RLock is the control. */
public final class FairLockRelease {
    private FairLockRelease() {}

    public static void main(String[] arguments) throws Exception {
        try (var redis = new Redis(); var clients = new Clients()) {
            var client = clients.single(redis.port);
            for (RLock lock : List.of(client.getLock("RLock"), client.getFairLock("fair lock"))) {
                lock.lock(100, TimeUnit.MILLISECONDS);
                while (lock.isLocked()) {
                    Thread.sleep(50);
                }
                Object result = Clients.outcome(() -> {
                    lock.unlock();
                    return "no exception";
                });
                System.out.println(lock.getName() + ": release after the lease: " + result);
            }
        }
    }
}
