//! Faults of a plan: resolved for a cell, and held against the window, the clients and the servers.

use std::time::Duration;

use results::text::quantity::quantity;
use strategies::strategy::BackendKind;

use crate::backends::catalog::SERVICES;
use crate::backends::redis::replicated_setup;
use crate::backends::service::Entry;
use crate::faults::fault::{NODES, Target, nodes_meant};
use crate::faults::network::link_fault::{AGENTS, LINK, ONE, REGISTER};
use crate::faults::redis::replication_links::{RESET, SILENT};
use crate::faults::{CLIENT, OF};
use crate::plan::{Fault, RedisBackend, ReplicatedBackend, ServiceBackend, Setting, server_name};
use crate::planning::matrix::pairs::Pair;
use crate::scenario::Scenario;
use crate::scenario::backends::redis::{self as redis_backends, MANAGED};
use crate::scenario::backends::replicated;
use crate::scenario::backends::services::wanted_or_managed;
use crate::scenario::faults::{FaultAt, Lasting, WantedFault, WantedSetting};
use crate::scenario::syntax::diagnostic::{Complaint, Place};
use crate::scenario::syntax::fields::Placed;
use crate::scenario::syntax::values::{Length, show};

/// The faults of the cells of `pair`, their multiples resolved, with their places in the axis. What cannot be injected
/// is complained about.
pub fn of_pair(
    scenario: &Scenario,
    pair: &Pair,
    found: &mut Vec<Complaint>,
) -> Vec<(usize, Vec<Fault>)> {
    let mut faults = Vec::new();
    for (place, at) in scenario.faults.iter().enumerate() {
        found.extend(collision(at));
        let mut together = Vec::new();
        for wanted in &at.wanted {
            match resolve(scenario, wanted, pair) {
                Ok(fault) => {
                    found.extend(complaints(scenario, (at.place, wanted), pair, &fault));
                    together.push(fault);
                }
                Err(why) => found.push(Complaint::at(at.place, why)),
            }
        }
        if together.len() == at.wanted.len() {
            faults.push((place, together));
        }
    }
    faults
}

/// The complaint that two faults of a combination would get in each other's way, if they would: each undoes what it did
/// as if it had been alone.
fn collision(at: &FaultAt) -> Option<Complaint> {
    at.wanted.iter().enumerate().find_map(|(index, wanted)| {
        let hit = hits(wanted);
        let both = |first| Some((first, hits(first).into_iter().find(|it| hit.contains(it))?));
        let (first, hit) = at.wanted[..index].iter().find_map(both)?;
        let (first, second) = (first.entry.name, wanted.entry.name);
        let problem =
            format!("{first} and {second} both hit {hit}: one would hide or undo the other");
        Some(Complaint::at(at.place, problem).remedy("combine faults that hit different things"))
    })
}

/// Everything that a fault has its hands on, in words.
fn hits(wanted: &WantedFault) -> Vec<String> {
    let agent = || "an agent".to_owned();
    let target = match wanted.entry.target {
        Target::Client => agent(),
        Target::Process
        | Target::Data
        | Target::Scripts
        | Target::Ensemble
        | Target::Replicas
        | Target::Sentinels
        | Target::Slots => "the server under test".to_owned(),
        Target::Session => "the sessions of an agent".to_owned(),
        Target::Clock => format!("the clock of a {}", wanted.word(OF.name).unwrap_or(OF.default)),
        Target::Link => format!("a link to {}", wanted.word(LINK.name).unwrap_or(LINK.default)),
    };
    // Whoever waits for a caller at a point stops its agent there.
    [target].into_iter().chain(wanted.point.map(|_| agent())).collect()
}

/// The fault of a cell of `pair`, its multiples resolved; the error says in words which cannot be.
fn resolve(scenario: &Scenario, wanted: &WantedFault, pair: &Pair) -> Result<Fault, String> {
    let time = |what: &str, length: Length| {
        pair.yardsticks().resolve(length).map_err(|why| format!("{what}: {why}"))
    };
    let at = time("at", wanted.at)?;
    let lasts = match wanted.lasts {
        None => Duration::ZERO,
        Some(Lasting::For(length)) => time("for", length)?,
        // Undone just before the window ends, so that what is looked at afterwards is there again.
        Some(Lasting::Rest) => scenario.measure.saturating_sub(at + Duration::from_millis(1)),
    };
    let servers = servers_of(scenario, pair);
    Ok(Fault {
        name: wanted.entry.name.to_owned(),
        at,
        lasts,
        every: wanted.every.map(|every| time("every", every)).transpose()?,
        point: wanted.point.map(|point| point.name().to_owned()),
        settings: wanted
            .settings
            .iter()
            .map(|(name, setting)| Ok((*name, setting_of(name, setting, &time)?)))
            .collect::<Result<_, String>>()?,
        strikes: nodes_meant(wanted.word(NODES.name).unwrap_or_default(), servers.len()),
        servers,
        commands: wanted.entry.commands,
    })
}

