//! The files of `scenarios/`, embedded so that an installed binary needs no checkout.

use system::failure::Misuse;
use text::nearest::nearest;

macro_rules! embed {
    ($($name:literal,)*) => {
        &[$(($name, include_str!(concat!("../../../scenarios/", $name, ".yaml")))),*]
    };
}

/// The name and text of each scenario.
pub(crate) const SCENARIOS: &[(&str, &str)] = embed![
    "ap-vs-cp",
    "ap-vs-cp-faults",
    "app",
    "back-office",
    "back-to-back",
    "cache",
    "capacity",
    "ci",
    "clocks",
    "cluster",
    "compose",
    "connections",
    "durability",
    "etcd-faults",
    "failover",
    "faults",
    "fencing",
    "first",
    "flash-sale",
    "flash-sale-database",
    "four-locks",
    "hosts",
    "keys",
    "ladder",
    "lease",
    "libraries",
    "limit",
    "links",
    "neighbour",
    "pauses",
    "perfect",
    "permits",
    "quickstart",
    "quorum",
    "rate-limiter",
    "readers",
    "recipes",
    "redisson",
    "redisson-upgrade",
    "redlock",
    "reentry",
    "safety",
    "sale-replay",
    "scheduled-job",
    "shop",
    "short-lease",
    "split-brain",
    "zookeeper",
    "zookeeper-faults",
];

/// The text of the scenario with this name.
pub(crate) fn find(name: &str) -> Result<&'static str, Misuse> {
    if let Some((_, text)) = SCENARIOS.iter().find(|(known, _)| *known == name) {
        return Ok(text);
    }

    let names: Vec<&str> = SCENARIOS.iter().map(|(name, _)| *name).collect();
    let hint = nearest(name, &names).map_or_default(|it| format!(" (did you mean `{it}`?)"));
    Err(Misuse(format!("--from: unknown scenario `{name}`{hint}; see `lockbench list scenarios`")))
}

/// The first sentence of the comment at the top of the scenario `text`.
pub(crate) fn summary(text: &str) -> &str {
    let line = text.lines().next().unwrap_or_default().trim_start_matches("# ");
    let end = ["? ", ". ", ": "].into_iter().filter_map(|stop| line.find(stop)).min();
    end.map_or(line, |end| &line[..=end]).trim_end_matches(['.', ':'])
}
