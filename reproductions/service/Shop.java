import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * A shop on Redisson with its own open-loop load: {@code Shop PORT SHOP}.
 *
 * <p>An order takes the lock of its merchant inside that of its item. A page is rebuilt under a lock, and
 * each payment takes the one lock of the ledger. For each line {@code SCALE SECONDS SEED [KEY=SEGMENTS]...}
 * on standard input, it sends that load and prints the share of the requests that took over 300 ms, for the
 * kind of request where that is highest.
 */
public final class Shop {
  private static final Duration SLO = Duration.ofMillis(300);
  private static final int INSTANCES = 2;
  private static final int THREADS = 100;
  private static final double ORDERS_PER_SECOND = 12;
  private static final double PAGES_PER_SECOND = 4;

  /** The shares of the hottest item and merchant, the milliseconds of work, and the payments per second. */
  private record Mix(double item, double merchant, int itemMs, int merchantMs, int ledgerMs, double payments) {}

  private static final Map<String, Mix> SHOPS =
      Map.of(
          "item", new Mix(0.45, 0.1, 20, 10, 10, 4),
          "merchant", new Mix(0.05, 0.6, 5, 25, 10, 4),
          "ledger", new Mix(0.1, 0.1, 10, 10, 20, 9));

  /** A lock, its work, and the lock that is then taken inside it, if any. */
  private record Hold(String key, Duration work, Hold inner) {}

  private record Instance(RedissonClient client, ExecutorService threads) {}

  private final Mix mix;
  private final List<Instance> instances = new ArrayList<>();

  private Shop(String port, Mix mix) {
    this.mix = mix;
    for (int index = 0; index < INSTANCES; index++) {
      Config config = new Config();
      config.useSingleServer().setAddress("redis://127.0.0.1:" + port);
      instances.add(new Instance(Redisson.create(config), Executors.newFixedThreadPool(THREADS)));
    }
  }

  public static void main(String[] args) throws InterruptedException {
    Shop shop = new Shop(args[0], SHOPS.get(args[1]));
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      String[] words = line.split(" ");
      Map<String, Integer> segments = new HashMap<>();
      for (String word : List.of(words).subList(3, words.length)) {
        segments.put(word.split("=")[0], Integer.valueOf(word.split("=")[1]));
      }
      Random random = new Random(Long.parseLong(words[2]));
      IO.println(shop.load(Double.parseDouble(words[0]), Double.parseDouble(words[1]), random, segments));
    }
    System.exit(0);
  }

  private double load(double scale, double seconds, Random random, Map<String, Integer> segments)
      throws InterruptedException {
    double rate = ORDERS_PER_SECOND + PAGES_PER_SECOND + mix.payments();
    AtomicLong ended = new AtomicLong();
    Map<String, List<Boolean>> late = new HashMap<>();
    long start = System.nanoTime();
    long sent = 0;
    for (double at = 0; at < seconds; at += random.nextExponential() / (scale * rate)) {
      long due = start + (long) (at * 1e9);
      Hold request = request(random.nextDouble(rate), new Draws(random, segments));
      Instance instance = instances.get(random.nextInt(INSTANCES));
      List<Boolean> ofKind =
          late.computeIfAbsent(request.key().split(":")[1], _ -> Collections.synchronizedList(new ArrayList<>()));
      while (System.nanoTime() < due) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      instance.threads().submit(() -> {
        boolean isServed = false;
        try {
          isServed = hold(instance.client(), request);
        } finally {
          ofKind.add(!isServed || System.nanoTime() - due > SLO.toNanos());
          ended.incrementAndGet();
        }
        return null;
      });
      sent++;
    }
    while (ended.get() < sent) {
      Thread.sleep(10);
    }
    return late.values().stream()
        .mapToDouble(kind -> (double) Collections.frequency(kind, true) / kind.size())
        .max()
        .orElseThrow();
  }

  private Hold request(double kind, Draws draws) {
    if (kind < ORDERS_PER_SECOND) {
      Hold merchant = new Hold(draws.key("lock:merchant:", mix.merchant(), 12), draws.work(mix.merchantMs()), null);
      return new Hold(draws.key("lock:item:", mix.item(), 80), draws.work(mix.itemMs()), merchant);
    }
    if (kind < ORDERS_PER_SECOND + PAGES_PER_SECOND) {
      return new Hold(draws.key("lock:page:", 0.2, 20), draws.work(40), null);
    }
    return new Hold(draws.key("lock:ledger:", 1, 2), draws.work(mix.ledgerMs()), null);
  }

  private static boolean hold(RedissonClient client, Hold hold) throws InterruptedException {
    RLock lock = client.getLock(hold.key());
    if (!lock.tryLock(3, 10, TimeUnit.SECONDS)) {
      return false;
    }
    try {
      Thread.sleep(hold.work());
      return hold.inner() == null || hold(client, hold.inner());
    } finally {
      lock.unlock();
    }
  }

  private record Draws(Random random, Map<String, Integer> segments) {
    /** One of this many keys, of which the first has the share {@code hot}. */
    String key(String prefix, double hot, int count) {
      String key = prefix + (random.nextDouble() < hot ? 0 : random.nextInt(1, count));
      return segments.containsKey(key) ? key + "-" + random.nextInt(segments.get(key)) : key;
    }

    Duration work(int millis) {
      return Duration.ofNanos((long) (millis * 1e6 * random.nextDouble(0.5, 1.5)));
    }
  }
}
