//! Where one Redlock differs from another: the algorithm leaves these steps to be done right, and articles do them wrong.

use std::time::Duration;

use nix::time::{ClockId, clock_gettime};

use crate::clock::Moment;

/// How one Redlock does the steps that others get wrong.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Recipe {
    pub(crate) keys_live: KeysLive,
    pub(crate) taking_back: TakingBack,
    pub(crate) watch: Watch,
    pub(crate) enough: Enough,
    pub(crate) late: Late,
}

impl Recipe {
    /// As the algorithm is meant.
    pub(crate) const RIGHT: Self = Self {
        keys_live: KeysLive::Lease,
        taking_back: TakingBack::Ours,
        watch: Watch::Monotonic,
        enough: Enough::Majority,
        late: Late::Refused,
    };
}

/// How long a node keeps the key of a holder that does not come back.
#[derive(Debug, Clone, Copy)]
pub(crate) enum KeysLive {
    /// As long as the lease.
    Lease,
    /// As long as a node may take to answer: much shorter than the holder believes.
    NodeTimeout,
}

/// What is deleted on the nodes after a try in vain.
#[derive(Debug, Clone, Copy)]
pub(crate) enum TakingBack {
    /// The key, if it is of this try.
    Ours,
    /// The key, whose ever it is.
    Anybodys,
}

/// How many nodes have to take the key.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Enough {
    /// More than half of all.
    Majority,
    /// Two, however many there are.
    Two,
}

/// What becomes of a majority that was only there when the lease was over.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Late {
    /// Nothing: it is given back.
    Refused,
    /// A grant.
    Granted,
}

/// The clock by which a try is timed.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Watch {
    /// One that nobody sets.
    Monotonic,
    /// The time of day, which jumps when it is set.
    Wall,
}

impl Watch {
    /// Begins to time a try.
    pub(crate) fn start(self) -> Started {
        match self {
            Self::Monotonic => Started::Monotonic(Moment::now()),
            Self::Wall => Started::Wall(time_of_day()),
        }
    }
}

/// A try that is being timed.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Started {
    Monotonic(Moment),
    /// Nanoseconds of the time of day.
    Wall(i128),
}

impl Started {
    /// When `length` after the start will be over, as far as this clock can tell.
    pub(crate) fn end_of(self, length: Duration) -> Moment {
        match self {
            Self::Monotonic(started) => started + length,
            Self::Wall(started) => {
                let elapsed = time_of_day() - started;
                moved(Moment::now(), nanoseconds(length) - elapsed)
            }
        }
    }
}

/// The moment so many nanoseconds after `from`, or before it.
fn moved(from: Moment, by: i128) -> Moment {
    Moment(u64::try_from((i128::from(from.0) + by).max(0)).unwrap_or(u64::MAX))
}

fn nanoseconds(length: Duration) -> i128 {
    i128::try_from(length.as_nanos()).unwrap_or(i128::MAX)
}

fn time_of_day() -> i128 {
    let time = clock_gettime(ClockId::CLOCK_REALTIME).expect("CLOCK_REALTIME always exists");
    i128::from(time.tv_sec()) * 1_000_000_000 + i128::from(time.tv_nsec())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn both_clocks_agree_while_nobody_sets_the_time() {
        let before = Moment::now();
        let (monotonic, wall) = (Watch::Monotonic.start(), Watch::Wall.start());
        let after = Moment::now();
        for started in [monotonic, wall] {
            let end = started.end_of(SECOND);
            let slack = Moment::now().since(before);
            assert!(end + slack >= before + SECOND && end <= after + SECOND + slack, "{started:?}");
        }
    }

    #[test]
    fn a_time_of_day_that_was_set_back_makes_a_lease_longer_than_it_is() {
        let hour: i128 = 3600 * 1_000_000_000;
        let set_back = Started::Wall(time_of_day() + hour);
        assert!(set_back.end_of(SECOND) > Moment::now() + 3500 * SECOND);
        let set_forward = Started::Wall(time_of_day() - hour);
        assert!(set_forward.end_of(SECOND) < Moment::now());
    }
}
