import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** A TCP relay to a Redis server that can lose or delay one reply, or delay one request past a reset. */
final class Relay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final AtomicReference<BooleanSupplier> armed = new AtomicReference<>();
    private final AtomicBoolean strands = new AtomicBoolean();
    private final AtomicReference<Task> stranded = new AtomicReference<>();
    final int port = listener.getLocalPort();

    Relay(Redis target) throws IOException {
        background(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target.port);
                var pending = new AtomicReference<BooleanSupplier>();
                background(() -> copy(client, server, request -> {
                    if (request.contains("EVAL") && strands.getAndSet(false)) {
                        stranded.set(() -> send(target, request));
                        return false;
                    }
                    if (request.contains("EVAL")) {
                        pending.set(armed.getAndSet(null));
                    }
                    return true;
                }));
                background(() -> copy(server, client, reply -> {
                    BooleanSupplier passes = pending.getAndSet(null);
                    return passes == null || passes.getAsBoolean();
                }));
            }
        });
    }

    /** Delivers the next script call, and closes its connection instead of delivering the reply. */
    void loseNextReply() {
        beforeNextReply(() -> false);
    }

    /** Delivers the next script call, and its reply once `passes` has returned true. */
    void beforeNextReply(BooleanSupplier passes) {
        armed.set(passes);
    }

    /** Closes the connection of the next script call, and keeps that call until {@link #deliver}. */
    void strandNextRequest() {
        strands.set(true);
    }

    void deliver() throws IOException {
        stranded.get().run();
    }

    private static void send(Redis target, String request) throws IOException {
        try (Socket server = new Socket(InetAddress.getLoopbackAddress(), target.port)) {
            server.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            server.getInputStream().read();
        }
    }

    private static void copy(Socket from, Socket to, Predicate<String> passes) throws IOException {
        try (from; to) {
            byte[] buffer = new byte[65536];
            for (int size; (size = from.getInputStream().read(buffer)) > 0; ) {
                if (!passes.test(new String(buffer, 0, size, StandardCharsets.ISO_8859_1))) {
                    return;
                }
                to.getOutputStream().write(buffer, 0, size);
            }
        }
    }

    private interface Task {
        void run() throws IOException;
    }

    private static void background(Task task) {
        var thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException closed) {
                // A closed socket ends the task.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
