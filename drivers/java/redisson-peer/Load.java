package lockbench;

import java.util.concurrent.TimeUnit;

/** A worker that takes a lock and gives it back as fast as it can. */
final class Load {
    /** How long it waits for each grant, and for how long it is granted; milliseconds. */
    private static final long PATIENCE = 60_000;
    private static final long LEASE = 30_000;

    private Load() {}

    /** Does so for so many milliseconds; the moments of each grant and each release, in nanoseconds of one clock. */
    static String keepOn(Lock lock, long milliseconds) throws InterruptedException {
        StringBuilder moments = new StringBuilder();
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(milliseconds);
        while (System.nanoTime() < end) {
            if (!lock.tryFor(PATIENCE, LEASE)) {
                throw new IllegalStateException("nobody keeps it for a minute");
            }
            long granted = System.nanoTime();
            moments.append(' ').append(granted).append(' ').append(System.nanoTime());
            lock.giveBack();
        }
        return moments.toString();
    }
}