/// A setting, its multiple resolved by `time`.
fn setting_of(
    name: &str,
    wanted: &WantedSetting,
    time: &impl Fn(&str, Length) -> Result<Duration, String>,
) -> Result<Setting, String> {
    Ok(match wanted {
        WantedSetting::Word(word) => Setting::Word(word.clone()),
        WantedSetting::Length(length) => Setting::Time(time(name, *length)?),
    })
}

/// The service of which `pair` needs servers, if there can be several that elect a leader.
fn ensemble(pair: &Pair) -> Option<&'static Entry> {
    SERVICES.iter().copied().find(|entry| pair.needs(entry.kind) && entry.sizes.len() > 1)
}

/// Of what kind the servers under test of `pair` are.
fn kind_of(pair: &Pair) -> BackendKind {
    match ensemble(pair) {
        Some(entry) => entry.kind,
        None if pair.needs(BackendKind::RedisQuorum) => BackendKind::RedisQuorum,
        None => BackendKind::Redis,
    }
}

/// The names of the servers under test of the cells of `pair`.
fn servers_of(scenario: &Scenario, pair: &Pair) -> Vec<String> {
    if pair.needs(BackendKind::RedisCluster) {
        let nodes = 1..=replicated_setup::NODES;
        return nodes.map(|number| server_name(BackendKind::RedisCluster, number)).collect();
    }
    let kind = kind_of(pair);
    let count = match (ensemble(pair), kind) {
        (Some(entry), _) => match wanted_or_managed(&scenario.backends.services, entry) {
            ServiceBackend::Managed { nodes } => nodes,
            ServiceBackend::Address { .. } => 1,
        },
        (None, BackendKind::RedisQuorum) => match scenario.backends.redis_quorum.len() {
            0 => redis_backends::NODES,
            given => given,
        },
        _ => 1,
    };
    (1..=count).map(|number| server_name(kind, number)).collect()
}

/// Whether any of them is somebody's.
fn foreign(scenario: &Scenario, pair: &Pair) -> bool {
    let of_others =
        |backend: &Placed<RedisBackend>| matches!(backend.value, RedisBackend::Address { .. });
    match (ensemble(pair), kind_of(pair)) {
        (Some(entry), _) => {
            matches!(
                wanted_or_managed(&scenario.backends.services, entry),
                ServiceBackend::Address { .. }
            )
        }
        (None, BackendKind::RedisQuorum) => scenario.backends.redis_quorum.iter().any(of_others),
        _ => scenario.backends.redis.as_ref().is_some_and(of_others),
    }
}

/// Why a fault does not reach the servers of `pair`: there are none, or ours to do.
fn out_of_reach(pair: &Pair) -> &'static str {
    if pair.needs.iter().any(|kind| kind.under_test()) {
        "this fault is not built yet for its kind of server"
    } else {
        "it has no server under test"
    }
}

/// Why a fault makes no sense in cells of `pair`, if it does not.
pub fn nonsense(scenario: &Scenario, fault: &FaultAt, pair: &Pair) -> Option<&'static str> {
    let one = servers_of(scenario, pair).len() == 1;
    let needs = |kind| pair.needs(kind);
    fault.wanted.iter().find_map(|wanted| match wanted.entry.target {
        Target::Client => None,
        Target::Clock if wanted.word(OF.name) == Some(CLIENT) => None,
        Target::Link if wanted.word(LINK.name) == Some(REGISTER) => {
            (!pair.workload.register()).then_some("its workload has no register")
        }
        Target::Scripts if !pair.needs.is_empty() && !sends_scripts(pair) => {
            Some("it sends no script to its server")
        }
        Target::Session if needs(BackendKind::ZooKeeper) || needs(BackendKind::Postgres) => None,
        Target::Session if needs(BackendKind::Etcd) => {
            Some("etcd does not know whose session is whose")
        }
        Target::Session => Some("it lives in no session"),
        Target::Ensemble if ensemble(pair).is_none() => Some("its servers elect no leader"),
        Target::Ensemble => one.then_some("it has one server only, which elects nobody"),
        Target::Slots => {
            (!needs(BackendKind::RedisCluster)).then_some("its keys are in no slots of a Cluster")
        }
        Target::Sentinels if needs(BackendKind::RedisCluster) => {
            Some("its servers have no sentinels")
        }
        Target::Replicas if needs(BackendKind::RedisCluster) => None,
        Target::Replicas | Target::Sentinels => {
            (!needs(BackendKind::RedisReplicated)).then_some("its servers have no replicas")
        }
        Target::Process | Target::Clock | Target::Link
            if one && wanted.word(NODES.name).is_some_and(|word| nodes_meant(word, 1) == 0) =>
        {
            Some("it has one server only, which has no minority")
        }
        // What can hit one of several servers can hit any kind of them.
        Target::Process if wanted.word(NODES.name).is_some() => {
            (!needs(kind_of(pair))).then(|| out_of_reach(pair))
        }
        Target::Clock if needs(BackendKind::RedisQuorum) => None,
        Target::Link if needs(BackendKind::RedisQuorum) && wanted.word(NODES.name).is_some() => {
            None
        }
        Target::Process | Target::Data | Target::Scripts | Target::Link | Target::Clock => {
            (!needs(BackendKind::Redis)).then(|| out_of_reach(pair))
        }
    })
}

