package shop;

import jakarta.persistence.EntityManager;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** The work of a purchase. Each method joins the caller's transaction, or commits its own. */
@Service
@Transactional
public class Sales {
    private final EntityManager entities;

    Sales(EntityManager entities) {
        this.entities = entities;
    }

    /** Reads the stock and writes it back, which needs a lock. */
    public Reply sell(long item, long user) {
        if (hasOrdered(item, user)) {
            return Reply.ALREADY_ORDERED;
        }
        Goods goods = entities.find(Goods.class, item);
        if (goods.stock <= 0) {
            return Reply.SOLD_OUT;
        }
        goods.stock -= 1;
        return order(item, user);
    }

    /** Subtracts in SQL. The row stays locked until the commit, so this needs no other lock. */
    public Reply sellAtomically(long item, long user) {
        String deduct = "update Goods set stock = stock - 1 where id = ?1 and stock > 0";
        if (entities.createQuery(deduct).setParameter(1, item).executeUpdate() == 0) {
            return Reply.SOLD_OUT;
        }
        if (hasOrdered(item, user)) {
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
            return Reply.ALREADY_ORDERED;
        }
        return order(item, user);
    }

    public boolean hasOrdered(long item, long user) {
        String count = "select count(*) from Purchase where goodsId = ?1 and userId = ?2";
        return entities.createQuery(count, Long.class).setParameter(1, item).setParameter(2, user).getSingleResult() > 0;
    }

    private Reply order(long item, long user) {
        Purchase purchase = new Purchase();
        purchase.goodsId = item;
        purchase.userId = user;
        entities.persist(purchase);
        return Reply.SOLD;
    }
}
