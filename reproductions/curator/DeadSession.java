import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingServer;

/** A waiter whose session is replaced during an outage acquires the lock with the node of its old session. */
public final class DeadSession {
    private static final int SHORT_SESSION_MS = 6_000;
    private static final int LONG_SESSION_MS = 20_000;
    private static final String KEY = "/order";

    private DeadSession() {}

    public static void main(String[] arguments) throws Exception {
        System.setProperty("zookeeper.admin.enableServer", "false");
        var loopback = new InstanceSpec(null, -1, -1, -1, true, -1, 1_000, -1,
                Map.of("clientPortAddress", "127.0.0.1"), "127.0.0.1");
        var waiterThread = Executors.newSingleThreadExecutor();
        try (var server = new TestingServer(loopback, true);
                var other = connect(server, LONG_SESSION_MS);
                var waiter = connect(server, SHORT_SESSION_MS)) {
            waiter.getConnectionStateListenable().addListener((client, state) -> System.out.println("waiter: " + state));
            var otherLock = new InterProcessMutex(other, KEY);
            var waiterLock = new InterProcessMutex(waiter, KEY);
            otherLock.acquire();
            var waiting = waiterThread.submit(() -> waiterLock.acquire(1, TimeUnit.MINUTES));
            while (otherLock.getParticipantNodes().size() < 2) {
                Thread.sleep(10);
            }

            // Curator gives the short session up. The server keeps it for one more timeout after its return.
            server.stop();
            Thread.sleep(SHORT_SESSION_MS + 2_000);
            server.restart();
            otherLock.release();
            System.out.println("the waiter's acquire returns " + waiting.get());
            for (String node : waiterLock.getParticipantNodes()) {
                System.out.printf("its session is %x, and its node belongs to %x%n",
                        waiter.getZookeeperClient().getZooKeeper().getSessionId(),
                        waiter.checkExists().forPath(node).getEphemeralOwner());
            }
            boolean second = otherLock.acquire(2 * SHORT_SESSION_MS, TimeUnit.MILLISECONDS);
            System.out.printf("the other client's acquire returns %b (expected false), while the waiter %s%n",
                    second, waiterLock.isAcquiredInThisProcess() ? "holds the lock" : "does not hold it");
        } finally {
            waiterThread.shutdownNow();
        }
    }

    private static CuratorFramework connect(TestingServer server, int sessionMs) throws InterruptedException {
        var client = CuratorFrameworkFactory.newClient(server.getConnectString(), sessionMs, sessionMs, new RetryForever(100));
        client.start();
        client.blockUntilConnected();
        return client;
    }
}
