package lockbench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;

/** Serves the lockbench driver protocol, with one thread for each connection. */
final class Driver {
    record Server(String host, int port, String username, String password, int database, boolean tls) {}

    record Open(String topology, List<Server> servers, String path, String sentinelUsername, String sentinelPassword,
            int workers, int sessionMs, JsonObject options) {}

    record Acquire(String key, String mode, int permits, long timeoutMs, long leaseMs, boolean renew) {}

    /**
     * An acquired lock. Its release returns "removed", "not-held" or "unverified"; its fencing token may be null.
     * {@code lostAt} returns the System.nanoTime() at which the holder was told that it had lost the lock, or null.
     */
    record Held(Callable<String> release, Long token, Callable<Long> lostAt) {
        Held(Callable<String> release, Long token) {
            this(release, token, () -> null);
        }

        /** Adapts a lock that takes a callback. Returns null if the callback was not called. */
        static Held during(CallbackLock lock) throws Exception {
            CompletableFuture<Boolean> entered = new CompletableFuture<>();
            CompletableFuture<Void> leave = new CompletableFuture<>();
            FutureTask<Void> ended = new FutureTask<>(() -> {
                try {
                    lock.run(() -> {
                        entered.complete(true);
                        leave.join();
                    });
                    return null;
                } finally {
                    entered.complete(false);
                }
            });
            new Thread(ended).start();
            if (!entered.get()) {
                ended.get();
                return null;
            }
            return new Held(() -> {
                leave.complete(null);
                ended.get();
                return "unverified";
            }, null);
        }
    }

    interface CallbackLock {
        /** Calls {@code work} while it holds the lock, or returns without calling it. */
        void run(Runnable work) throws Exception;
    }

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

    private static final Gson JSON = new Gson();
    /** Keeps a reply below the protocol's 64 KiB, even if every character is escaped. */
    private static final int MESSAGE_MAX = 8000;

