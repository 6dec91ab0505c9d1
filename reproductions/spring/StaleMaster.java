import io.lettuce.core.ReadFrom;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;

/** A client stays on the old master, if that restarts as a replica before Sentinel announces the new one. */
public final class StaleMaster {
    private static final String HOST = "127.0.0.1";

    private StaleMaster() {}

    public static void main(String[] arguments) throws Exception {
        try (var old = new Redis(); var next = new Redis("--replicaof", HOST, "" + old.port);
                var sentinel = new Redis("--sentinel")) {
            next.await("master_link_status:up", "INFO", "replication");
            sentinel.call("SENTINEL", "MONITOR", "main", HOST, "" + old.port, "1");
            sentinel.await("master-link-status\nok", "SENTINEL", "REPLICAS", "main");
            Lock plain = lock(sentinel, LettuceClientConfiguration.builder().clientName("plain").build());
            Lock watching = lock(sentinel, LettuceClientConfiguration.builder().readFrom(ReadFrom.UPSTREAM).build());
            System.out.println("before the failover: " + use(plain) + "; with ReadFrom.UPSTREAM: " + use(watching));

            old.kill();
            old.start("--replicaof", HOST, "" + next.port);
            old.await("name=plain", "CLIENT", "LIST");
            sentinel.await("OK", "SENTINEL", "FAILOVER", "main");
            sentinel.await("" + next.port, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main");
            Thread.sleep(30_000);

            System.out.println("30 s after the failover: " + use(plain) + " (expected acquired)");
            System.out.println("  with ReadFrom.UPSTREAM: " + use(watching));
            old.call("CLIENT", "KILL", "TYPE", "normal");
            next.await("name=plain", "CLIENT", "LIST");
            System.out.println("  after its connection was closed: " + use(plain));
        }
    }

    private static Lock lock(Redis sentinel, LettuceClientConfiguration client) {
        var servers = new RedisSentinelConfiguration().master("main").sentinel(HOST, sentinel.port);
        var factory = new LettuceConnectionFactory(servers, client);
        return sentinel.registry(factory, RedisLockType.SPIN_LOCK, Duration.ofSeconds(10)).obtain("order");
    }

    private static String use(Lock lock) {
        try {
            if (!lock.tryLock()) {
                return "denied";
            }
            lock.unlock();
            return "acquired";
        } catch (DataAccessException error) {
            return NestedExceptionUtils.getMostSpecificCause(error).getMessage();
        }
    }
}
