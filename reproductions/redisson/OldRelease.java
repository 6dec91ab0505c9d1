import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/** A release that arrives after its connection was reset frees the next hold of the same thread. */
public final class OldRelease {
    private OldRelease() {}

    public static void main(String[] arguments) throws Exception {
        List<Function<RedissonClient, RLock>> kinds = List.of(client -> client.getLock("lock"),
                client -> client.getFairLock("fair"), client -> client.getFencedLock("fenced"),
                client -> client.getReadWriteLock("read-write").writeLock());
        try (var redis = new Redis(); var relay = new Relay(redis); var clients = new Clients()) {
            RedissonClient first = clients.single(relay.port);
            RedissonClient second = clients.single(redis.port);
            for (var kind : kinds) {
                RLock lock = kind.apply(first);
                // Loads the scripts, so that the old release does not get NOSCRIPT.
                lock.lock();
                lock.unlock();
                lock.lock(1, TimeUnit.SECONDS);
                relay.strandNextRequest();
                Clients.outcome(() -> lock.unlockAsync().get());
                Thread.sleep(1_100);
                System.out.print(lock.getName() + ": next acquire " + lock.tryLock(0, 60, TimeUnit.SECONDS));
                relay.deliver();
                System.out.println("; another client " + kind.apply(second).tryLock(0, 60, TimeUnit.SECONDS) + " (expected false)");
            }
        }
    }
}
