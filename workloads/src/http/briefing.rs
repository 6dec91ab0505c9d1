//! What an agent needs for one trial, besides the options in the scenario.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use strategies::application::ceiling::Ceiling;

use super::users::Users;

/// What the controller tells the agents about one trial. It contains secrets, so it is never saved,
/// and `Debug` prints only the URLs.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Briefing {
    /// The base URL of each instance of the application.
    pub urls: Vec<String>,
    /// The path of the CA certificates that the instances' certificates are verified with.
    pub ca: Option<String>,
    /// Each thread's share of the ceiling.
    pub ceiling: Option<Ceiling>,
    /// Maps each text that may have environment variables (a header value, or a `${NAME}` in a path
    /// or a body) to its expansion.
    pub expanded: BTreeMap<String, String>,
    /// The values of those environment variables, which are masked in all output.
    pub secrets: Vec<String>,
    /// The users who send requests, and their sessions.
    pub users: Users,
    /// The index in `users` of the trial's first user.
    pub first_user: u64,
    /// The number by which the application knows the trial's first item. The others follow it.
    pub first_item: u64,
    /// How many items the trial has.
    pub items: u32,
    /// In a sale of a hot item, the number of requests for each item.
    #[serde(default)]
    pub hot_buyers: Option<u64>,
    /// Under closed-loop load, the number of threads and the number of workers in each thread.
    pub closed: Option<(u32, u32)>,
    /// Whether a schedule decides when requests are sent.
    #[serde(default)]
    pub is_open_loop: bool,
}

impl std::fmt::Debug for Briefing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Briefing").field("urls", &self.urls).finish_non_exhaustive()
    }
}
