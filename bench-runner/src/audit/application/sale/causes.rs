//! Finds in single requests what can explain a violation. These are explanations and never verdicts: an
//! early release is harmless around an atomic update.

use itertools::Itertools as _;
use results::audit::message::{Code, Message};
use results::internal::http::Anomaly;

use crate::application::commands::Shape;
use crate::audit::application::profile::Profile;
use crate::audit::application::trace::Lock;

/// What single requests show that explains `anomaly`.
pub(super) fn explain(profile: &Profile, anomaly: Anomaly) -> Vec<Message> {
    let (trace, other) = match anomaly {
        Anomaly::LostOrder => return Vec::new(),
        Anomaly::DuplicateOrder => (&profile.first, &profile.again),
        Anomaly::Oversell | Anomaly::LostUpdate => (&profile.next, &profile.first),
    };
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
    let relevant = |shape: &Shape| {
        if anomaly == Anomaly::DuplicateOrder { shape.topics.orders } else { shape.topics.stock }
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
pub(super) fn existing_guard(profile: &Profile, anomaly: Anomaly) -> Option<Message> {
    let concerns_stock = matches!(anomaly, Anomaly::Oversell | Anomaly::LostUpdate);
    (concerns_stock && profile.next.shapes().any(|shape| shape.is_conditional))
        .then(|| Code::DeductsConditionally.into())
}
