package shop;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.redisson.api.RBucket;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Ways to cache the stock of an item. Each is meant to query the database once for each expiry. */
@RestController
@RequestMapping("/cache")
public class Caches {
    private static final Duration TTL = Duration.ofMinutes(5);

    private final RedissonClient redisson;
    private final JdbcTemplate jdbc;
    private final Locks locks;

    Caches(RedissonClient redisson, JdbcTemplate jdbc, Locks locks) {
        this.redisson = redisson;
        this.jdbc = jdbc;
        this.locks = locks;
    }

    /** Correct: a reader that gets the lock looks at the cache again. */
    @GetMapping("/mutex")
    public String mutex(long item) {
        return cachedOr(item, () -> locked(item, () -> unlocked(item)));
    }

    /** Correct: readers get the old value, while one of them rebuilds it in the background. */
    @GetMapping("/logical-expiry")
    public String logicalExpiry(long item) {
        RBucket<String> old = redisson.getBucket("old:" + item);
        return cachedOr(item, () -> {
            String value = old.get();
            if (value == null) {
                value = mutex(item);
                old.set(value);
            } else {
                CompletableFuture.runAsync(() -> refresh(item, old));
            }
            return value;
        });
    }

    /** Every reader that misses queries the database. */
    @GetMapping("/unlocked")
    public String unlocked(long item) {
        return cachedOr(item, () -> rebuild(item));
    }

    /** Each JVM has its own monitor. */
    @GetMapping("/local-lock")
    public String localLock(long item) {
        return cachedOr(item, () -> {
            synchronized (this) {
                return unlocked(item);
            }
        });
    }

    /** The readers that waited for the lock rebuild one after another. */
    @GetMapping("/no-second-look")
    public String noSecondLook(long item) {
        return cachedOr(item, () -> locked(item, () -> rebuild(item)));
    }

    private void refresh(long item, RBucket<String> old) {
        RLock lock = locks.ofItem(item);
        if (lock.tryLock()) {
            try {
                old.set(unlocked(item));
            } finally {
                lock.unlock();
            }
        }
    }

    private String locked(long item, Supplier<String> work) {
        RLock lock = locks.ofItem(item);
        if (!Locks.acquire(lock)) {
            throw new ResponseStatusException(HttpStatus.TOO_MANY_REQUESTS);
        }
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }

    private String cachedOr(long item, Supplier<String> miss) {
        String value = redisson.<String>getBucket("goods:" + item).get();
        return value != null ? value : miss.get();
    }

    private String rebuild(long item) {
        String value = jdbc.queryForObject("SELECT stock FROM goods WHERE id = ?", String.class, item);
        redisson.getBucket("goods:" + item).set(value, TTL);
        return value;
    }
}
