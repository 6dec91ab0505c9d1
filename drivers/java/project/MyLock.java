package lockbench;

import java.io.IOException;

/** Connects lockbench to your lock. The classes and dependencies of your module are on the class path. */
final class MyLock {
    private MyLock() {}

    public static void main(String[] arguments) throws IOException {
        new Driver("my-lock", "0.1.0", MyLock::open).serve();
    }

    /**
     * Creates one instance of your application's locks, with connections of its own. Replace the exception with code like:
     *
     * <pre>{@code
     * Driver.Server server = open.servers().getFirst(); // also has username, password, database and tls
     * OrderLocks locks = new OrderLocks(server.host(), server.port());
     * return new LockAdapter(
     *         request -> locks.obtain(request.key(), request.leaseMs()), // a java.util.concurrent.locks.Lock
     *         locks::close,
     *         IllegalMonitorStateException.class); // what unlock() throws after the lease expired; omit it if nothing
     * }</pre>
     *
     * For a lock with another interface, or with fencing tokens, implement {@link Driver.Client} as LockAdapter does.
     */
    private static Driver.Client open(Driver.Open open) throws Exception {
        throw new UnsupportedOperationException("this driver has no lock yet; create yours in `open` of MyLock.java");
    }
}
