//! The objects that the locks of one trial may leave on their server.

use std::collections::HashSet;

use strategies::strategy::Strategy;

/// The maximum number of names per command.
pub const BATCH: usize = 500;

/// Identifies the server objects of a trial's locks. Names are generated on demand because there
/// may be millions.
#[derive(Clone, Copy)]
pub struct LockObjects<'a> {
    /// Their common prefix; the key of lock `k` is `<prefix>:<k>`.
    pub prefix: &'a str,
    /// How many locks there are.
    pub keys: u32,
    /// The objects that a lock with the given key may leave on the server.
    pub of: &'a dyn Fn(&str) -> Vec<String>,
    /// Those of these objects that are meant to outlive the lock, and so are not leaks.
    pub kept: &'a dyn Fn(&str) -> Vec<String>,
}

impl LockObjects<'_> {
    fn names(&self) -> impl Iterator<Item = String> {
        (0..self.keys).flat_map(|key| (self.of)(&format!("{}:{key}", self.prefix)))
    }

    /// The names of all objects that are meant to outlive their locks.
    pub fn kept(&self) -> HashSet<String> {
        (0..self.keys).flat_map(|key| (self.kept)(&format!("{}:{key}", self.prefix))).collect()
    }

    /// All possible names, in batches of one command each.
    pub fn batches(&self) -> impl Iterator<Item = Vec<String>> {
        let mut names = self.names();
        std::iter::from_fn(move || {
            let batch: Vec<String> = names.by_ref().take(BATCH).collect();
            (!batch.is_empty()).then_some(batch)
        })
    }

    /// The key prefixes that cover all these names and no others. There may be several, because a
    /// client library may put its own prefix before the trial's.
    #[cfg(feature = "etcd")]
    pub(crate) fn ranges(&self) -> std::collections::BTreeSet<String> {
        let prefix = format!("{}:", self.prefix);
        let names = (self.of)(&prefix);
        let longer_prefixes = names.iter().filter_map(|name| {
            let (library_prefix, _) = name.split_once(&prefix)?;
            Some(library_prefix.to_owned() + &prefix)
        });
        longer_prefixes.chain([prefix.clone()]).collect()
    }

    /// One of the names, for messages.
    pub fn example(&self) -> String {
        self.names().next().unwrap_or_default()
    }
}

type Names<'a> = Box<dyn Fn(&str) -> Vec<String> + 'a>;

/// A subset of the locks under a prefix. [`LockObjects`] numbers its locks without gaps, so this
/// type maps lock number `n` to the `n`-th key of the subset.
pub struct Locks<'a> {
    prefix: &'a str,
    count: u32,
    of: Names<'a>,
    kept: Names<'a>,
}

impl<'a> Locks<'a> {
    /// The locks `<prefix>:<key>` of `strategy`, for each of `keys`.
    pub fn new(strategy: &'a dyn Strategy, prefix: &'a str, keys: &'a [u32]) -> Self {
        Self::mapped(strategy, prefix, keys.len(), move |it| {
            Some(format!("{prefix}:{}", keys.get(it)?))
        })
    }

    /// The locks of `strategy` with these `names`, which start with `prefix`.
    pub fn named(strategy: &'a dyn Strategy, prefix: &'a str, names: &'a [&str]) -> Self {
        Self::mapped(strategy, prefix, names.len(), |it| Some((*names.get(it)?).to_owned()))
    }

    fn mapped(
        strategy: &'a dyn Strategy,
        prefix: &'a str,
        count: usize,
        nth: impl Fn(usize) -> Option<String> + Copy + 'a,
    ) -> Self {
        let real_name = move |name: &str| {
            let index = name.rsplit_once(':').and_then(|(_, index)| index.parse().ok());
            index.and_then(nth).unwrap_or_else(|| name.to_owned())
        };
        Self {
            prefix,
            count: count.try_into().unwrap_or(u32::MAX),
            of: Box::new(move |name| strategy.objects(&real_name(name))),
            kept: Box::new(move |name| strategy.keeps(&real_name(name))),
        }
    }

    pub fn objects(&self) -> LockObjects<'_> {
        LockObjects { prefix: self.prefix, keys: self.count, of: &self.of, kept: &self.kept }
    }
}
