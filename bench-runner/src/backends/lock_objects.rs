//! The objects that the locks of one trial may leave on their server.

use std::collections::HashSet;

/// Names that go into one command at most.
pub const BATCH: usize = 500;

/// Which objects on the server belong to the locks of a trial. Their names are made when they are needed: there may be
/// millions.
#[derive(Clone, Copy)]
pub struct LockObjects<'a> {
    /// Their common prefix; the key of lock `k` is `<prefix>:<k>`.
    pub prefix: &'a str,
    /// How many locks there are.
    pub keys: u32,
    /// What a lock of this key may leave on the server.
    pub of: &'a dyn Fn(&str) -> Vec<String>,
    /// What of that stays there by design.
    pub kept: &'a dyn Fn(&str) -> Vec<String>,
}

impl LockObjects<'_> {
    fn names(&self) -> impl Iterator<Item = String> {
        (0..self.keys).flat_map(|key| (self.of)(&format!("{}:{key}", self.prefix)))
    }

    /// Names that stay there by design.
    pub fn kept(&self) -> HashSet<String> {
        (0..self.keys).flat_map(|key| (self.kept)(&format!("{}:{key}", self.prefix))).collect()
    }

    /// All names that they can have, in pieces for one command each.
    pub fn batches(&self) -> impl Iterator<Item = Vec<String>> {
        let mut names = self.names();
        std::iter::from_fn(move || {
            let batch: Vec<String> = names.by_ref().take(BATCH).collect();
            (!batch.is_empty()).then_some(batch)
        })
    }

    /// One of the names, for messages.
    pub fn example(&self) -> String {
        self.names().next().unwrap_or_default()
    }
}
