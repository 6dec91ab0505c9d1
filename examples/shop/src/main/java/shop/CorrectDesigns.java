package shop;

import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Designs in which an audit finds no defect. {@link OrderQueue} has one more. */
@RestController
public class CorrectDesigns {
    private final Sales sales;
    private final Locks locks;
    private final TransactionTemplate transaction;

    CorrectDesigns(Sales sales, Locks locks, TransactionTemplate transaction) {
        this.sales = sales;
        this.locks = locks;
        this.transaction = transaction;
    }

    /** The lock of the item surrounds the whole transaction. */
    @PostMapping("/locked")
    public Reply locked(long item, long user) {
        return Locks.under(locks.ofItem(item), () -> sales.sell(item, user));
    }

    /** The database protects the stock, even when a lease would have expired. */
    @PostMapping("/atomic")
    public Reply atomic(long item, long user) {
        return sales.sellAtomically(item, user);
    }

    /** The release comes before the commit, which is harmless around an atomic update. */
    @PostMapping("/atomic-early-release")
    public Reply atomicEarlyRelease(long item, long user) {
        return transaction.execute(status -> {
            Reply reply = Locks.under(locks.ofItem(item), () -> sales.sellAtomically(item, user));
            if (reply != Reply.SOLD) {
                status.setRollbackOnly();
            }
            return reply;
        });
    }

    /** Every third buyer gets the status 500 although the order is stored. */
    @PostMapping("/error-after-commit")
    public Reply errorAfterCommit(long item, long user) {
        Reply reply = locked(item, user);
        if (reply == Reply.SOLD && user % 3 == 0) {
            throw new IllegalStateException("the confirmation could not be sent");
        }
        return reply;
    }
}
