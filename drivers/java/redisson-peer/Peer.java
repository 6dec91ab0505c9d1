package lockbench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * One Redisson client that does what it is told on standard input, a line for each operation:
 *
 * <pre>NUMBER WORKER VERB KIND NAME [PATIENCE LEASE]</pre>
 *
 * and answers each on standard output with {@code NUMBER ok}, {@code NUMBER denied} or {@code NUMBER error WORDS}, when it
 * has ended. A worker is a thread: it does one thing at a time, in the order of its lines. The verb {@code keep-on}, with
 * milliseconds behind the name, takes the lock and gives it back until the time is over, and answers with the moments of each
 * grant and each release, in nanoseconds of one clock. The verb {@code lock}, with seconds behind the name, waits for the lock
 * for as long as it takes. The verb {@code see-asleep}, with the number of another worker behind it, is answered once that one's
 * thread sleeps. The verb {@code interrupt} is not for the worker but for its thread, whatever that does. Arguments of the command line: the URL of the Redis, or several with commas between them, for each of which there is a client; and the
 * time-out of the watchdog in milliseconds. A master with replicas is one URL: theirs follow its own, each after a plus.
 * Workers that keep on share the clients among them; all others have every client. Ends with its input.
 */
public final class Peer {
    private final RedissonClient[] clients;
    private final Map<String, ExecutorService> workers = new TreeMap<>();
    private final Map<String, Thread> threads = new ConcurrentHashMap<>();
    /** What each worker locks with: one object for as long as it lives, as applications keep it. */
    private final Map<String, Lock> locks = new ConcurrentHashMap<>();

    private Peer(RedissonClient[] clients) {
        this.clients = clients;
    }

    public static void main(String[] arguments) throws IOException {
        long watchdog = Long.parseLong(arguments[1]);
        Peer peer = new Peer(Arrays.stream(arguments[0].split(","))
                .map(address -> connect(address, watchdog))
                .toArray(RedissonClient[]::new));
        say("ready");
        BufferedReader lines =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            peer.carryOut(line.split(" "));
        }
        peer.end();
        System.exit(0);
    }

    private static RedissonClient connect(String address, long watchdog) {
        Config config = new Config();
        config.setLockWatchdogTimeout(watchdog);
        String[] servers = address.split("\\+");
        if (servers.length == 1) {
            config.useSingleServer().setAddress(address).setConnectionMinimumIdleSize(1);
        } else {
            config.useMasterSlaveServers()
                    .setMasterAddress(servers[0])
                    .addSlaveAddress(Stream.of(servers).skip(1).toArray(String[]::new))
                    .setMasterConnectionMinimumIdleSize(1)
                    .setSlaveConnectionMinimumIdleSize(1);
        }
        return Redisson.create(config);
    }

    private void carryOut(String[] words) {
        if (words[2].equals("interrupt")) {
            threads.get(words[1]).interrupt();
            say(words[0] + " ok");
            return;
        }
        workers.computeIfAbsent(words[1], worker -> Executors.newSingleThreadExecutor(work -> thread(worker, work)))
                .execute(() -> say(words[0] + " " + outcome(words)));
    }

    private Thread thread(String worker, Runnable work) {
        Thread thread = new Thread(work);
        threads.put(worker, thread);
        return thread;
    }

    private String outcome(String[] words) {
        try {
            if (words[2].equals("see-asleep")) {
                while (threads.get(words[3]).getState() != Thread.State.TIMED_WAITING) {
                    Thread.sleep(1);
                }
                return "ok";
            }
            if (words[2].equals("keep-on")) {
                RedissonClient own = clients[Integer.parseInt(words[1]) % clients.length];
                return "ok" + Load.keepOn(lockOf(words, own), number(words, 5));
            }
            return operate(words) ? "ok" : "denied";
        } catch (Exception error) {
            return "error " + String.valueOf(error.getMessage()).replace('\n', ' ');
        }
    }

    /** Whether it was granted, or given back. */
    private boolean operate(String[] words) throws InterruptedException {
        Lock lock = lockOf(words, clients);
        switch (words[2]) {
            case "try-lock":
                return words.length == 5 ? lock.tryNow() : lock.tryFor(number(words, 5), number(words, 6));
            case "lock":
                lock.await(number(words, 5));
                return true;
            case "unlock":
                lock.giveBack();
                return true;
            default:
                throw new IllegalArgumentException("no such verb: " + words[2]);
        }
    }

    private Lock lockOf(String[] words, RedissonClient... behind) {
        return locks.computeIfAbsent(
                words[1] + " " + words[3] + " " + words[4], key -> words[3].equals("registry-lock")
                        ? Registry.of(words[4], behind[0].getConfig())
                        : Lock.of(words[3], words[4], behind));
    }

    private static long number(String[] words, int place) {
        return Long.parseLong(words[place]);
    }

    private void end() {
        workers.values().forEach(ExecutorService::shutdownNow);
        Arrays.stream(clients).forEach(RedissonClient::shutdown);
    }

    private static synchronized void say(String line) {
        System.out.println(line);
        System.out.flush();
    }
}
