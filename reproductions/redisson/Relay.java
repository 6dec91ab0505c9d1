import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/** A TCP relay to a Redis server that can lose one reply. */
final class Relay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final AtomicBoolean armed = new AtomicBoolean();
    final int port = listener.getLocalPort();

    Relay(Redis target) throws IOException {
        background(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target.port);
                var losing = new AtomicBoolean();
                background(() -> copy(client, server, request -> {
                    if (request.contains("EVAL") && armed.getAndSet(false)) {
                        losing.set(true);
                    }
                    return true;
                }));
                background(() -> copy(server, client, reply -> !losing.get()));
            }
        });
    }

    /** Delivers the next script call, and closes its connection instead of delivering the reply. */
    void loseNextReply() {
        armed.set(true);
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
