//! The steps in which Redlock variants differ, including mistakes from published articles.

use std::time::Duration;

use nix::time::{ClockId, clock_gettime};

use crate::clock::Moment;

/// The behaviour of one Redlock variant.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Recipe {
    pub(crate) key_ttl: KeyTtl,
    pub(crate) rollback: Rollback,
    pub(crate) clock: Clock,
    pub(crate) quorum: Quorum,
    pub(crate) late_majority: LateMajority,
}

impl Recipe {
    /// The correct algorithm.
    pub(crate) const CORRECT: Self = Self {
        key_ttl: KeyTtl::Lease,
        rollback: Rollback::OwnKey,
        clock: Clock::Monotonic,
        quorum: Quorum::Majority,
        late_majority: LateMajority::Refused,
    };
}

/// The TTL of the key on each node.
#[derive(Debug, Clone, Copy)]
pub(crate) enum KeyTtl {
    /// As long as the lease.
    Lease,
    /// The node timeout, which is much shorter than the holder assumes.
    NodeTimeout,
}

/// What a failed attempt deletes on the nodes.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Rollback {
    /// The key, if this attempt owns it.
    OwnKey,
    /// The key, regardless of its owner.
    AnyKey,
}

/// How many nodes must be locked.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Quorum {
    /// More than half of all.
    Majority,
    /// Two, regardless of the number of nodes.
    Two,
}

/// What happens if the majority is reached only after the lease has expired.
#[derive(Debug, Clone, Copy)]
pub(crate) enum LateMajority {
    /// The attempt fails and is rolled back.
    Refused,
    /// The attempt succeeds anyway.
    Granted,
}

/// The clock that times an attempt.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Clock {
    /// The monotonic clock.
    Monotonic,
    /// The wall clock, which can jump.
    Wall,
}

impl Clock {
    /// Starts timing an attempt.
    pub(crate) fn start(self) -> Started {
        match self {
            Self::Monotonic => Started::Monotonic(Moment::now()),
            Self::Wall => Started::Wall(time_of_day()),
        }
    }
}

/// The start time of an attempt.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Started {
    Monotonic(Moment),
    /// Wall-clock time in nanoseconds.
    Wall(i128),
}

impl Started {
    /// The moment `length` after the start, according to this clock.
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

/// Shifts `from` by a signed number of nanoseconds.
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
    fn clocks_agree_without_a_jump() {
        let before = Moment::now();
        let monotonic = Clock::Monotonic.start();
        let wall = Clock::Wall.start();
        let after = Moment::now();
        for started in [monotonic, wall] {
            let end = started.end_of(SECOND);
            let slack = Moment::now().since(before);
            assert!(end + slack >= before + SECOND && end <= after + SECOND + slack, "{started:?}");
        }
    }

    #[test]
    fn backward_clock_jump_overestimates_the_lease() {
        let hour: i128 = 3600 * 1_000_000_000;
        let set_back = Started::Wall(time_of_day() + hour);
        assert!(set_back.end_of(SECOND) > Moment::now() + 3500 * SECOND);
        let set_forward = Started::Wall(time_of_day() - hour);
        assert!(set_forward.end_of(SECOND) < Moment::now());
    }
}
