import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A redis-server on a free loopback port. */
final class Redis implements AutoCloseable {
    final int port;
    private final Path directory = Files.createTempDirectory("redis");
    private final Process process;

    Redis() throws IOException, InterruptedException {
        try (var socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            port = socket.getLocalPort();
        }
        process = new ProcessBuilder("redis-server", "--bind", "127.0.0.1", "--port", "" + port, "--save", "",
                        "--repl-diskless-sync-delay", "0")
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        await("PONG", "PING");
    }

    /** The address of a loopback port, as Redisson expects it. */
    static String address(int port) {
        return "redis://127.0.0.1:" + port;
    }

    /** Makes this server a replica, and waits until it acknowledges writes. */
    void follow(Redis master) throws IOException, InterruptedException {
        call("REPLICAOF", "127.0.0.1", "" + master.port);
        master.await("state=online", "INFO", "replication");
        master.call("SET", "ready", "yes");
        await("yes", "GET", "ready");
    }

    /** Sends a command with redis-cli, and returns the reply. */
    String call(String... command) throws IOException {
        var arguments = new ArrayList<>(List.of("redis-cli", "-p", "" + port));
        arguments.addAll(List.of(command));
        Process cli = new ProcessBuilder(arguments).redirectErrorStream(true).start();
        return new String(cli.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    void pause() throws IOException, InterruptedException {
        signal("STOP");
    }

    void resume() throws IOException, InterruptedException {
        signal("CONT");
    }

    private void signal(String name) throws IOException, InterruptedException {
        new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start().waitFor();
    }

    private void await(String expected, String... command) throws IOException, InterruptedException {
        for (int attempt = 0; !call(command).contains(expected); attempt++) {
            if (attempt == 200) {
                throw new IOException("the reply to " + List.of(command) + " lacks " + expected);
            }
            Thread.sleep(50);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        try {
            Files.deleteIfExists(directory.resolve("dump.rdb"));
            Files.delete(directory);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }
}
