//! A rate limiter, of which only the replies are observed.

use anyhow::Result;
use async_trait::async_trait;
use results::history::event::Outcome;
use results::internal::http::Quota;

use crate::application::kind::{Demand, Kind, Supply};
use crate::application::visit::Visit;

/// The most requests that are sent to see the reply to one that is limited.
const LIMITED_WITHIN: u32 = 500;

pub(super) struct Limiter {
    pub(super) quota: Quota,
    pub(super) users: u32,
}

#[async_trait(?Send)]
impl Kind for Limiter {
    /// Each user stands for an item.
    fn supply(&self, _: Demand) -> Supply {
        Supply { items: self.users, stock: 0, hot_buyers: None, users: self.users.into() }
    }

    fn needs_new_users(&self) -> bool {
        true
    }

    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>> {
        if visit.send(0).await != Outcome::Granted {
            return Ok(visit.mismatch(Outcome::Granted));
        }
        // A limiter that admits all of these is left to the load.
        for _ in 0..(2 * self.quota.burst).min(LIMITED_WITHIN) {
            visit.asked.truncate(1);
            match visit.send(0).await {
                Outcome::Granted => {}
                Outcome::Refused => break,
                _ => return Ok(visit.mismatch(Outcome::Refused)),
            }
        }
        Ok(None)
    }
}
