//! What one flooding user of a rate limiter leaves to the others.

use history::event::Nanos;
use itertools::Itertools as _;

use super::request::Request;
use super::weights::Weights;
use crate::metrics::periodic::{Flood, saved};

/// A user floods if it sends this share of the requests,
const SHARE_MIN: f64 = 0.1;
/// and this many times as much as the others do on average.
const FACTOR_MIN: f64 = 3.0;

/// `None` if no user stands out.
pub(super) fn of(weights: &Weights<'_>) -> Option<Flood> {
    let counts = weights.requests.iter().counts_by(|request| request.key);
    let (&user, &count) = counts.iter().max_by_key(|(user, count)| (**count, **user))?;
    let share = count as f64 / weights.requests.len() as f64;
    let others = weights.per_second(|it| it.key != user);
    let usual = (1.0 - share) / (counts.len() - 1) as f64;
    if others <= 0.0 || share < SHARE_MIN.max(FACTOR_MIN * usual) {
        return None;
    }

    let time = |part: fn(&Request) -> Nanos| -> f64 {
        let others = weights.requests.iter().filter(|it| it.key != user);
        others.map(|it| weights.of_request(it) * part(it) as f64).sum()
    };
    let queued = time(|it| it.taken.saturating_sub(it.released));
    Some(Flood {
        share: saved(share),
        others_late: saved(weights.per_second(|it| it.key != user && !it.is_in_time) / others),
        others_queued: saved(queued / time(Request::response).max(f64::MIN_POSITIVE)),
    })
}
