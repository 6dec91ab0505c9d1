import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Redisson clients that are shut down together. Only {@link #open} departs from the default settings. */
final class Clients implements AutoCloseable {
    private final List<RedissonClient> opened = new ArrayList<>();

    /** The result of a call, or the root cause of its exception. */
    static Object outcome(Callable<?> call) {
        try {
            return call.call();
        } catch (Exception error) {
            Throwable cause = error;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            return cause.getClass().getSimpleName();
        }
    }

    RedissonClient single(int port) {
        var config = new Config();
        config.useSingleServer().setAddress(Redis.address(port));
        return open(config);
    }

    RedissonClient replicated(int master, int replica) {
        var config = new Config();
        config.useReplicatedServers().addNodeAddress(Redis.address(master), Redis.address(replica));
        return open(config);
    }

    RedissonClient open(Config config) {
        RedissonClient client = Redisson.create(config);
        opened.add(client);
        return client;
    }

    @Override
    public void close() {
        opened.forEach(RedissonClient::shutdown);
    }
}
