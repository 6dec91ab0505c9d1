import java.util.concurrent.CompletableFuture;
import org.redisson.api.RSemaphore;

/** An RSemaphore with one permit gets a second holder after its replica stalls. */
public final class SemaphorePermits {
    private SemaphorePermits() {}

    public static void main(String[] arguments) throws Exception {
        try (var master = new Redis(); var replica = new Redis(); var clients = new Clients()) {
            replica.follow(master);
            var client = clients.replicated(master.port, replica.port);
            RSemaphore semaphore = client.getSemaphore("semaphore");
            semaphore.trySetPermits(1);
            System.out.println("first acquire of the only permit: " + semaphore.tryAcquire());

            replica.pause();
            // WAIT covers the writes of its own connection, so write through each one in the pool.
            for (int write = 0; write < 64; write++) {
                client.getAtomicLong("unrelated").incrementAndGet();
            }
            var second = CompletableFuture.supplyAsync(() -> Clients.outcome(semaphore::tryAcquire));
            Thread.sleep(1500);
            System.out.println("free permits during the stall: " + master.call("GET", "semaphore") + " (expected 0)");
            replica.resume();
            System.out.println("second acquire, with no release: " + second.get() + " (expected false)");
        }
    }
}
