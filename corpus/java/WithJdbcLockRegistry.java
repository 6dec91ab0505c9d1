package lockbench;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The lease is a setting of the repository, so a client has one registry for each lease. */
record WithJdbcLockRegistry(HikariDataSource pool, Map<Long, JdbcLockRegistry> registries) implements Driver.Client {
    /** The table that Spring Integration's schema gives for MySQL. */
    private static final String TABLE = "CREATE TABLE IF NOT EXISTS INT_LOCK (LOCK_KEY CHAR(36) NOT NULL,"
            + " REGION VARCHAR(100) NOT NULL, CLIENT_ID CHAR(36), CREATED_DATE DATETIME(6) NOT NULL,"
            + " PRIMARY KEY (LOCK_KEY, REGION)) ENGINE=InnoDB";

    public static void main(String[] arguments) throws IOException {
        String version = JdbcLockRegistry.class.getPackage().getImplementationVersion();
        new Driver("Spring Integration JDBC", version, WithJdbcLockRegistry::open).serve();
    }

    private static WithJdbcLockRegistry open(Driver.Open open) throws SQLException {
        return new WithJdbcLockRegistry(Hikari.connect(open, TABLE), new ConcurrentHashMap<>());
    }

    private JdbcLockRegistry newRegistry(long leaseMs) {
        DefaultLockRepository repository = new DefaultLockRepository(pool);
        repository.setTimeToLive(Math.toIntExact(leaseMs));
        // The transaction manager that Spring Boot configures for a DataSource.
        repository.setTransactionManager(new JdbcTransactionManager(pool));
        repository.afterPropertiesSet();
        repository.afterSingletonsInstantiated();
        return new JdbcLockRegistry(repository);
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws InterruptedException {
        Lock lock = registries.computeIfAbsent(request.leaseMs(), this::newRegistry).obtain(request.key());
        return lock.tryLock(request.timeoutMs(), TimeUnit.MILLISECONDS) ? new Driver.Held(() -> release(lock), null) : null;
    }

    private static String release(Lock lock) {
        try {
            lock.unlock();
            return "removed";
        } catch (ConcurrentModificationException expired) {
            return "not-held";
        }
    }

    @Override
    public void close() {
        pool.close();
    }
}
