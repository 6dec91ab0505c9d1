package lockbench;

import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.redisson.config.Config;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * A lock of Spring's registry. A name is {@code registry:path}. Whether a registry renews its locks is settled when it is
 * made, so there are two for each.
 */
record Registry(DistributedLock fixed, DistributedLock renewed, Duration watchdog) implements Lock {
    private static final Map<String, RedisLockRegistry> REGISTRIES = new ConcurrentHashMap<>();
    private static final ThreadLocal<DistributedLock> HELD = new ThreadLocal<>();

    /** The lock of that name on the server that {@code config} is for. */
    static Lock of(String name, Config config) {
        String[] parts = name.split(":", 2);
        URI server = URI.create(config.useSingleServer().getAddress());
        Duration watchdog = Duration.ofMillis(config.getLockWatchdogTimeout());
        return new Registry(
                registry(parts[0], server, false).obtain(parts[1]),
                registry(parts[0], server, true).obtain(parts[1]),
                watchdog);
    }

    private static RedisLockRegistry registry(String key, URI server, boolean renews) {
        return REGISTRIES.computeIfAbsent(key + renews, absent -> {
            var connections = new LettuceConnectionFactory(server.getHost(), server.getPort());
            connections.afterPropertiesSet();
            connections.start();
            var registry = new RedisLockRegistry(connections, key);
            registry.setRedisLockType(RedisLockRegistry.RedisLockType.PUB_SUB_LOCK);
            if (renews) {
                var scheduler = new ThreadPoolTaskScheduler();
                scheduler.initialize();
                registry.setRenewalTaskScheduler(scheduler);
            }
            return registry;
        });
    }

    @Override
    public boolean tryNow() throws InterruptedException {
        return tryFor(0, -1);
    }

    @Override
    public boolean tryFor(long patience, long lease) throws InterruptedException {
        DistributedLock lock = lease == -1 ? renewed : fixed;
        boolean granted = lock.tryLock(
                Duration.ofMillis(patience), lease == -1 ? watchdog : Duration.ofMillis(lease));
        if (granted) {
            HELD.set(lock);
        }
        return granted;
    }

    @Override
    public void giveBack() {
        HELD.get().unlock();
    }
}
