import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.redisson.api.RLock;

/** A waiter misses the release of a write lock while the reply to its attempt is in flight. RLock is the control. */
public final class MissedRelease {
    private MissedRelease() {}

    public static void main(String[] arguments) throws Exception {
        try (var server = new Redis(); var relay = new Relay(server); var clients = new Clients()) {
            var holder = clients.single(server.port);
            var waiter = clients.single(relay.port);
            handOver(relay, holder.getLock("RLock"), waiter.getLock("RLock"));
            handOver(relay, holder.getReadWriteLock("write lock").writeLock(), waiter.getReadWriteLock("write lock").writeLock());
        }
    }

    private static void handOver(Relay relay, RLock holder, RLock waiter) throws InterruptedException {
        long thread = Thread.currentThread().threadId();
        holder.lock(60, TimeUnit.SECONDS);
        // The waiter tries once, subscribes, and tries again.
        relay.beforeNextReply(() -> {
            relay.beforeNextReply(() -> {
                holder.unlockAsync(thread).toCompletableFuture().join();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
                return true;
            });
            return true;
        });
        long began = System.currentTimeMillis();
        boolean acquired = waiter.tryLock(10, 60, TimeUnit.SECONDS);
        long waited = System.currentTimeMillis() - began;
        System.out.println(waiter.getName() + ": " + acquired + " after " + waited + " ms (expected true soon)");
    }
}
