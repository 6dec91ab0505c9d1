package lockbench;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Connections with the defaults of Spring Data Redis. */
final class Lettuce {
    private Lettuce() {}

    static LettuceConnectionFactory connect(Driver.Open open) {
        Driver.Server server = open.servers().getFirst();
        RedisStandaloneConfiguration address = new RedisStandaloneConfiguration(server.host(), server.port());
        address.setPassword(server.password());
        LettuceConnectionFactory connections = new LettuceConnectionFactory(address);
        connections.afterPropertiesSet();
        return connections;
    }
}
