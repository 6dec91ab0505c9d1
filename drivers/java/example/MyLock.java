package lockbench;

import java.io.IOException;
import java.util.UUID;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisPooled;
import redis.clients.jedis.params.SetParams;

/** Replace acquire and release with calls to your lock. */
final class MyLock implements Driver.Client {
    private static final String RELEASE =
            "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end";

    private final JedisPooled redis;

    MyLock(Driver.Open open) {
        Driver.Server server = open.servers().get(0);
        redis = new JedisPooled(new HostAndPort(server.host(), server.port()), DefaultJedisClientConfig.builder()
                .user(server.username()).password(server.password()).database(server.database()).ssl(server.tls()).build());
    }

    public static void main(String[] arguments) throws IOException {
        new Driver("my-lock", "0.1.0", MyLock::new).serve();
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws InterruptedException {
        String owner = UUID.randomUUID().toString();
        long started = System.nanoTime();
        while (redis.set(request.key(), owner, SetParams.setParams().nx().px(request.leaseMs())) == null) {
            if (System.nanoTime() - started >= request.timeoutMs() * 1_000_000) {
                return null;
            }
            Thread.sleep(10);
        }
        return new Driver.Held(() -> release(request.key(), owner), null);
    }

    private String release(String key, String owner) {
        return redis.eval(RELEASE, 1, key, owner).equals(1L) ? "removed" : "not-held";
    }

    @Override
    public void close() {
        redis.close();
    }
}
