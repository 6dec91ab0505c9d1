import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.util.FileSystemUtils;

/** A redis-server on a free loopback port, and its clients. */
final class Redis implements AutoCloseable {
    final int port;
    private final Path directory = Files.createTempDirectory("redis");
    private final List<RedisLockRegistry> registries = new ArrayList<>();
    private final List<LettuceConnectionFactory> factories = new ArrayList<>();
    private Process process;

    Redis(String... options) throws IOException, InterruptedException {
        try (var socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            port = socket.getLocalPort();
        }
        start(options);
    }

    void start(String... options) throws IOException, InterruptedException {
        Files.writeString(directory.resolve("redis.conf"), "bind 127.0.0.1\nport " + port + "\n");
        var arguments = new ArrayList<>(List.of("redis-server", "redis.conf"));
        arguments.addAll(List.of(options));
        process = new ProcessBuilder(arguments)
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        await("PONG", "PING");
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }

    /** A registry named {@code locks} with its own connections, as in one instance of an application. */
    RedisLockRegistry registry(RedisLockType type, Duration lease) {
        return registry(new LettuceConnectionFactory("127.0.0.1", port), type, lease);
    }

    RedisLockRegistry registry(LettuceConnectionFactory factory, RedisLockType type, Duration lease) {
        factories.add(factory);
        factory.afterPropertiesSet();
        factory.initConnection();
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

    /** Repeats a command until its reply contains {@code expected}. */
    void await(String expected, String... command) throws IOException, InterruptedException {
        for (int attempt = 0; !call(command).contains(expected); attempt++) {
            if (attempt == 300) {
                throw new IOException("the reply to " + List.of(command) + " lacks " + expected);
            }
            Thread.sleep(100);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            registries.forEach(RedisLockRegistry::destroy);
            factories.forEach(LettuceConnectionFactory::destroy);
        } finally {
            kill();
            FileSystemUtils.deleteRecursively(directory);
        }
    }
}
