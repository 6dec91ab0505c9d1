//! `evict`: the server under test runs short of memory and throws locks out.

use anyhow::Result;
use async_trait::async_trait;
use results::text::quantity::quantity;
use strategies::clock::Moment;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, Scene, Takes, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "evict",
    summary: "the server under test throws out what its policy allows, locks among it, as one that runs short of memory",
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
    meaning: "`maxmemory-policy` of the server meanwhile: of all keys, or only of those with a time to live, as leases have",
};

const PAGE: &str = "\
`CONFIG SET maxmemory` to next to nothing under an evicting policy, as soon as there is anything on the server, and
back again in the same piece, so that no caller is refused for want of memory in between (that is `out-of-memory`).
Only for a server that lockbench started.

**Proof.** The server counts the keys that it evicted (`evicted_keys`).

**What to expect.** Whoever asks next is granted what a holder still works under. The `volatile` policies prefer exactly the
keys that have a lease, and leave counters of fencing tokens alone. A server of locks should have `noeviction`.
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
