//! Finds in the traces of single requests what can explain a violation. These are explanations and
//! never verdicts: an early release, for example, is harmless around an atomic update.

use applications::commands::Shape;
use itertools::{Itertools as _, iproduct};
use results::http::balance::Anomaly;
use text::audit::{Code, Message};
use text::message::text;

use crate::application::profile::Profile;
use crate::application::trace::{Lock, Trace};

/// The mistakes in `profile` that explain `anomaly`. `None` stands for a broken invariant.
pub(super) fn explain(profile: &Profile, anomaly: Option<Anomaly>) -> Vec<Message> {
    let Profile { first, next, again, .. } = profile;
    match anomaly {
        Some(Anomaly::LostOrder) => Vec::new(),
        Some(Anomaly::DuplicateOrder) => locking_mistakes(first, again, concerns_orders),
        Some(Anomaly::Oversell | Anomaly::LostUpdate) => {
            locking_mistakes(next, first, concerns_item_state)
        }
        None => explain_broken_invariant(profile),
    }
}

/// What the application already does against `anomaly`, so that the report does not recommend it.
pub(super) fn existing_guard(profile: &Profile, anomaly: Option<Anomaly>) -> Option<Message> {
    let concerns_stock = matches!(anomaly, Some(Anomaly::Oversell | Anomaly::LostUpdate));
    let deducts_conditionally = profile.next.shapes().any(|shape| shape.is_conditional);
    (concerns_stock && deducts_conditionally).then(|| Code::DeductsConditionally.into())
}

fn concerns_orders(shape: &Shape) -> bool {
    shape.topics.orders
}

/// Whether a command uses the stock of a sale, or the data that an invariant reads.
fn concerns_item_state(shape: &Shape) -> bool {
    shape.topics.stock
}

fn explain_broken_invariant(profile: &Profile) -> Vec<Message> {
    if let Some(cause) = explain_different_locks(profile) {
        return vec![cause];
    }

    // Either request may be at fault. Each kind of mistake is reported once.
    let of_first = locking_mistakes(&profile.first, &profile.next, concerns_item_state);
    let of_rival = locking_mistakes(&profile.next, &profile.first, concerns_item_state);
    of_first.into_iter().chain(of_rival).unique_by(|message| message.code as usize).collect()
}

/// Says how two different named requests fail to take the same lock.
fn explain_different_locks(profile: &Profile) -> Option<Message> {
    let pairing = profile.pairing.as_ref()?;
    if !profile.has_different_calls() {
        return None;
    }
    let [name, rival_name] = pairing.calls.map(|call| pairing.name(call));
    let [trace, rival_trace] = profile.racing_traces();

    match (&first_lock_name(trace), &first_lock_name(rival_trace)) {
        (Some(lock), Some(rival_lock)) if !have_similar_lock(trace, rival_trace) => {
            Some(Code::LocksDiffer.with([name, lock, rival_name, rival_lock]))
        }
        (Some(lock), None) if rival_trace.has_no_lock() => {
            Some(Code::OnlyOneLocks.with([name, lock, rival_name]))
        }
        (None, Some(rival_lock)) if trace.has_no_lock() => {
            Some(Code::OnlyOneLocks.with([rival_name, rival_lock, name]))
        }
        _ => None,
    }
}

/// The name of the first lock of `trace` in Redis, or else of its first in the database.
fn first_lock_name(trace: &Trace) -> Option<String> {
    if let Some(lock) = trace.locks.first() {
        return Some(lock.name.clone());
    }
    let lock = trace.sql_locks.first()?;
    Some(text!("invariant-database-lock", name = lock.name))
}

/// Whether two requests take locks whose keys differ at most in an id. Those are one design,
/// although maybe with the wrong id.
fn have_similar_lock(one: &Trace, other: &Trace) -> bool {
    let in_redis = iproduct!(&one.locks, &other.locks);
    let in_database = iproduct!(&one.sql_locks, &other.sql_locks);
    in_redis.chain(in_database).any(|(lock, other_lock)| lock.key.stem() == other_lock.key.stem())
}

/// Why the locks of `trace` do not keep the `rival` away from the relevant data.
fn locking_mistakes(trace: &Trace, rival: &Trace, is_relevant: fn(&Shape) -> bool) -> Vec<Message> {
    if trace.may_hide_lock() {
        return Vec::new();
    }
    let Some(first_lock) = trace.locks.first() else { return vec![Code::NoLockCommand.into()] };

    // A rival without locks proves no difference: a repeated user may be rejected before the lock.
    let is_shared = |lock: &&Lock| rival.locks.is_empty() || rival.takes_lock(lock);
    let shared_locks = trace.locks.iter().filter(is_shared).collect_vec();
    let Some(outer_lock) = shared_locks.first() else {
        return vec![Code::KeysDiffer.with([&rival.locks[0].name, &first_lock.name])];
    };

    let commit = trace.commit_position(is_relevant).or_else(|| trace.commit_position(|_| true));
    let is_released_early = |lock: &&Lock| match (lock.released, commit) {
        (Some(released), Some(commit)) => released < commit,
        _ => false,
    };

    let mut mistakes = Vec::new();
    if shared_locks.iter().all(is_released_early) {
        mistakes.push(Code::ReleasedBeforeCommit.with([&outer_lock.name]));
    }
    if trace.reads_before(outer_lock.acquired, is_relevant) {
        mistakes.push(Code::ReadBeforeAcquire.with([&outer_lock.name]));
    }
    mistakes
}

