package shop;

import java.util.List;
import org.redisson.api.RDeque;
import org.redisson.api.RScript;
import org.redisson.api.RedissonClient;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A correct design without a lock: one script sells from Redis, and the order is stored later. */
@RestController
public class OrderQueue {
    private static final String QUEUE = "order-queue";
    private static final String SELL = """
            if redis.call('SISMEMBER', KEYS[2], ARGV[1]) == 1 then return 2 end
            if tonumber(redis.call('GET', KEYS[1])) <= 0 then return 1 end
            redis.call('DECR', KEYS[1])
            redis.call('SADD', KEYS[2], ARGV[1])
            redis.call('RPUSH', KEYS[3], ARGV[2])
            return 0""";
    private static final List<Reply> REPLIES = List.of(Reply.SOLD, Reply.SOLD_OUT, Reply.ALREADY_ORDERED);

    private final RedissonClient redisson;
    private final JdbcTemplate jdbc;

    OrderQueue(RedissonClient redisson, JdbcTemplate jdbc) {
        this.redisson = redisson;
        this.jdbc = jdbc;
    }

    @PostMapping("/queued")
    public Reply queued(long item, long user) {
        List<Object> keys = List.of("stock:" + item, "buyers:" + item, QUEUE);
        Long result = redisson.getScript()
                .eval(RScript.Mode.READ_WRITE, SELL, RScript.ReturnType.LONG, keys, user, item + ":" + user);
        return REPLIES.get(result.intValue());
    }

    /** An order leaves the queue only after it is stored, and storing it twice has no effect. */
    @Scheduled(fixedDelay = 200)
    public void storeOrders() {
        RDeque<String> queue = redisson.getDeque(QUEUE);
        for (String order = queue.peek(); order != null; order = queue.peek()) {
            jdbc.update("INSERT IGNORE INTO queued_orders VALUES (?, ?)", (Object[]) order.split(":"));
            queue.remove(order);
        }
    }
}
