import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;

/** A redis-server on a free loopback port, and its clients. */
final class Redis implements AutoCloseable {
    private final int port;
    private final Process process;
    private final List<RedisLockRegistry> registries = new ArrayList<>();
    private final List<LettuceConnectionFactory> factories = new ArrayList<>();

    Redis() throws IOException, InterruptedException {
        try (var socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            port = socket.getLocalPort();
        }
        process = new ProcessBuilder("redis-server", "--bind", "127.0.0.1", "--port", "" + port, "--save", "")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        while (!call("PING").equals("PONG")) {
            if (!process.isAlive()) {
                throw new IOException("redis-server exited with " + process.exitValue());
            }
            Thread.sleep(50);
        }
    }

    /** A registry named {@code locks} with its own connections, as in one instance of an application. */
    RedisLockRegistry registry(RedisLockType type, Duration lease) {
        var factory = new LettuceConnectionFactory("127.0.0.1", port);
        factory.afterPropertiesSet();
        factory.initConnection();
        factories.add(factory);
        var registry = new RedisLockRegistry(factory, "locks", lease.toMillis());
        registry.setRedisLockType(type);
        registries.add(registry);
        return registry;
    }

    /** Sends a command with redis-cli, and returns the reply. */
    String call(String... command) throws IOException {
        var arguments = new ArrayList<>(List.of("redis-cli", "-p", "" + port));
        arguments.addAll(List.of(command));
        Process cli = new ProcessBuilder(arguments).redirectErrorStream(true).start();
        return new String(cli.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    @Override
    public void close() {
        try {
            registries.forEach(RedisLockRegistry::destroy);
            factories.forEach(LettuceConnectionFactory::destroy);
        } finally {
            process.destroyForcibly().onExit().join();
        }
    }
}
