//! `evict`: the server under test evicts keys, including locks, as under memory pressure.

use anyhow::Result;
use async_trait::async_trait;
use strategies::clock::Moment;
use text::quantity::quantity;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, Scene, Takes, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "evict",
    summary: "forces the server under test to evict keys, including locks, as under memory \
        pressure",
    page: PAGE,
    target: Target::Process,
    lasts: None,
    points: false,
    options: &[POLICY],
    commands: &[],
    build: |fault| {
        let policy = fault.word(POLICY.name).unwrap_or(POLICY.default).to_owned();
        Box::new(Evict { policy, began: None })
    },
};

const POLICY: FaultOption = FaultOption {
    name: "policy",
    takes: Takes::Word(&["allkeys-lru", "allkeys-random", "volatile-lru", "volatile-ttl"]),
    default: "allkeys-lru",
    goes_with: None,
    meaning: "`maxmemory-policy` during the fault: evict any key, or only keys with a TTL, such \
        as leased locks",
};

const PAGE: &str = "\
As soon as the server has keys, lowers `maxmemory` to almost zero under an eviction policy with `CONFIG SET`, and
restores it in the same step, so that no client gets an OOM error (see `out-of-memory` for that).
Managed servers only.

**Proof.** The server counts the evicted keys (`evicted_keys`).

**What to expect.** The next client to ask acquires a lock that is still in use; sleeping waiters do not notice. The `volatile` policies evict exactly the
keys that have a lease, and keep fencing token counters. A lock server should use `noeviction`.
";

struct Evict {
    policy: String,
    began: Option<Moment>,
}

#[async_trait(?Send)]
impl Fault for Evict {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        Ok(Hit::redis())
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let redis = scene.testbed.victim()?;
        if redis.keys().await? == 0 {
            return Ok(None);
        }

        let (at, evicted) = redis.evict(&self.policy).await?;
        self.began = Some(at);
        Ok((evicted > 0).then(|| format!("the server evicted {}", quantity(evicted, "key"))))
    }

    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        Ok(())
    }
}