    private final Map<String, Client> clients = new ConcurrentHashMap<>();
    private final String library;
    private final String version;
    private final Factory factory;
    private final String digest = ClassPath.digest();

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
                    reply = answer(new Fields(JSON.fromJson(line, JsonObject.class)), held);
                } catch (Throwable error) {
                    reply = JSON.toJson(Map.of("result", "error", "message", withCause(error)));
                }
                out.write((reply + "\n").getBytes(UTF_8));
            }
        }
        return null;
    }

    private String answer(Fields request, Map<Long, Held> held) throws Exception {
        switch (request.text("op")) {
            case "hello":
                Map<String, Object> hello = new HashMap<>(Map.of("result", "hello", "protocol", 1, "library", library,
                        "version", version, "clock_ms", System.currentTimeMillis()));
                hello.put("digest", digest);
                return JSON.toJson(hello);
            case "open":
                return open(request.text("client"), request.child("open").open());
            case "acquire":
                Held lock = clients.get(request.text("client")).acquire(request.child("acquire").acquire());
                if (lock == null) {
                    return result("denied");
                }
                held.put(request.number("id"), lock);
                return "{\"result\":\"granted\",\"token\":" + lock.token() + "}";
            case "release":
                return release(held.remove(request.number("id")));
            case "close":
                clients.remove(request.text("client")).close();
                return result("closed");
            default:
                throw new IllegalArgumentException("unknown op " + request.text("op"));
        }
    }

    private static String release(Held lock) throws Exception {
        Long lostAt = lock.lostAt().call();
        String result = lock.release().call();
        if (lostAt == null) {
            return result(result);
        }
        return JSON.toJson(Map.of("result", result, "lost_ms", (System.nanoTime() - lostAt) / 1_000_000));
    }

    private String open(String name, Open request) throws Exception {
        try {
            Client client = factory.open(request);
            clients.put(name, client);
            return JSON.toJson(Map.of("result", "opened", "session_ms", client.sessionMs()));
        } catch (Throwable error) {
            error.printStackTrace();
            throw error;
        }
    }

    /** Libraries wrap errors, and often only the innermost one says what happened. */
    private static String withCause(Throwable error) {
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Throwable cause = error;
        while (seen.add(cause) && cause.getCause() != null && !seen.contains(cause.getCause())) {
            cause = cause.getCause();
        }
        String outer = error.toString();
        boolean complete = outer.length() <= MESSAGE_MAX && outer.contains(cause.toString());
        String text = complete || cause == error ? outer : cause + " (in " + outer + ")";
        // Cut at a space, because lockbench could not mask a part of a secret.
        return text.length() <= MESSAGE_MAX ? text : text.substring(0, text.lastIndexOf(' ', MESSAGE_MAX) + 1) + "...";
    }

    private static String result(String name) {
        return "{\"result\":\"" + name + "\"}";
    }

    /** Reads a request field by field, because a project may bring a Gson before 2.10, which cannot fill records. */
    private record Fields(JsonObject json) {
        boolean has(String name) {
            return json.has(name) && !json.get(name).isJsonNull();
        }

        String text(String name) {
            return has(name) ? json.get(name).getAsString() : null;
        }

        long number(String name) {
            return has(name) ? json.get(name).getAsLong() : 0;
        }

        int integer(String name) {
            return Math.toIntExact(number(name));
        }

        boolean flag(String name) {
            return has(name) && json.get(name).getAsBoolean();
        }

        Fields child(String name) {
            return new Fields(has(name) ? json.getAsJsonObject(name) : new JsonObject());
        }

        Server server() {
            return new Server(text("host"), integer("port"), text("username"), text("password"), integer("database"),
                    flag("tls"));
        }

        Open open() {
            List<Server> servers = new ArrayList<>();
            for (JsonElement server : json.getAsJsonArray("servers")) {
                servers.add(new Fields(server.getAsJsonObject()).server());
            }
            return new Open(text("topology"), servers, text("path"), text("sentinel_username"), text("sentinel_password"),
                    integer("workers"), integer("session_ms"), child("options").json());
        }

        Acquire acquire() {
            return new Acquire(text("key"), text("mode"), integer("permits"), number("timeout_ms"), number("lease_ms"),
                    flag("renew"));
        }
    }

    /** Identifies the loaded code by the name, size and CRC of each file on the class path, wherever and whenever it was built. */
    private static final class ClassPath {
        /** Files that describe a build, and differ between builds of the same code. */
        private static final Pattern STAMP = Pattern.compile(
                "META-INF/(MANIFEST\\.MF|maven/.*|sbom/.*|build-info\\.properties|[^/]*\\.(SF|RSA|DSA|EC))"
                + "|(.*/)?git\\.(properties|json)");

        private final MessageDigest sha = MessageDigest.getInstance("SHA-256");
        private final Set<Path> seen = new HashSet<>();

        private ClassPath() throws NoSuchAlgorithmException {}

        /** A SHA-256 in hexadecimal, or null if the class path is unreadable or is not where the code comes from. */
        static String digest() {
            if (Driver.class.getClassLoader() != ClassLoader.getSystemClassLoader()
                    || System.getProperty("jdk.module.path") != null) {
                return null;
            }
            try {
                ClassPath all = new ClassPath();
                for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                    all.add(Path.of(entry));
                }
                return HexFormat.of().formatHex(all.sha.digest());
            } catch (IOException | UncheckedIOException | IllegalArgumentException | NoSuchAlgorithmException error) {
                System.err.println("no digest of the class path: " + error);
                return null;
            }
        }

        private void add(Path entry) throws IOException {
            if (!Files.exists(entry) || !seen.add(entry.toRealPath())) {
                return;
            }
            if (Files.isDirectory(entry)) {
                addDirectory(entry.toRealPath());
            } else {
                addJar(entry.toRealPath());
            }
        }

        private void addDirectory(Path directory) throws IOException {
            Map<String, String> files = new TreeMap<>();
            try (Stream<Path> tree = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
                for (Path file : tree.filter(Files::isRegularFile).toList()) {
                    CRC32 crc = new CRC32();
                    try (InputStream bytes = new CheckedInputStream(Files.newInputStream(file), crc)) {
                        long size = bytes.transferTo(OutputStream.nullOutputStream());
                        files.put(directory.relativize(file).toString(), size + " " + crc.getValue());
                    }
                }
            }
            addFiles(files);
        }

        private void addJar(Path path) throws IOException {
            try (JarFile jar = new JarFile(path.toFile(), false)) {
                Map<String, String> files = new TreeMap<>();
                jar.stream().filter(file -> !file.isDirectory())
                        .forEach(file -> files.put(file.getName(), file.getSize() + " " + file.getCrc()));
                addFiles(files);
                Manifest manifest = jar.getManifest();
                String more = manifest == null ? null : manifest.getMainAttributes().getValue("Class-Path");
                for (String entry : more == null || more.isBlank() ? new String[0] : more.trim().split(" +")) {
                    add(new File(path.toUri().resolve(entry)).toPath());
                }
            }
        }

        private void addFiles(Map<String, String> files) {
            files.forEach((name, content) -> {
                if (!STAMP.matcher(name).matches()) {
                    sha.update((name + "\0" + content + "\0").getBytes(UTF_8));
                }
            });
        }
    }
}
