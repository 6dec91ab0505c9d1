//! How many requests the load of a trial sends, and the items and users that they need.

/// The number of random arrivals varies by the square root of its mean. A trial is supplied for
/// this many standard deviations above the mean.
const SPARE_DEVIATIONS: f64 = 6.0;

/// The most items or users that are created for the keys of a log.
pub(super) const LOGGED_KEYS_MAX: u32 = 100_000;

/// The items and users that must exist before a trial.
#[derive(Default)]
pub struct Supply {
    pub items: u32,
    pub stock: u32,
    /// If the keys of a log choose the items of a sale, the stock of each, in place of `stock`.
    pub stocks: Vec<u32>,
    pub users: u64,
    /// The requests for a hot item.
    pub hot_buyers: Option<u64>,
}

impl Supply {
    /// An item for each count of `requests`, and a user for each request.
    pub(super) fn for_each(requests: &[u32]) -> Self {
        let items = requests.len().try_into().unwrap_or(u32::MAX);
        let users = requests.iter().copied().map(u64::from).sum();
        Self { items, users, ..Self::default() }
    }
}

/// The load of a trial.
#[derive(Clone, Copy)]
pub struct Demand {
    /// The requests of an open loop on average, or those of a closed loop at most.
    pub requests: f64,
    pub is_open_loop: bool,
    pub threads: u32,
}

impl Demand {
    /// The most requests to prepare for, given that random arrivals can exceed their mean.
    pub(super) fn most_requests(self) -> f64 {
        self.requests + SPARE_DEVIATIONS * self.requests.sqrt()
    }
}
