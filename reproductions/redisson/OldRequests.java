import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** A request that arrives after its connection was reset ends the next hold of the same thread. */
public final class OldRequests {
    private static final long LEASE_MS = 1_500;

    private enum Request { RELEASE, ACQUIRE, RENEWAL }

    private OldRequests() {}

    public static void main(String[] arguments) throws Exception {
        List<Function<RedissonClient, RLock>> kinds = List.of(client -> client.getLock("lock"),
                client -> client.getFairLock("fair"), client -> client.getFencedLock("fenced"),
                client -> client.getReadWriteLock("read-write").writeLock());
        try (var redis = new Redis(); var relay = new Relay(redis); var clients = new Clients()) {
            var config = new Config().setLockWatchdogTimeout(LEASE_MS);
            config.useSingleServer().setAddress(Redis.address(relay.port));
            RedissonClient first = clients.open(config);
            RedissonClient second = clients.single(redis.port);
            for (var kind : kinds) {
                RLock lock = kind.apply(first);
                // Loads the scripts, so that an old request does not get NOSCRIPT.
                lock.lock();
                Thread.sleep(LEASE_MS);
                lock.unlock();
                for (var request : Request.values()) {
                    strand(request, lock, relay);
                    System.out.print(lock.getName() + ", old " + request + ": next acquire " + lock.tryLock(5, 60, TimeUnit.SECONDS));
                    relay.deliver();
                    Thread.sleep(LEASE_MS + 100);
                    System.out.println("; another client " + kind.apply(second).tryLock(0, 60, TimeUnit.SECONDS) + " (expected false)");
                    second.getKeys().flushdb();
                }
            }
        }
    }

    /** Leaves the request in the relay, and the lock free. */
    private static void strand(Request request, RLock lock, Relay relay) throws InterruptedException {
        switch (request) {
            case RELEASE -> {
                lock.lock(LEASE_MS, TimeUnit.MILLISECONDS);
                relay.strandNextRequest();
                Clients.outcome(() -> lock.unlockAsync().get());
            }
            case ACQUIRE -> {
                relay.strandNextRequest();
                Clients.outcome(() -> lock.tryLock(0, LEASE_MS, TimeUnit.MILLISECONDS));
            }
            case RENEWAL -> {
                lock.lock();
                relay.strandNextRequest();
                Thread.sleep(LEASE_MS / 2);
                Clients.outcome(() -> lock.unlockAsync().get());
                // Lets Redisson give up or repeat the renewal first.
                Thread.sleep(6_000);
            }
        }
        Thread.sleep(LEASE_MS + 100);
    }
}
