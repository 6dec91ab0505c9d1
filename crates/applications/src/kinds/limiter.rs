//! A rate limiter, of which only the replies are observed.

use anyhow::Result;
use async_trait::async_trait;
use history::event::Outcome;
use history::http::quota::Quota;
use strategies::clock::Moment;

use crate::client::LOGGED_IN_MAX;
use crate::kind::Kind;
use crate::supply::{Demand, LOGGED_KEYS_MAX, Supply};
use crate::visit::Visit;

/// The most further requests that the probe sends to see how a limited request is answered.
const LIMITED_WITHIN: u32 = 500;

pub(super) struct Limiter {
    pub(super) quota: Quota,
    pub(super) users: u32,
    pub(super) has_login: bool,
}

#[async_trait(?Send)]
impl Kind for Limiter {
    /// Each user stands for an item.
    fn supply(&self, _: Demand) -> Supply {
        Supply { items: self.users, users: self.users.into(), ..Supply::default() }
    }

    fn logged_supply(&self, requests: &[u32]) -> Supply {
        Supply { users: requests.len() as u64, ..Supply::for_each(requests) }
    }

    fn logged_keys_max(&self) -> u32 {
        if self.has_login { LOGGED_IN_MAX } else { LOGGED_KEYS_MAX }
    }

    fn needs_new_users(&self) -> bool {
        true
    }

    /// Sends requests of one user until one is limited. Even the first may be, if users share a
    /// quota.
    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>> {
        // A shared quota is not used up here, but left to the load. So is a limiter that admits all
        // of these requests.
        let further =
            if self.quota.is_shared() { 0 } else { (2 * self.quota.burst).min(LIMITED_WITHIN) };
        let deadline = Moment::now() + visit.client.workload.timeout();

        for earlier in 0..=further {
            // Only the first and the latest request are shown.
            visit.asked.truncate(1);
            match visit.send(0).await {
                Outcome::Granted if Moment::now() < deadline => {}
                Outcome::Granted | Outcome::Refused => break,
                _ => {
                    let expected = if earlier == 0 { Outcome::Granted } else { Outcome::Refused };
                    return Ok(visit.mismatch(expected));
                }
            }
        }
        Ok(None)
    }
}
