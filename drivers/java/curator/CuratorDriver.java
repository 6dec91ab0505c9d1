package lockbench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** The driver of java-curator. */
final class CuratorDriver implements Driver.Client {
    private final CuratorFramework curator;
    private final String kind;
    /** Curator recognizes re-entry only on the same lock object. */
    private final ThreadLocal<Map<String, InterProcessLock>> held = ThreadLocal.withInitial(HashMap::new);

    CuratorDriver(Driver.Open open) throws InterruptedException, IOException {
        kind = open.options().get("kind").getAsString();
        String hosts = open.servers().stream().map(it -> it.host() + ":" + it.port()).collect(Collectors.joining(","));
        var builder = builder(open.path().isEmpty() ? hosts : hosts + "/" + open.path(), open.sessionMs());
        Driver.Server login = open.servers().getFirst();
        if (login.username() != null) {
            builder.authorization("digest", (login.username() + ":" + login.password()).getBytes(UTF_8));
        }
        if (login.tls()) {
            System.setProperty("zookeeper.client.secure", "true");
            System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        }
        curator = builder.build();
        curator.start();
        if (!curator.blockUntilConnected(20, TimeUnit.SECONDS)) {
            curator.close();
            throw new IOException("no session with " + hosts + " within 20 s"
                    + (login.tls() ? "; check that the JVM trusts the server's certificate" : ""));
        }
    }

    public static void main(String[] arguments) throws IOException {
        new Driver("Curator", Driver.loadedVersion("org.apache.curator", "curator-recipes"), CuratorDriver::new).serve();
    }

    static CuratorFrameworkFactory.Builder builder(String servers, int sessionMs) {
        return CuratorFrameworkFactory.builder()
                .connectString(servers)
                .sessionTimeoutMs(sessionMs)
                .retryPolicy(new ExponentialBackoffRetry(1000, 3))
                // The tracker would bypass proxies, and add a watch to those that are counted.
                .ensembleTracker(false);
    }

    static InterProcessLock lock(CuratorFramework curator, String kind, String name) {
        String path = "/" + name;
        String[] parts = kind.split("/");
        switch (parts[0]) {
            case "mutex":
                return new InterProcessMutex(curator, path);
            case "read":
                return new InterProcessReadWriteLock(curator, path).readLock();
            case "write":
                return new InterProcessReadWriteLock(curator, path).writeLock();
            case "semaphore":
                return parts.length == 1
                        ? new InterProcessSemaphoreMutex(curator, path)
                        : new Permits(curator, path, Integer.parseInt(parts[1]));
            default:
                throw new IllegalArgumentException("no such kind: " + kind);
        }
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws Exception {
        String type = switch (kind) {
            case "read-write" -> request.mode().equals("shared") ? "read" : "write";
            case "semaphore" -> "semaphore/" + request.permits();
            default -> kind;
        };
        InterProcessLock outer = held.get().get(request.key());
        InterProcessLock lock = outer != null ? outer : lock(curator, type, request.key());
        if (!lock.acquire(request.timeoutMs(), TimeUnit.MILLISECONDS)) {
            return null;
        }
        held.get().put(request.key(), lock);
        return new Driver.Held(() -> {
            if (outer == null) {
                held.get().remove(request.key());
            }
            // Curator does not report whether the node still existed.
            lock.release();
            return "unverified";
        }, null);
    }

    @Override
    public int sessionMs() throws Exception {
        return curator.getZookeeperClient().getZooKeeper().getSessionTimeout();
    }

    @Override
    public void close() {
        curator.close();
    }
}
