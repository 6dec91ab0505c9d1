package lockbench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

/** Serves the lockbench driver protocol, with one thread for each connection. */
final class Driver {
    record Server(String host, int port, String username, String password, int database, boolean tls) {}

    record Open(String topology, List<Server> servers, String path, String sentinelUsername, String sentinelPassword,
            int workers, int sessionMs, JsonObject options) {}

    record Acquire(String key, String mode, int permits, long timeoutMs, long leaseMs, boolean renew) {}

    /** An acquired lock. Its release returns "removed", "not-held" or "unverified"; its fencing token may be null. */
    record Held(Callable<String> release, Long token) {}

    /** One instance of a library, shared by its workers. A lock is released on the thread that acquired it. */
    interface Client {
        /** Returns null if the lock was not acquired within the timeout. */
        Held acquire(Acquire request) throws Exception;

        void close() throws Exception;

        /** The session timeout that the servers granted, or 0. */
        default int sessionMs() throws Exception {
            return 0;
        }
    }

    interface Factory {
        Client open(Open request) throws Exception;
    }

    private record Request(String op, String client, long id, Open open, Acquire acquire) {}

    private static final Gson JSON =
            new GsonBuilder().setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES).create();

    private final Map<String, Client> clients = new ConcurrentHashMap<>();
    private final String library;
    private final String version;
    private final Factory factory;

    Driver(String library, String version, Factory factory) {
        this.library = library;
        this.version = version;
        this.factory = factory;
    }

    /** The version of a Maven artifact on the class path. */
    static String loadedVersion(String group, String artifact) throws IOException {
        Properties properties = new Properties();
        try (InputStream file = Driver.class.getResourceAsStream("/META-INF/maven/" + group + "/" + artifact + "/pom.properties")) {
            if (file != null) {
                properties.load(file);
            }
        }
        return properties.getProperty("version", "unknown");
    }

    /** Serves until standard input ends, and then exits. */
    void serve() throws IOException {
        ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        listener.bind(UnixDomainSocketAddress.of(System.getenv("LOCKBENCH_SOCKET")), 1024);
        start(() -> {
            while (true) {
                SocketChannel connection = listener.accept();
                start(() -> converse(connection));
            }
        });
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(0);
    }

    private static void start(Callable<Void> task) {
        new Thread(() -> {
            try {
                task.call();
            } catch (Exception error) {
                error.printStackTrace();
            }
        }).start();
    }

    private Void converse(SocketChannel connection) throws IOException {
        Map<Long, Held> held = new HashMap<>();
        try (BufferedReader lines = new BufferedReader(Channels.newReader(connection, UTF_8))) {
            OutputStream out = Channels.newOutputStream(connection);
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String reply;
                try {
                    reply = answer(JSON.fromJson(line, Request.class), held);
                } catch (Exception error) {
                    reply = JSON.toJson(Map.of("result", "error", "message", withCause(error)));
                }
                out.write((reply + "\n").getBytes(UTF_8));
            }
        }
        return null;
    }

    private String answer(Request request, Map<Long, Held> held) throws Exception {
        switch (request.op()) {
            case "hello":
                return JSON.toJson(Map.of("result", "hello", "protocol", 1, "library", library, "version", version,
                        "clock_ms", System.currentTimeMillis()));
            case "open":
                Client client = factory.open(request.open());
                clients.put(request.client(), client);
                return JSON.toJson(Map.of("result", "opened", "session_ms", client.sessionMs()));
            case "acquire":
                Held lock = clients.get(request.client()).acquire(request.acquire());
                if (lock == null) {
                    return result("denied");
                }
                held.put(request.id(), lock);
                return "{\"result\":\"granted\",\"token\":" + lock.token() + "}";
            case "release":
                return result(held.remove(request.id()).release().call());
            case "close":
                clients.remove(request.client()).close();
                return result("closed");
            default:
                throw new IllegalArgumentException("unknown op " + request.op());
        }
    }

    /** Libraries wrap errors, and often only the innermost one says what happened. */
    private static String withCause(Throwable error) {
        Throwable cause = error;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return error.toString().contains(cause.toString()) ? error.toString() : cause + " (in " + error + ")";
    }

    private static String result(String name) {
        return "{\"result\":\"" + name + "\"}";
    }
}
