package lockbench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessLock;

/**
 * Curator clients that do what they are told on standard input, a line for each operation:
 *
 * <pre>NUMBER WORKER VERB KIND NAME [MILLISECONDS]</pre>
 *
 * and answers each on standard output with {@code NUMBER ok}, {@code NUMBER denied} or {@code NUMBER error WORDS}, when it
 * has ended. A worker is a thread: it does one thing at a time, in the order of its lines. The verb {@code keep-on} takes
 * the lock and gives it back until the time is over, and answers with the moments of each grant and each release, in
 * nanoseconds of one clock. A kind that several hold at once says how many: {@code semaphore/3}. Arguments of the command
 * line: the connect string, how many clients share the workers (one if left out), and the time-out of their sessions in
 * milliseconds (Curator's own if left out). Ends with its input.
 */
public final class CuratorPeer {
    /** The time-out of a session for which Curator is told none, in milliseconds. */
    private static final int SESSION = 60_000;

    private final CuratorFramework[] clients;
    private final Map<String, ExecutorService> workers = new TreeMap<>();
    /** What each worker locks with: one object for as long as it lives, as applications keep it. */
    private final Map<String, InterProcessLock> locks = new ConcurrentHashMap<>();

    private CuratorPeer(CuratorFramework[] clients) {
        this.clients = clients;
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        int count = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 1;
        int session = arguments.length > 2 ? Integer.parseInt(arguments[2]) : SESSION;
        CuratorFramework[] clients = new CuratorFramework[count];
        for (int number = 0; number < count; number++) {
            clients[number] = connected(arguments[0], session);
        }
        CuratorPeer peer = new CuratorPeer(clients);
        say("ready");
        BufferedReader lines =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            peer.carryOut(line.split(" "));
        }
        peer.workers.values().forEach(ExecutorService::shutdownNow);
        for (CuratorFramework client : clients) {
            client.close();
        }
    }

    private static CuratorFramework connected(String servers, int session) throws InterruptedException {
        CuratorFramework client = CuratorDriver.builder(servers, session).build();
        client.start();
        client.blockUntilConnected();
        return client;
    }

    private void carryOut(String[] words) {
        workers.computeIfAbsent(words[1], worker -> Executors.newSingleThreadExecutor())
                .execute(() -> say(words[0] + " " + outcome(words)));
    }

    private String outcome(String[] words) {
        try {
            if (words[2].equals("keep-on")) {
                return "ok" + keepOn(lockOf(words), Long.parseLong(words[5]));
            }
            return operate(words) ? "ok" : "denied";
        } catch (Exception error) {
            return "error " + String.valueOf(error).replace('\n', ' ');
        }
    }

    /** Whether it was granted, or given back. */
    private boolean operate(String[] words) throws Exception {
        InterProcessLock lock = lockOf(words);
        switch (words[2]) {
            case "try-lock":
                return lock.acquire(Long.parseLong(words[5]), TimeUnit.MILLISECONDS);
            case "unlock":
                lock.release();
                return true;
            default:
                throw new IllegalArgumentException("no such verb: " + words[2]);
        }
    }

    private static String keepOn(InterProcessLock lock, long milliseconds) throws Exception {
        StringBuilder moments = new StringBuilder();
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(milliseconds);
        while (System.nanoTime() < end) {
            lock.acquire();
            long granted = System.nanoTime();
            moments.append(' ').append(granted).append(' ').append(System.nanoTime());
            lock.release();
        }
        return moments.toString();
    }

    /** The object with which a worker takes that lock, on the client that it shares with others. */
    private InterProcessLock lockOf(String[] words) {
        CuratorFramework client = clients[Integer.parseInt(words[1]) % clients.length];
        return locks.computeIfAbsent(
                words[1] + " " + words[3] + " " + words[4], key -> CuratorDriver.lock(client, words[3], words[4]));
    }

    private static synchronized void say(String words) {
        System.out.println(words);
    }
}
