package shop;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A wallet, a payment callback, and a payment against its cancellation: each right and wrong. */
@RestController
public class Payments {
    private static final Reply DONE = new Reply(0, "done");
    private static final Reply REFUSED = new Reply(40900, "not possible");

    private final JdbcTemplate jdbc;
    private final TransactionTemplate transaction;
    private final Locks locks;

    Payments(JdbcTemplate jdbc, TransactionTemplate transaction, Locks locks) {
        this.jdbc = jdbc;
        this.transaction = transaction;
        this.locks = locks;
    }

    /** One statement checks and subtracts. */
    @PostMapping("/right/withdraw")
    public Reply withdraw(long id) {
        String subtract = "UPDATE wallets SET balance = balance - 100 WHERE id = ? AND balance >= 100";
        return jdbc.update(subtract, id) == 1 ? DONE : REFUSED;
    }

    /** The subtraction is atomic, but the check before it is not. Only the last 100 show that. */
    @PostMapping("/wrong/withdraw")
    public Reply withdrawAfterCheck(long id) {
        if (jdbc.queryForObject("SELECT balance FROM wallets WHERE id = ?", Integer.class, id) < 100) {
            return REFUSED;
        }
        jdbc.update("UPDATE wallets SET balance = balance - 100 WHERE id = ?", id);
        return DONE;
    }

    /** A provider repeats its callback until it is acknowledged, so a repeat gets the same reply. */
    @PostMapping("/right/callback")
    public Reply callback(long id) {
        return pay(id) == Reply.BUSY ? Reply.BUSY : DONE;
    }

    /** The outer transaction commits only after the lock is released. */
    @PostMapping("/wrong/callback")
    public Reply callbackInTransaction(long id) {
        return transaction.execute(status -> callback(id));
    }

    @PostMapping("/pay")
    public Reply pay(long id) {
        return Locks.under(locks.named("payment:" + id), () -> close(id, "paid"));
    }

    /** It takes the same lock as a payment. */
    @PostMapping("/right/cancel")
    public Reply cancel(long id) {
        return Locks.under(locks.named("payment:" + id), () -> close(id, "cancelled"));
    }

    /** Its lock excludes other cancellations, and no payment. */
    @PostMapping("/wrong/cancel")
    public Reply cancelWithOwnLock(long id) {
        return Locks.under(locks.named("cancel:" + id), () -> close(id, "cancelled"));
    }

    private Reply close(long id, String state) {
        return transaction.execute(status -> {
            if (!"open".equals(jdbc.queryForObject("SELECT state FROM payments WHERE id = ?", String.class, id))) {
                return REFUSED;
            }
            jdbc.update("UPDATE payments SET state = ? WHERE id = ?", state, id);
            jdbc.update("INSERT INTO effects (payment_id, kind) VALUES (?, ?)", id, state);
            return DONE;
        });
    }
}
