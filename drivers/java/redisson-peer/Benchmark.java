package lockbench;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.redisson.api.RLock;

/** The Redisson driver, which after each trial runs the same load inside its JVM and logs the rate. */
final class Benchmark extends RedissonDriver {
    private static final int SECONDS = 2;

    private final Driver.Open open;

    Benchmark(Driver.Open open) throws Exception {
        super(open);
        this.open = open;
    }

    public static void main(String[] arguments) throws IOException {
        new Driver("Redisson", Driver.loadedVersion("org.redisson", "redisson"), Benchmark::new).serve();
    }

    @Override
    public void close() throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        var workers = IntStream.range(0, open.workers()).<Callable<Long>>mapToObj(worker -> () -> loop(worker, end));
        ExecutorService threads = Executors.newCachedThreadPool();
        long acquisitions = 0;
        for (Future<Long> worker : threads.invokeAll(workers.toList())) {
            acquisitions += worker.get();
        }
        threads.shutdown();
        System.out.println("in-jvm " + open.options().get("name").getAsString() + " " + (double) acquisitions / SECONDS);
        super.close();
    }

    private long loop(int worker, long end) throws InterruptedException {
        String key = "in-jvm:" + worker % open.options().get("keys").getAsInt();
        long hold = TimeUnit.MILLISECONDS.toNanos(open.options().get("hold").getAsInt());
        long acquisitions = 0;
        while (System.nanoTime() < end) {
            RLock lock = redisson.getLock(key);
            if (lock.tryLock(2, 10, TimeUnit.SECONDS)) {
                long acquired = System.nanoTime();
                acquisitions += acquired < end ? 1 : 0;
                for (long left = hold; left > 0; left = acquired + hold - System.nanoTime()) {
                    LockSupport.parkNanos(left);
                }
                lock.unlock();
            }
        }
        return acquisitions;
    }
}
