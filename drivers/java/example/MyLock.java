package lockbench;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.UUID;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.SslOptions;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Replace acquire and release with calls to your lock. */
final class MyLock implements Driver.Client {
    // A resent request must recognise the owner that its first attempt wrote, or it would wait for its own lock.
    private static final String ACQUIRE = "if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])"
            + " or redis.call('GET', KEYS[1]) == ARGV[1] then return 1 else return 0 end";
    private static final String RELEASE =
            "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end";

    private final RedisClient redis;

    MyLock(Driver.Open open) {
        Driver.Server server = open.servers().getFirst();
        var config = DefaultJedisClientConfig.builder()
                .user(server.username()).password(server.password()).database(server.database())
                .sslOptions(server.tls() ? SslOptions.defaults() : null).build();
        redis = RedisClient.builder().hostAndPort(server.host(), server.port()).clientConfig(config).build();
    }

    public static void main(String[] arguments) throws IOException {
        new Driver("my-lock", "0.1.0", MyLock::new).serve();
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws InterruptedException {
        String owner = UUID.randomUUID().toString();
        long started = System.nanoTime();
        while (!run(ACQUIRE, request.key(), owner, Long.toString(request.leaseMs()))) {
            if (System.nanoTime() - started >= request.timeoutMs() * 1_000_000) {
                return null;
            }
            Thread.sleep(10);
        }
        return new Driver.Held(() -> release(request.key(), owner), null);
    }

    private String release(String key, String owner) {
        return run(RELEASE, key, owner) ? "removed" : "not-held";
    }

    /** Jedis finds that its pooled connections were closed only by using one, so this resends once on a new connection. */
    private boolean run(String script, String key, String... arguments) {
        try {
            return redis.eval(script, List.of(key), List.of(arguments)).equals(1L);
        } catch (JedisConnectionException error) {
            if (error.getCause() instanceof SocketTimeoutException) {
                throw error; // The request may still arrive, after a second one.
            }
            redis.getPool().clear();
            return redis.eval(script, List.of(key), List.of(arguments)).equals(1L);
        }
    }

    @Override
    public void close() {
        redis.close();
    }
}
