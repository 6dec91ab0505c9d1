//! What an agent needs for one trial besides the options of the scenario.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use strategies::internal::application::Ceiling;

use super::users::Users;

/// What the controller tells the agents about one trial. It holds secrets.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Briefing {
    /// The base URL of each instance.
    pub urls: Vec<String>,
    /// The path of the certificates that sign theirs.
    pub ca: Option<String>,
    /// The share of the ceiling for each thread.
    pub ceiling: Option<Ceiling>,
    /// The value of each header that has environment variables, by its text in the scenario.
    pub expanded: BTreeMap<String, String>,
    /// The values of these variables.
    pub secrets: Vec<String>,
    /// The buyers.
    pub users: Users,
    /// The index of the first user.
    pub first_user: u64,
    /// The number of the first item.
    pub first_item: u64,
    /// The number of items.
    pub items: u32,
    /// The requests for a hot item.
    #[serde(default)]
    pub hot_buyers: Option<u64>,
    /// Under closed-loop load: the number of threads, and of workers in each.
    pub closed: Option<(u32, u32)>,
    /// Whether a schedule decides when requests leave.
    #[serde(default)]
    pub is_open_loop: bool,
}

impl std::fmt::Debug for Briefing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Briefing").field("urls", &self.urls).finish_non_exhaustive()
    }
}
