//! The changes that a lock offers when it is too slow: other options, and other locks.

use std::time::Duration;

use serde_json::{Value, json};

use crate::catalog;
use crate::retry::Retry;
use crate::strategy::{BackendKind, Entry, Strategy};

/// A longer retry delay is shortened to that of the default, and a shorter one to the minimum.
const LONG_DELAY: Duration = Duration::from_millis(20);
/// A shorter retry delay cannot be shortened.
const DELAY_MIN: Duration = Duration::from_millis(2);

/// What another lock must do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Feature {
    /// Wake its waiters.
    Notifies,
    /// Serve its waiters in order.
    Fair,
    /// Let its holder acquire it again.
    Reentrant,
}

/// How to get a [`Feature`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Substitute {
    /// Set these options.
    Options(Value),
    /// Use this item of `strategies` instead.
    Lock(Value),
}

/// The options with a shorter delay between attempts, if `strategy` polls by its option `retry`.
pub fn shorter_retry(strategy: &dyn Strategy) -> Option<Value> {
    let retry = Retry::of(strategy)?;
    let is_long = retry.longest() > LONG_DELAY;

    // Clients of a quorum that retry in step would split their votes again.
    let shorter = match retry {
        _ if retry.longest() <= DELAY_MIN => return None,
        Retry::Jitter(_) => {
            json!({ "jitter": { "from": "1ms", "to": if is_long { "10ms" } else { "2ms" } } })
        }
        _ => json!({ "fixed": if is_long { "5ms" } else { "1ms" } }),
    };
    Some(json!({ "retry": shorter }))
}

/// The options with a connection for each of this many `workers`, if `strategy` has fewer.
pub fn more_connections(strategy: &dyn Strategy, workers: u32) -> Option<Value> {
    let options = strategy.options();
    let (sharing, count) = options["connections"].as_object()?.iter().next()?;
    (count.as_u64()? < workers.into()).then(|| json!({ "connections": { sharing: workers } }))
}

/// The nearest way to give the lock of `entry`, which runs on the backend `home`, a `feature`.
/// `has_readers` means that it must keep a shared mode. It keeps its tokens and its permits.
pub fn substitute(
    entry: &Entry,
    strategy: &dyn Strategy,
    home: BackendKind,
    feature: Feature,
    has_readers: bool,
) -> Option<Substitute> {
    let kind = strategy.options()["kind"].as_str().map(str::to_owned);
    let names: &[&str] = match (feature, entry.name, kind.as_deref()) {
        (Feature::Notifies, "java-spring", Some("spin")) => {
            return Some(Substitute::Options(json!({ "kind": "pub-sub" })));
        }
        (Feature::Fair, "java-redisson", Some("lock")) => {
            return Some(Substitute::Options(json!({ "kind": "fair" })));
        }
        (Feature::Fair, ..) if entry.claims.fifo => return None,
        // No lock on Redis keeps readers from overtaking a writer.
        (Feature::Fair, ..) if has_readers => {
            return Some(Substitute::Lock(json!("zookeeper-read-write-lock")));
        }
        _ if has_readers => return None,
        (Feature::Fair, ..) => &["redisson-fair-lock"],
        _ => &["redisson-lock", "redisson-fenced-lock", "redisson-red-lock", "mysql-get-lock"],
    };

    let tokens = entry.refined(strategy).claims.tokens;
    let other = names.iter().filter_map(|name| catalog::find(name)).find(|other| {
        let is_at_home = other.needs == [home] || other.runs_on(home);
        is_at_home && (other.claims.tokens || !tokens)
    })?;

    let item = if other.needs == [home] {
        json!(other.name)
    } else {
        json!({ other.name: { "backend": home.name() } })
    };
    (other.name != entry.name).then_some(Substitute::Lock(item))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn built(name: &str, options: &Value) -> (&'static Entry, Box<dyn Strategy>) {
        let entry = catalog::find(name).unwrap();
        (entry, (entry.build)(options).unwrap())
    }

    #[test]
    fn every_offered_option_is_accepted_by_its_lock() {
        let mut offered = 0;
        for entry in catalog::STRATEGIES {
            let pooled = (entry.build)(&json!({ "connections": { "pool": 1 } }));
            let strategy = pooled.or_else(|_| (entry.build)(&Value::Null)).unwrap();
            for options in
                [shorter_retry(&*strategy), more_connections(&*strategy, 8)].iter().flatten()
            {
                assert_ne!(built(entry.name, options).1.options(), strategy.options());
                offered += 1;
            }
        }
        assert!(offered > 20, "{offered}");
    }

    #[test]
    fn another_lock_keeps_the_servers_and_the_tokens() {
        let notifying = |name, home| {
            let (entry, strategy) = built(name, &Value::Null);
            substitute(entry, &*strategy, home, Feature::Notifies, false)
        };
        let lock = |item| Some(Substitute::Lock(item));

        assert_eq!(notifying("redis-lua", BackendKind::Redis), lock(json!("redisson-lock")));
        assert_eq!(
            notifying("redis-lua-fenced", BackendKind::Redis),
            lock(json!("redisson-fenced-lock"))
        );
        assert_eq!(
            notifying("redlock", BackendKind::RedisQuorum),
            lock(json!("redisson-red-lock"))
        );
        assert_eq!(
            notifying("redis-lua", BackendKind::RedisCluster),
            lock(json!({ "redisson-lock": { "backend": "redis-cluster" } }))
        );
        assert_eq!(notifying("redisson-lock", BackendKind::Redis), None);
        assert_eq!(notifying("zookeeper-mutex", BackendKind::ZooKeeper), None);
    }
}
