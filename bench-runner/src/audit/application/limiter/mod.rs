//! The checks of a rate limiter. It is measured first, and each case begins with a whole quota.

mod declaration;
mod lock_outs;
mod measuring;
mod outage;
mod races;
mod users;

use crate::audit::application::check::Check;

pub(super) const CHECKS: &[Check] = &[
    Check::new("limiter.quota", |stage, _| Box::pin(declaration::quota(stage)))
        .or_by_replies(|stage| Box::pin(declaration::quota(stage))),
    Check::new("limiter.new-user", |stage, _| Box::pin(declaration::new_user(stage)))
        .or_by_replies(|stage| Box::pin(declaration::new_user(stage))),
    Check::new("limiter.refill", |stage, _| Box::pin(declaration::refill(stage)))
        .or_by_replies(|stage| Box::pin(declaration::refill(stage))),
    Check::new("limiter.edge", |stage, _| Box::pin(declaration::edge(stage)))
        .or_by_replies(|stage| Box::pin(declaration::edge(stage)))
        .after(&["limiter.quota", "limiter.refill"]),
    Check::new("limiter.interleaved", |stage, profile| {
        Box::pin(races::interleaved(stage, profile))
    })
    .after(&["limiter.quota"]),
    Check::new("limiter.expiry", |stage, profile| Box::pin(lock_outs::expiry(stage, profile)))
        .after(&["limiter.refill"]),
    Check::new("limiter.crash", |stage, profile| Box::pin(lock_outs::crash(stage, profile)))
        .after(&["limiter.refill"]),
    Check::new("limiter.server-down", |stage, _| Box::pin(outage::server_down(stage))),
];
