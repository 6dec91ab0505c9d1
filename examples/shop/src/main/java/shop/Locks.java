package shop;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.stereotype.Component;

/** Redisson locks with an acquire timeout of 2 seconds and a lease of 10. */
@Component
public class Locks {
    private final RedissonClient redisson;

    Locks(RedissonClient redisson) {
        this.redisson = redisson;
    }

    RLock ofItem(long item) {
        return redisson.getLock("lock:item:" + item);
    }

    RLock ofUser(long user) {
        return redisson.getLock("lock:user:" + user);
    }

    RLock named(String name) {
        return redisson.getLock("lock:" + name);
    }

    static boolean acquire(RLock lock) {
        try {
            return lock.tryLock(2, 10, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    static Reply under(RLock lock, Supplier<Reply> work) {
        if (!acquire(lock)) {
            return Reply.BUSY;
        }
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }
}
