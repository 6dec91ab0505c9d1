import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;

/** A pub/sub waiter sleeps for its whole timeout if the holder's lease expires. The spin lock is the control. */
public final class MissedExpiry {
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final long TIMEOUT_SECONDS = 20;

    private MissedExpiry() {}

    public static void main(String[] arguments) throws Exception {
        for (RedisLockType type : RedisLockType.values()) {
            try (var redis = new Redis()) {
                Lock waiter = redis.registry(type, LEASE).obtain("order");
                Lock holder = redis.registry(type, LEASE).obtain("order");
                // A first attempt opens the subscription, so that the measurement leaves out that time.
                redis.call("SET", "locks:order", "another client");
                waiter.tryLock();
                redis.call("DEL", "locks:order");
                // The holder never releases, as after a crash.
                holder.lock();
                long start = System.nanoTime();
                boolean acquired = waiter.tryLock(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                System.out.printf("%s: tryLock(%d s) returns %b after %.1f s (expected about %d s)%n",
                        type, TIMEOUT_SECONDS, acquired, (System.nanoTime() - start) / 1e9, LEASE.toSeconds());
            }
        }
    }
}
