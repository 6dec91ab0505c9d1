//! Items for the other crates of this workspace. They are not part of the released API.

use std::rc::Rc;
use std::sync::Arc;

use results::internal::arrivals::Visits;
use results::internal::stops::Responses;
use strategies::clock::Moment;
use tokio::sync::watch;

use crate::catalog::{OVER_HTTP, WORKLOADS};
pub use crate::http::HttpWorkload;
pub use crate::http::briefing::Briefing;
pub use crate::http::cookies::secrets_in_cookies;
pub use crate::http::invariant::{Invariant, count_variables};
pub use crate::http::logged::requests_by_item;
pub use crate::http::sender::{Answer, LoginFailure, Prepared, Sender, StoppedStep};
pub use crate::http::statements::Statement;
pub use crate::http::terms::{Mix, Terms, nanos};
pub use crate::http::users::{USER, UUID, UserSession, Users};
use crate::keys::KeyPicker;
use crate::session::Session;
pub use crate::session::period::StagedPeriod;
use crate::session::recorder::Gauge;
use crate::session::responses::ResponseCounts;
pub use crate::session::served::ServedCount;
pub use crate::work_time::outside_work_of;
use crate::workload::{Entry, Workload};

/// Every workload that a scenario may name.
pub fn all() -> impl Iterator<Item = &'static Entry> {
    WORKLOADS.iter().chain(OVER_HTTP).copied()
}

/// `workload`, if it is one for an application.
pub fn over_http(workload: &dyn Workload) -> Option<&HttpWorkload> {
    workload.as_any()?.downcast_ref()
}

/// `picker`, made to choose the keys that the listed arrivals of a trial have.
pub fn following(picker: KeyPicker, visits: Option<Arc<Visits>>) -> KeyPicker {
    picker.following(visits)
}

/// The share of the arrivals that `workload` gives to each lock key, unless a log has the keys.
pub fn key_shares(workload: &dyn Workload, workers: u32) -> Vec<f64> {
    workload.picker(workers, 0).key_shares()
}

/// Like [`key_shares`], for each item: its segments count as one key.
pub fn item_shares(workload: &dyn Workload, workers: u32) -> Vec<f64> {
    workload.picker(workers, 0).item_shares()
}

/// Like [`item_shares`], but by the keys of `visits` if they have any.
pub fn shares_in(workload: &dyn Workload, workers: u32, visits: Option<&Visits>) -> Vec<f64> {
    let stated = item_shares(workload, workers);
    let mut counts = vec![0_u32; stated.len()];
    for key in visits.iter().flat_map(|visits| visits.iter()).filter_map(|visit| visit.key()) {
        counts[key as usize % stated.len()] += 1;
    }

    let total: u32 = counts.iter().sum();
    if total == 0 {
        return stated;
    }
    counts.into_iter().map(|count| f64::from(count) / f64::from(total)).collect()
}

/// Tells `session` what decides the work of an arrival: the trial's listed arrivals, or its `seed`.
pub fn set_arrivals(session: &mut Session, seed: u64, visits: Option<Arc<Visits>>) {
    session.set_arrivals(seed, visits);
}

/// Makes `session` follow the staged `period` of its trial.
pub fn set_period(session: &mut Session, period: Rc<StagedPeriod>) {
    session.period = Some(period);
}

/// Makes `session` end the work under its lock, and go on to the write, once `end` is true.
pub fn end_work_on(session: &mut Session, end: watch::Receiver<bool>) {
    session.end_work_on(end);
}

/// The served operations of the instance of `gauge`.
pub fn served(gauge: &Gauge) -> &ServedCount {
    &gauge.served
}

/// Makes the instance of `gauge`, which has this many `workers`, count its responses from now on.
pub fn count_responses(gauge: &Gauge, workers: u32) {
    gauge.responses.get_or_init(|| ResponseCounts::new(workers));
}

/// The responses of the instance of `gauge` up to `now`; `None` unless it counts them.
pub fn responses(gauge: &Gauge, now: Moment) -> Option<Responses> {
    Some(gauge.responses.get()?.read(now))
}
