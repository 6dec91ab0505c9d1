package lockbench;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import org.redisson.RedissonMultiLock;
import org.redisson.RedissonRedLock;
import org.redisson.api.RFencedLock;
import org.redisson.api.RLock;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;

/** Whatever one worker can hold, with the original's own methods behind the same three. */
interface Lock {
    /** The semaphores that have got their permits from this process, as an application sees to it once. */
    Set<String> LAID_OUT = ConcurrentHashMap.newKeySet();

    /** One try, for a hold that the watchdog renews where there is one. */
    boolean tryNow() throws InterruptedException;

    /** Tries for so many milliseconds; a lease of -1 is one that is renewed. */
    boolean tryFor(long patience, long lease) throws InterruptedException;

    /** Waits for it as long as it takes, and holds it for so many seconds. */
    default void await(long seconds) {
        throw new UnsupportedOperationException("this kind is only tried for");
    }

    /** Gives back what was taken last. */
    void giveBack();

    /**
     * The lock of that kind and name. A kind that several hold at once says how many: {@code semaphore/3}. Only those over
     * several servers use more than the first client.
     */
    @SuppressWarnings("deprecation")
    static Lock of(String kind, String name, RedissonClient[] clients) {
        RedissonClient client = clients[0];
        String[] parts = kind.split("/");
        int permits = parts.length == 1 ? 1 : Integer.parseInt(parts[1]);
        switch (parts[0]) {
            case "lock":
                return new Exclusive(client.getLock(name));
            case "spin-lock":
                return new Exclusive(client.getSpinLock(name));
            case "fair-lock":
                return new Exclusive(client.getFairLock(name));
            case "fenced-lock":
                return new Fenced(client.getFencedLock(name));
            case "read-lock":
                return new Exclusive(client.getReadWriteLock(name).readLock());
            case "write-lock":
                return new Exclusive(client.getReadWriteLock(name).writeLock());
            case "multi-lock":
                return new Exclusive(new RedissonMultiLock(onEach(name, clients)));
            case "red-lock":
                return new Exclusive(new RedissonRedLock(onEach(name, clients)));
            case "semaphore":
                RSemaphore semaphore = client.getSemaphore(name);
                if (LAID_OUT.add(kind + " " + name)) {
                    semaphore.trySetPermits(permits);
                }
                return new Counted(semaphore);
            case "permit-semaphore":
                RPermitExpirableSemaphore expirable = client.getPermitExpirableSemaphore(name);
                if (LAID_OUT.add(kind + " " + name)) {
                    expirable.trySetPermits(permits);
                }
                return new Lent(expirable);
            default:
                throw new IllegalArgumentException("no such kind: " + kind);
        }
    }

    private static RLock[] onEach(String name, RedissonClient[] clients) {
        RLock[] locks = new RLock[clients.length];
        for (int node = 0; node < clients.length; node++) {
            locks[node] = clients[node].getLock(name);
        }
        return locks;
    }

    /** A lock, which knows by itself whose it is. */
    record Exclusive(RLock lock) implements Lock {
        @Override
        public boolean tryNow() {
            return lock.tryLock();
        }

        @Override
        public boolean tryFor(long patience, long lease) throws InterruptedException {
            return lock.tryLock(patience, lease, TimeUnit.MILLISECONDS);
        }

        @Override
        public void await(long seconds) {
            lock.lock(seconds, TimeUnit.SECONDS);
        }

        @Override
        public void giveBack() {
            lock.unlock();
        }
    }

    /** A lock with tokens. Without numbers the original's own method would wait for ever. */
    record Fenced(RFencedLock lock) implements Lock {
        @Override
        public boolean tryNow() {
            return tryFor(0, -1);
        }

        @Override
        public boolean tryFor(long patience, long lease) {
            return lock.tryLockAndGetToken(patience, lease, TimeUnit.MILLISECONDS) != null;
        }

        @Override
        public void giveBack() {
            lock.unlock();
        }
    }

    /** A semaphore that only counts: it has no leases. */
    record Counted(RSemaphore semaphore) implements Lock {
        @Override
        public boolean tryNow() {
            return semaphore.tryAcquire();
        }

        @Override
        public boolean tryFor(long patience, long lease) throws InterruptedException {
            return semaphore.tryAcquire(patience, TimeUnit.MILLISECONDS);
        }

        @Override
        public void giveBack() {
            semaphore.release();
        }
    }

    /** A semaphore whose permits are lent by name. */
    record Lent(RPermitExpirableSemaphore semaphore, Deque<String> held) implements Lock {
        Lent(RPermitExpirableSemaphore semaphore) {
            this(semaphore, new ArrayDeque<>());
        }

        @Override
        public boolean tryNow() {
            return keep(semaphore.tryAcquire());
        }

        @Override
        public boolean tryFor(long patience, long lease) throws InterruptedException {
            String permit = semaphore.tryAcquire(patience, lease, TimeUnit.MILLISECONDS);
            // A permit that is not to be had is told as the time when the next one ends.
            return keep(permit != null && permit.startsWith(":") ? null : permit);
        }

        private boolean keep(String permit) {
            if (permit != null) {
                held.push(permit);
            }
            return permit != null;
        }

        @Override
        public void giveBack() {
            semaphore.release(held.pop());
        }
    }
}
