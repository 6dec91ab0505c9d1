import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** A lock whose release failed is renewed although no thread holds it. */
public final class EndlessRenewal {
    private static final Duration LEASE = Duration.ofSeconds(3);

    private EndlessRenewal() {}

    public static void main(String[] arguments) throws Exception {
        for (RedisLockType type : RedisLockType.values()) {
            var scheduler = new ThreadPoolTaskScheduler();
            scheduler.initialize();
            try (var redis = new Redis()) {
                System.out.println(type);
                RedisLockRegistry renewing = redis.registry(type, LEASE);
                renewing.setRenewalTaskScheduler(scheduler);
                Lock other = redis.registry(type, LEASE).obtain("order");
                Lock lock = renewing.obtain("order");
                failRelease(redis, lock);
                boolean acquired = other.tryLock(4 * LEASE.toSeconds(), TimeUnit.SECONDS);
                System.out.println("  another client acquires within four leases: " + acquired + " (expected true)");
                System.out.println("  PTTL: " + redis.call("PTTL", "locks:order"));
                lock.lock();
                lock.unlock();
                System.out.println("  after another lock and unlock, the key exists: " + redis.call("EXISTS", "locks:order"));
            } finally {
                scheduler.shutdown();
            }
        }
    }

    /** Acquires the lock, and releases it while the server rejects writes, as it does when it lacks replicas. */
    private static void failRelease(Redis redis, Lock lock) throws Exception {
        lock.lock();
        // Between two renewals, so that only the release fails.
        Thread.sleep(LEASE.toMillis() / 6);
        redis.call("CONFIG", "SET", "min-replicas-to-write", "1");
        try {
            lock.unlock();
        } catch (DataAccessException error) {
            System.out.println("  unlock: " + NestedExceptionUtils.getMostSpecificCause(error).getMessage());
        }
        redis.call("CONFIG", "SET", "min-replicas-to-write", "0");
        try {
            lock.unlock();
        } catch (IllegalStateException error) {
            System.out.println("  second unlock: " + error.getMessage());
        }
    }
}
