package lockbench;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;

/** What one worker has of a semaphore, behind the methods of a lock. */
final class Permits implements InterProcessLock {
    private final InterProcessSemaphoreV2 semaphore;
    private final Deque<Lease> held = new ArrayDeque<>();

    Permits(CuratorFramework curator, String path, int permits) {
        semaphore = new InterProcessSemaphoreV2(curator, path, permits);
    }

    @Override
    public void acquire() throws Exception {
        held.push(semaphore.acquire());
    }

    @Override
    public boolean acquire(long time, TimeUnit unit) throws Exception {
        Lease lease = semaphore.acquire(time, unit);
        if (lease != null) {
            held.push(lease);
        }
        return lease != null;
    }

    @Override
    public void release() {
        semaphore.returnLease(held.pop());
    }

    @Override
    public boolean isAcquiredInThisProcess() {
        return !held.isEmpty();
    }
}
