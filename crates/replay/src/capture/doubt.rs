//! What a capture cannot show of a family.

use history::arrivals::profile::{Client, Doubt};
use itertools::Itertools as _;

use crate::capture::habits::Habits;
use crate::capture::request::{Fate, Request};

/// The requests whose owners are compared.
const OWNERS_COMPARED: usize = 1_000;
/// Clients do not show their retries if this many denials stand alone for each that is followed up.
const LONE_DENIALS: u64 = 2;

/// Why the `requests` of a family with these `habits` may be miscounted, if they are.
pub(super) fn doubt_of(habits: &Habits, requests: &[Request]) -> Option<Doubt> {
    let repeated = requests.iter().filter(|it| it.wait_us > 0).count() as u64;
    let lone = requests.iter().filter(|it| it.fate == Fate::Denied && it.wait_us == 0).count();
    let hides_retries = lone as u64 > LONE_DENIALS * repeated;

    // A value such as the id of a thread returns with a new request, and only a steady delay is a retry.
    let compared = &requests[..requests.len().min(OWNERS_COMPARED)];
    let reuses_values = 2 * compared.iter().unique_by(|it| it.owner).count() < compared.len();
    let feigns_retries = reuses_values && habits.retry_delay().is_some_and(|it| !it.is_fixed());

    match habits.client() {
        Client::Spring => Some(Doubt::LocalQueue),
        _ if hides_retries || feigns_retries => Some(Doubt::Retries),
        _ => None,
    }
}
