//! The checks of a sale, and of named requests with invariants. All but the first play generated cases.

mod cases;
mod causes;
mod crowd;
mod faults;
mod play;
mod race;
mod sell_out;
mod verdict;

use crate::audit::application::check::Check;
use crate::audit::application::races::cases::Disturbance;
use crate::audit::application::races::play::check;

const RACES: &[&str] = &["race.interleaved", "race.commit", "race.same-buyer"];

pub(super) const CHECKS: &[Check] = &[
    Check::new("race.contention", |stage, profile| {
        Box::pin(crowd::contention(stage, Some(profile)))
    })
    .or_by_replies(|stage| Box::pin(crowd::contention(stage, None))),
    Check::new("race.interleaved", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::LateCommand))
    }),
    Check::new("race.commit", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::LateCommit))
    }),
    Check::new("race.same-buyer", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::Resubmission))
    })
    .or_by_replies(|stage| Box::pin(crowd::repeated_buyers(stage))),
    Check::new("holder.slow", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::SlowHolder))
    })
    .after(RACES),
    Check::new("holder.overrun", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::Overrun))
    })
    .after(RACES),
    Check::new("holder.lost-commit", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::LostReply))
    }),
    Check::new("lock-server.slow", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::Stall))
    })
    .after(RACES),
    Check::new("lock-server.down", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::Outage))
    })
    .after(RACES),
    Check::new("lock-server.failover", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::Failover))
    })
    .after(RACES),
    Check::new("holder.crash", |stage, profile| {
        Box::pin(check(stage, profile, Disturbance::Crash))
    }),
];
