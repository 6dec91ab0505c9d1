package lockbench;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/** Serves any {@link Lock} to lockbench. */
final class LockAdapter implements Driver.Client {
    interface Locks {
        /** The lock named {@code request.key()}. Called for each acquisition, by several threads. */
        Lock obtain(Driver.Acquire request) throws Exception;
    }

    private final Locks locks;
    private final AutoCloseable connections;
    private final Class<? extends RuntimeException> lost;

    /** For a lock whose {@code unlock} does not report an expired lease. Declare {@code verifies-release: false}. */
    LockAdapter(Locks locks, AutoCloseable connections) {
        this(locks, connections, null);
    }

    /** For a lock whose {@code unlock} throws {@code lost} if the lock was no longer held. */
    LockAdapter(Locks locks, AutoCloseable connections, Class<? extends RuntimeException> lost) {
        this.locks = locks;
        this.connections = connections;
        this.lost = lost;
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws Exception {
        Lock lock = locks.obtain(request);
        boolean acquired = request.timeoutMs() == 0 ? lock.tryLock() : lock.tryLock(request.timeoutMs(), TimeUnit.MILLISECONDS);
        return acquired ? new Driver.Held(() -> release(lock), null) : null;
    }

    private String release(Lock lock) {
        try {
            lock.unlock();
            return lost == null ? "unverified" : "removed";
        } catch (RuntimeException error) {
            if (lost == null ? error instanceof IllegalMonitorStateException : lost.isInstance(error)) {
                return "not-held";
            }
            throw error;
        }
    }

    @Override
    public void close() throws Exception {
        connections.close();
    }
}
