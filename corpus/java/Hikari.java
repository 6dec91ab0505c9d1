package lockbench;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

final class Hikari {
    private Hikari() {}

    /** A pool for the MySQL server of `open`, on which the statement `table` has run. */
    static HikariDataSource connect(Driver.Open open, String table) throws SQLException {
        Driver.Server server = open.servers().getFirst();
        HikariDataSource pool = new HikariDataSource();
        // Connector/J would send whole seconds to MariaDB, which shortens the lease.
        pool.setJdbcUrl("jdbc:mariadb://%s:%d/%s".formatted(server.host(), server.port(), open.path()));
        pool.setUsername(server.username());
        pool.setPassword(server.password());
        pool.setMinimumIdle(0);
        try (Connection connection = pool.getConnection(); Statement statement = connection.createStatement()) {
            statement.execute(table);
        }
        return pool;
    }
}
