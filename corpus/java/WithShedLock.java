package lockbench;

import com.zaxxer.hikari.HikariDataSource;
import java.io.Closeable;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbc.JdbcLockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

record WithShedLock(LockProvider provider, Closeable connections) implements Driver.Client {
    /** The table that ShedLock's manual gives for MySQL. */
    private static final String TABLE = "CREATE TABLE IF NOT EXISTS shedlock (name VARCHAR(64) NOT NULL PRIMARY KEY,"
            + " lock_until TIMESTAMP(3) NOT NULL, locked_at TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3),"
            + " locked_by VARCHAR(255) NOT NULL)";

    public static void main(String[] arguments) throws IOException {
        String version = System.getProperty("shedlock.version");
        new Driver("ShedLock", version, open -> open.topology().equals("mysql") ? onMySql(open) : onRedis(open)).serve();
    }

    private static WithShedLock onMySql(Driver.Open open) throws SQLException {
        HikariDataSource pool = Hikari.connect(open, TABLE);
        return new WithShedLock(new JdbcLockProvider(pool), pool);
    }

    private static WithShedLock onRedis(Driver.Open open) throws ReflectiveOperationException {
        LettuceConnectionFactory connections = Lettuce.connect(open);
        RedisLockProvider.Builder builder = new RedisLockProvider.Builder(connections);
        if (open.options().has("safe-update")) {
            // Older versions lack this method.
            builder.getClass().getMethod("safeUpdate", boolean.class).invoke(builder, true);
        }
        return new WithShedLock(builder.build(), connections::destroy);
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws Exception {
        Duration lease = Duration.ofMillis(request.leaseMs());
        LockConfiguration lock = new LockConfiguration(Instant.now(), request.key(), lease, Duration.ZERO);
        return Driver.Held.during(work -> new DefaultLockingTaskExecutor(provider).executeWithLock(work, lock));
    }

    @Override
    public void close() throws IOException {
        connections.close();
    }
}