/// Whether the lock of `pair` has scripts that its server could forget.
fn sends_scripts(pair: &Pair) -> bool {
    (pair.strategy_entry.commands)(&pair.strategy_options).contains(&"EVALSHA")
}

/// Everything that keeps `fault` from being injected as `wanted`, which stands at `place`.
fn complaints(
    scenario: &Scenario,
    (place, wanted): (Place, &WantedFault),
    pair: &Pair,
    fault: &Fault,
) -> Vec<Complaint> {
    let about = |problem: String, remedy: String| Complaint::at(place, problem).remedy(remedy);
    let name = wanted.entry.name;
    let times = fault.due(scenario.measure).len();
    let mut found = Vec::new();
    if times == 0 {
        let needed = show(fault.at + fault.lasts);
        found.push(about(
            format!(
                "{name} is over {needed} after the window began, but measure is {}",
                show(scenario.measure)
            ),
            format!(
                "say measure: longer than {}, or {}",
                needed.replace(' ', ""),
                // Even at the very begin it would last too long.
                if fault.lasts >= scenario.measure {
                    "shorten `for`"
                } else {
                    "let it begin earlier"
                }
            ),
        ));
    }
    if fault.every.is_some_and(|every| every <= fault.lasts) {
        found.push(about(
            format!(
                "{name} would begin again before it is over, which is after {}",
                show(fault.lasts)
            ),
            "let every be longer than for".to_owned(),
        ));
    }
    let no_target = no_target(scenario, wanted, pair, times);
    found.extend(no_target.map(|(problem, remedy)| about(problem, remedy)));
    found
}

/// Why there is nobody to hit so many times, and the remedy.
fn no_target(
    scenario: &Scenario,
    wanted: &WantedFault,
    pair: &Pair,
    times: usize,
) -> Option<(String, String)> {
    let entry = wanted.entry;
    let name = entry.name;
    let agents = scenario.clients.agents;
    let redis = scenario.backends.redis.as_ref().map_or(&MANAGED, |redis| &redis.value);
    let of_client = wanted.word(OF.name) == Some(CLIENT);
    match entry.target {
        Target::Client | Target::Session if agents < 2 => Some((
            format!(
                "{name} hits a whole agent, and there is one only: nobody would be left to compete with it"
            ),
            "say clients: { agents: 2 } or more, with as many instances".to_owned(),
        )),
        Target::Client if entry.lasts.is_none() && times >= agents as usize => Some((
            format!("{name} would kill {times} of {}", quantity(agents, "agent")),
            "leave one alive: more agents, or a longer every".to_owned(),
        )),
        Target::Process | Target::Clock | Target::Ensemble | Target::Session
            if !of_client && foreign(scenario, pair) =>
        {
            Some((
                format!("{name} needs a server that lockbench started itself"),
                format!("say backends: {{ {}: managed }}, or leave it out", kind_of(pair).name()),
            ))
        }
        Target::Data | Target::Scripts if matches!(redis, RedisBackend::Address { disposable: false, .. }) => Some((
            format!("{name} would destroy data of a server that is not said to be disposable"),
            "say disposable: true beside its address if everything on it may be lost".to_owned(),
        )),
        Target::Link if agents < 2 && wanted.word(AGENTS.name) == Some(ONE) => Some((
            format!(
                "{name} hits the links of one agent, and there is one only: nobody would be left to compete with it"
            ),
            "say clients: { agents: 2 } or more, with as many instances, or agents: all in its block".to_owned(),
        )),
        Target::Clock if !clock_shim::is_supported() => Some((
            format!("{name} sets the clock of a single process, which works on Linux only"),
            "leave it out on this system".to_owned(),
        )),
        Target::Replicas if pair.needs(BackendKind::RedisCluster) => {
            let options = entry.options.iter().map(|option| option.name);
            let silent = options.into_iter().find(|option| wanted.word(option) == Some(SILENT))?;
            Some((
                format!("{name} cannot silence the replicas of a Cluster: no link can be put between its nodes"),
                format!("say {silent}: {RESET} in its block: then the master knows that it has none"),
            ))
        }
        Target::Sentinels if !has_sentinels(scenario) => Some((
            format!("{name} needs sentinels that put a replica in the place of its master"),
            "say backends: { redis-replicated: { managed: { sentinels: 3 } } }".to_owned(),
        )),
        _ => None,
    }
}

fn has_sentinels(scenario: &Scenario) -> bool {
    let asked = scenario.backends.redis_replicated.as_ref();
    let ReplicatedBackend::Managed { sentinels, .. } =
        asked.map_or(replicated::MANAGED, |asked| asked.value);
    sentinels > 0
}
