package shop;

import org.redisson.api.RLock;
import org.redisson.client.RedisException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Designs that oversell, although Redisson does what it promises. */
@RestController
public class Mistakes {
    private final Sales sales;
    private final Locks locks;

    Mistakes(Sales sales, Locks locks) {
        this.sales = sales;
        this.locks = locks;
    }

    /** Each JVM has its own monitor. */
    @PostMapping("/local-lock")
    public synchronized Reply localLock(long item, long user) {
        return sales.sell(item, user);
    }

    /** Two buyers of one item take different locks. */
    @PostMapping("/user-key")
    public Reply userKey(long item, long user) {
        return Locks.under(locks.ofUser(user), () -> sales.sell(item, user));
    }

    /** Spring commits after this method returns, and so after the release. */
    @PostMapping("/early-release")
    @Transactional
    public Reply earlyRelease(long item, long user) {
        return Locks.under(locks.ofItem(item), () -> sales.sell(item, user));
    }

    /** The first read fixes the snapshot of the transaction, before the lock is acquired. */
    @PostMapping("/early-read")
    @Transactional
    public Reply earlyRead(long item, long user) {
        if (sales.hasOrdered(item, user)) {
            return Reply.ALREADY_ORDERED;
        }
        RLock lock = locks.ofItem(item);
        if (!Locks.acquire(lock)) {
            return Reply.BUSY;
        }
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                lock.unlock();
            }
        });
        return sales.sell(item, user);
    }

    /** The result of the acquire is ignored. */
    @PostMapping("/ignored-timeout")
    public Reply ignoredTimeout(long item, long user) {
        RLock lock = locks.ofItem(item);
        Locks.acquire(lock);
        try {
            return sales.sell(item, user);
        } finally {
            if (lock.isHeldByCurrentThread()) {
                lock.unlock();
            }
        }
    }

    /** Without Redis, the sale continues unprotected. */
    @PostMapping("/ignored-error")
    public Reply ignoredError(long item, long user) {
        try {
            return Locks.under(locks.ofItem(item), () -> sales.sell(item, user));
        } catch (RedisException unavailable) {
            return sales.sell(item, user);
        }
    }
}
