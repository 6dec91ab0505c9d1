package lockbench;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisConnectionException;
import org.redisson.config.Config;

/** The driver of java-redisson. It must compile against Redisson 3 and 4. */
class RedissonDriver implements Driver.Client {
    final RedissonClient redisson;
    private final String kind;

    RedissonDriver(Driver.Open open) throws Exception {
        kind = open.options().get("kind").getAsString();
        try {
            Config config = Topology.configure(open, version());
            config.setLockWatchdogTimeout(open.sessionMs());
            redisson = Redisson.create(config);
        } catch (RedisConnectionException error) {
            // Only the innermost exception names the cause, such as maxclients or an untrusted certificate.
            Throwable cause = error;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw new IOException("cannot connect: " + cause, error);
        }
    }

    public static void main(String[] arguments) throws IOException {
        new Driver("Redisson", version(), RedissonDriver::new).serve();
    }

    private static String version() throws IOException {
        return Driver.loadedVersion("org.redisson", "redisson");
    }

    @Override
    public Driver.Held acquire(Driver.Acquire request) throws InterruptedException {
        String type = switch (kind) {
            case "fair", "fenced" -> kind + "-lock";
            case "read-write" -> request.mode().equals("shared") ? "read-lock" : "write-lock";
            case "semaphore" -> "semaphore/" + request.permits();
            default -> kind;
        };
        Lock lock = Lock.of(type, request.key(), new RedissonClient[] {redisson});
        long lease = request.renew() ? -1 : request.leaseMs();
        if (lock instanceof Lock.Fenced fenced) {
            Long token = fenced.lock().tryLockAndGetToken(request.timeoutMs(), lease, TimeUnit.MILLISECONDS);
            return token == null ? null : new Driver.Held(() -> release(lock), token);
        }
        return lock.tryFor(request.timeoutMs(), lease) ? new Driver.Held(() -> release(lock), null) : null;
    }

    private static String release(Lock lock) {
        try {
            lock.giveBack();
            return lock instanceof Lock.Counted ? "unverified" : "removed";
        } catch (IllegalMonitorStateException expired) {
            return "not-held";
        }
    }

    @Override
    public void close() throws Exception {
        redisson.shutdown(0, 2, TimeUnit.SECONDS);
    }
}