#[cfg(test)]
mod tests {
    use applications::sample::{replay, wire};

    use super::*;
    use crate::application::profile::Pairing;

    /// A purchase as Hibernate and Redisson send it, with the lock inside the transaction.
    const HIBERNATE: [&str; 8] = [
        "SET autocommit=0",
        "> EVAL acquire 1 lock:700",
        "select g1_0.id,g1_0.stock from goods g1_0 where g1_0.id=700",
        "| insert into orders (goods_id,user_id) values (700,USER)",
        "> EVAL release 2 lock:700 channel",
        "| update goods set stock=1,name=null where id=700",
        "| commit",
        "SET autocommit=1",
    ];

    /// A purchase with the line breaks and the brackets of a mapper, and a lock for each user.
    const MYBATIS: [&str; 7] = [
        "> SET lock:USER owner EX 1200 NX",
        "SET autocommit=0",
        "select *\n        from orders\n        where user_id = USER and goods_id = 700",
        "| UPDATE goods  SET stock=stock-1 \n \n WHERE (id = 700 AND stock > 0)",
        "| INSERT INTO orders  ( user_id,\ngoods_id )  VALUES  ( USER,\n700 )",
        "| commit",
        "> EVALSHA release 1 lock:USER owner",
    ];

    fn causes(lines: &[&str], anomaly: Anomaly) -> Vec<Code> {
        let profile = Profile::replayed(lines);
        explain(&profile, Some(anomaly))
            .into_iter()
            .chain(existing_guard(&profile, Some(anomaly)))
            .map(|message| message.code)
            .collect()
    }

    #[test]
    fn the_order_of_the_commands_gives_the_cause() {
        let of = |order: &[usize]| {
            causes(&order.iter().map(|index| HIBERNATE[*index]).collect_vec(), Anomaly::LostUpdate)
        };

        assert_eq!(causes(&HIBERNATE, Anomaly::LostUpdate), [Code::ReleasedBeforeCommit]);
        assert_eq!(of(&[1, 2, 3, 5, 6, 4]), []);
        assert_eq!(of(&[1, 2, 3, 4, 5, 6, 4]), [Code::ReleasedBeforeCommit]);
        assert_eq!(of(&[1, 1, 2, 3, 4, 5, 6, 4]), [], "the inner release of a re-entry");
        assert_eq!(of(&[2, 1, 3, 5, 6, 4]), [Code::ReadBeforeAcquire]);
        assert_eq!(of(&[2, 3, 5, 6]), [Code::NoLockCommand]);
    }

    #[test]
    fn two_requests_must_lock_the_same_table_or_name() {
        let of = |locks: [&str; 2]| {
            let [first, next] = locks.map(|lock| {
                Trace::new(replay(&wire(), &[lock, HIBERNATE[5]]), 700, |_| String::new())
            });
            let pairing = Some(Pairing {
                calls: [0, 1],
                names: vec![String::new(); 2],
                earlier_calls: Vec::new(),
                is_one_user: false,
            });
            let profile = Profile { first, next, pairing, ..Profile::replayed(&[]) };
            explain(&profile, None).pop().map(|cause| cause.code)
        };
        let row = "SELECT a FROM goods FOR UPDATE";
        let named = "SELECT GET_LOCK('pay:700', 2)";

        assert_eq!(of([row, "SELECT b FROM goods FOR UPDATE"]), None);
        assert_eq!(of([row, "SELECT a FROM users FOR UPDATE"]), Some(Code::LocksDiffer));
        assert_eq!(of([named, "SELECT GET_LOCK('ship:700', 2)"]), Some(Code::LocksDiffer));
        assert_eq!(of([HIBERNATE[1], row]), Some(Code::LocksDiffer));
        assert_eq!(of([HIBERNATE[2], named]), Some(Code::OnlyOneLocks));
    }

    #[test]
    fn a_lock_for_each_user_protects_the_limit_and_not_the_stock() {
        assert_eq!(causes(&MYBATIS, Anomaly::DuplicateOrder), []);
        assert_eq!(
            causes(&MYBATIS, Anomaly::Oversell),
            [Code::KeysDiffer, Code::DeductsConditionally]
        );
    }
}
