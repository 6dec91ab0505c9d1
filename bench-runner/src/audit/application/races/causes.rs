//! Finds in single requests what can explain a violation. These are explanations and never verdicts: an
//! early release is harmless around an atomic update.

use itertools::{Itertools as _, iproduct};
use results::audit::message::{Code, Message};
use results::internal::http::Anomaly;
use results::text::message::text;

use crate::application::commands::Shape;
use crate::audit::application::profile::Profile;
use crate::audit::application::trace::{Lock, Trace};

/// What single requests show that explains `anomaly`, or else a broken invariant.
pub(super) fn explain(profile: &Profile, anomaly: Option<Anomaly>) -> Vec<Message> {
    let Profile { first, next, again, .. } = profile;
    let state = |shape: &Shape| shape.topics.stock;
    match anomaly {
        Some(Anomaly::LostOrder) => Vec::new(),
        Some(Anomaly::DuplicateOrder) => mistakes(first, again, |shape| shape.topics.orders),
        Some(Anomaly::Oversell | Anomaly::LostUpdate) => mistakes(next, first, state),
        None => unequal_locks(profile).map_or_else(
            || {
                [mistakes(first, next, state), mistakes(next, first, state)]
                    .concat()
                    .into_iter()
                    .unique_by(|message| message.code as usize)
                    .collect()
            },
            |cause| vec![cause],
        ),
    }
}

/// Says how two different requests fail to take the same lock.
fn unequal_locks(profile: &Profile) -> Option<Message> {
    let pairing = profile.pairing.as_ref().filter(|_| profile.is_mixed())?;
    let [name, rival] = pairing.calls.map(|call| pairing.name(call));
    let traces @ [first, next] = profile.parties();
    let locks = traces.map(|trace| match trace.locks.first() {
        Some(lock) => Some(lock.name.clone()),
        None => {
            trace.sql_locks.first().map(|lock| text!("invariant-database-lock", name = lock.name))
        }
    });
    // Keys that differ only in an id are one design with the wrong id.
    let mut pairs =
        iproduct!(&first.locks, &next.locks).chain(iproduct!(&first.sql_locks, &next.sql_locks));
    let are_alike = pairs.any(|(one, other)| one.key.stem() == other.key.stem());
    match &locks {
        [Some(one), Some(other)] if !are_alike => {
            Some(Code::LocksDiffer.with([name, one, rival, other]))
        }
        [Some(lock), None] if next.has_no_lock() => {
            Some(Code::OnlyOneLocks.with([name, lock, rival]))
        }
        [None, Some(lock)] if first.has_no_lock() => {
            Some(Code::OnlyOneLocks.with([rival, lock, name]))
        }
        _ => None,
    }
}

/// Why the locks of `trace` do not keep the `other` request from the `relevant` data.
fn mistakes(trace: &Trace, other: &Trace, relevant: fn(&Shape) -> bool) -> Vec<Message> {
    if trace.may_hide_lock() {
        return Vec::new();
    }
    let Some(any) = trace.locks.first() else { return vec![Code::NoLockCommand.into()] };
    // A repeated buyer may be rejected before the lock.
    let is_shared = |own: &&Lock| {
        other.locks.is_empty() || other.locks.iter().any(|lock| lock.identity == own.identity)
    };
    let shared = trace.locks.iter().filter(is_shared).collect_vec();
    let Some(outer) = shared.first() else {
        return vec![Code::KeysDiffer.with([&other.locks[0].name, &any.name])];
    };
    let durable = trace.durable(relevant).or_else(|| trace.durable(|_| true));
    let released_early =
        shared.iter().all(|lock| lock.released.is_some() && lock.released < durable);
    let causes = [
        (released_early, Code::ReleasedBeforeCommit),
        (trace.reads_early(outer.acquired, relevant), Code::ReadBeforeAcquire),
    ];
    causes
        .into_iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, code)| code.with([&outer.name]))
        .collect()
}

/// What the application already does against `anomaly`, so that it is not recommended.
pub(super) fn existing_guard(profile: &Profile, anomaly: Option<Anomaly>) -> Option<Message> {
    let concerns_stock = matches!(anomaly, Some(Anomaly::Oversell | Anomaly::LostUpdate));
    (concerns_stock && profile.next.shapes().any(|shape| shape.is_conditional))
        .then(|| Code::DeductsConditionally.into())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::application::replay::{replay, wire};
    use crate::application::wire::Recording;
    use crate::audit::application::profile::Pairing;

    /// As Hibernate and Redisson send it, with the lock inside the transaction.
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

    /// With the line breaks and the brackets of a mapper, and a lock for each user.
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
        let [first, next, again] = ["1", "2", "1"].map(|user| {
            let own = lines.join("\0").replace("USER", user);
            Trace::new(replay(&wire(), &own.split('\0').collect_vec()), 700, |_| "***".to_owned())
        });
        let profile = Profile {
            first,
            next,
            again,
            idle: Recording::default(),
            latency: Duration::ZERO,
            pairing: None,
            pairs: Vec::new(),
        };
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
                earlier: Vec::new(),
                is_one_user: false,
            });
            let profile = Profile {
                first,
                again: next.clone(),
                next,
                idle: Recording::default(),
                latency: Duration::ZERO,
                pairing,
                pairs: Vec::new(),
            };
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
