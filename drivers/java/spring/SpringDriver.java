package lockbench;

import java.io.IOException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The driver of java-spring. It must compile against Spring Integration 5.5, so it looks up newer methods by name. */
final class SpringDriver implements Driver.Client {
    /** What is fixed when a registry is created. */
    private record Settings(String registryKey, long expireAfter, boolean renews) {}

    private static final String VERSION = RedisLockRegistry.class.getPackage().getImplementationVersion();
    private static final long DEFAULT_EXPIRE_AFTER = 60_000;
    /** Takes a lease for each acquisition. Null before 7.0, where a registry has one lease. */
    private static final Method TRY_LOCK_WITH_LEASE = ClassUtils.getMethodIfAvailable(
            ClassUtils.getMethod(RedisLockRegistry.class, "obtain", Object.class).getReturnType(),
            "tryLock", Duration.class, Duration.class);

    private final Map<Settings, RedisLockRegistry> registries = new ConcurrentHashMap<>();
    /** The locks of each worker by key, so that a re-entry with other settings uses the same registry. */
    private final ThreadLocal<Map<String, Lock>> held = ThreadLocal.withInitial(HashMap::new);
    private final ThreadPoolTaskScheduler renewals = new ThreadPoolTaskScheduler();
    private final LettuceConnectionFactory connections;
    private final RedisLockType type;

    SpringDriver(Driver.Open open) {
        String kind = open.options().has("kind") ? open.options().get("kind").getAsString() : "spin";
        type = switch (kind) {
            case "spin" -> RedisLockType.SPIN_LOCK;
            case "pub-sub" -> RedisLockType.PUB_SUB_LOCK;
            default -> throw new IllegalArgumentException("unknown `kind` " + kind + ": use spin or pub-sub");
        };
        Driver.Server first = open.servers().getFirst();
        RedisConfiguration servers = servers(open);
        var login = (RedisConfiguration.WithAuthentication) servers;
        login.setUsername(first.username());
        login.setPassword(first.password());
        var client = LettuceClientConfiguration.builder();
        connections = new LettuceConnectionFactory(servers, first.tls() ? client.useSsl().build() : client.build());
        connections.afterPropertiesSet();
        try {
            // Connect now, so that a wrong address or password fails `open`.
            connections.initConnection();
        } catch (RuntimeException error) {
            connections.destroy();
            throw error;
        }
        renewals.initialize();
    }

    public static void main(String[] arguments) throws IOException {
        new Driver("Spring Integration", VERSION, SpringDriver::new).serve();
    }

    private static RedisConfiguration servers(Driver.Open open) {
        switch (open.topology()) {
            case "redis":
                Driver.Server only = open.servers().getFirst();
                var single = new RedisStandaloneConfiguration(only.host(), only.port());
                single.setDatabase(only.database());
                return single;
            case "redis-sentinel":
                var sentinels = new RedisSentinelConfiguration().master(open.path());
                open.servers().forEach(server -> sentinels.sentinel(server.host(), server.port()));
                sentinels.setSentinelPassword(open.sentinelPassword());
                if (open.sentinelUsername() != null) {
                    set(sentinels, "setSentinelUsername", String.class, open.sentinelUsername(), "6.0.0");
                }
                return sentinels;
            case "redis-cluster":
                var cluster = new RedisClusterConfiguration();
                open.servers().forEach(server -> cluster.clusterNode(server.host(), server.port()));
                return cluster;
            case "redis-replicated":
                throw new IllegalArgumentException("Spring follows a master only through Sentinel: set sentinels: 3");
            default:
                throw new IllegalArgumentException("RedisLockRegistry does not run on " + open.topology()
                        + ": set `backend` to redis, redis-replicated or redis-cluster");
        }
    }

    /** Calls a setter that was added in the release {@code since}. */
    private static <T> void set(Object target, String name, Class<T> parameter, T value, String since) {
        Method setter = ClassUtils.getMethodIfAvailable(target.getClass(), name, parameter);
        if (setter == null) {
            throw new IllegalArgumentException(
                    "Spring Integration " + VERSION + " lacks " + name + ": set `version` to " + since + " or later");
        }
        ReflectionUtils.invokeMethod(setter, target, value);
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws InterruptedException {
        Lock outer = held.get().get(request.key());
        Lock lock = outer == null ? obtain(request) : outer;
        boolean acquired = TRY_LOCK_WITH_LEASE == null
                ? lock.tryLock(request.timeoutMs(), TimeUnit.MILLISECONDS)
                : (Boolean) ReflectionUtils.invokeMethod(TRY_LOCK_WITH_LEASE, lock,
                        Duration.ofMillis(request.timeoutMs()), Duration.ofMillis(request.leaseMs()));
        if (!acquired) {
            return null;
        }
        held.get().put(request.key(), lock);
        return new Driver.Held(() -> {
            if (outer == null) {
                held.get().remove(request.key());
            }
            return release(lock);
        }, null);
    }

    /** A registry stores a lock at {@code registryKey:path}, so splitting the key at a colon leaves it unchanged. */
    private Lock obtain(Driver.Acquire request) {
        String[] parts = request.key().split(":", 2);
        long expireAfter = TRY_LOCK_WITH_LEASE == null ? request.leaseMs() : DEFAULT_EXPIRE_AFTER;
        return registries.computeIfAbsent(new Settings(parts[0], expireAfter, request.renew()), this::registry)
                .obtain(parts[1]);
    }

    private RedisLockRegistry registry(Settings settings) {
        var registry = new RedisLockRegistry(connections, settings.registryKey(), settings.expireAfter());
        registry.setRedisLockType(type);
        if (settings.renews()) {
            set(registry, "setRenewalTaskScheduler", TaskScheduler.class, renewals, "6.4.0");
        }
        return registry;
    }

    private static String release(Lock lock) {
        try {
            lock.unlock();
            return "removed";
        } catch (RuntimeException error) {
            // The type of this exception changed in 6.4, and the older type also reports other failures.
            if (String.valueOf(error.getMessage()).startsWith("Lock was released in the store due to expiration")) {
                return "not-held";
            }
            throw error;
        }
    }

    @Override
    public void close() {
        renewals.shutdown();
        try {
            registries.values().forEach(SpringDriver::destroy);
        } finally {
            connections.destroy();
        }
    }

    private static void destroy(RedisLockRegistry registry) {
        try {
            registry.destroy();
        } catch (IllegalStateException error) {
            // 5.5.13 tries to close its subscription even if it never opened one.
            if (!(error.getCause() instanceof NullPointerException)) {
                throw error;
            }
        }
    }
}
