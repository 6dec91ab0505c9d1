package shop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.redisson.api.RAtomicLong;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RScript;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Rate limiters that are meant to admit 10 requests of a user in 4 seconds. */
@RestController
@RequestMapping("/limit")
public class Limiters {
    private static final int LIMIT = 10;
    private static final Duration WINDOW = Duration.ofSeconds(4);
    private static final String COUNT = """
            local count = redis.call('INCR', KEYS[1])
            if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
            return count""";

    private record Window(long number, int count) {}

    private final Map<Long, Window> windows = new ConcurrentHashMap<>();
    private final RedissonClient redisson;

    Limiters(RedissonClient redisson) {
        this.redisson = redisson;
    }

    /** Correct: one script counts and sets the expiry. */
    @GetMapping("/lua")
    public ResponseEntity<Void> lua(long user) {
        List<Object> keys = List.of("count:" + user);
        Long count = redisson.getScript()
                .eval(RScript.Mode.READ_WRITE, COUNT, RScript.ReturnType.LONG, keys, WINDOW.toMillis());
        return admitIf(count <= LIMIT);
    }

    /** Correct: RRateLimiter keeps a sliding window. */
    @GetMapping("/redisson")
    public ResponseEntity<Void> rateLimiter(long user) {
        RRateLimiter limiter = redisson.getRateLimiter("limiter:" + user);
        limiter.trySetRate(RateType.OVERALL, LIMIT, WINDOW);
        return admitIf(limiter.tryAcquire());
    }

    /** Each JVM has its own counts. */
    @GetMapping("/local")
    public ResponseEntity<Void> local(long user) {
        Window first = new Window(System.currentTimeMillis() / WINDOW.toMillis(), 1);
        Window current = windows.merge(user, first,
                (old, fresh) -> old.number() < fresh.number() ? fresh : new Window(old.number(), old.count() + 1));
        return admitIf(current.count() <= LIMIT);
    }

    /** Other requests can be counted between the check and the increment. */
    @GetMapping("/get-then-incr")
    public ResponseEntity<Void> getThenIncr(long user) {
        if (redisson.getAtomicLong("count:" + user).get() >= LIMIT) {
            return admitIf(false);
        }
        lua(user);
        return admitIf(true);
    }

    /** A crash between the two commands leaves a counter that never expires. */
    @GetMapping("/incr-then-expire")
    public ResponseEntity<Void> incrThenExpire(long user) {
        RAtomicLong counter = redisson.getAtomicLong("count:" + user);
        long count = counter.incrementAndGet();
        if (count == 1) {
            counter.expire(WINDOW);
        }
        return admitIf(count <= LIMIT);
    }

    private static ResponseEntity<Void> admitIf(boolean admitted) {
        return ResponseEntity.status(admitted ? 200 : 429).build();
    }
}
