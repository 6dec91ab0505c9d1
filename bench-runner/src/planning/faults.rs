//! Resolves the faults of each cell, and validates them against the measured window, the clients
//! and the servers.
//!
//! A `Pair` is one strategy with one workload. It determines the lease and the work time, so
//! relative durations such as `2x lease` are resolved for each pair.

use std::time::Duration;

use results::text::quantity::quantity;
use strategies::probe::Point;
use strategies::strategy::BackendKind;

use crate::backends::capability::Capability;
use crate::backends::catalog::supports;
use crate::faults::fault::{AUTO, NODES, Target, nodes_meant};
use crate::faults::network::isolate_leader;
use crate::faults::network::link_fault::{AGENTS, LINK, ONE, REGISTER};
use crate::faults::redis::replication_links::{RESET, SILENT};
use crate::faults::{CLIENT, OF};
use crate::plan::backend_spec::BackendSpec;
use crate::plan::checks::ISOLATE_LEADER;
use crate::plan::session_length;
use crate::plan::{Fault, Setting, server_name};
use crate::planning::fit::NO_POINT;
use crate::planning::matrix::pairs::Pair;
use crate::scenario::Scenario;
use crate::scenario::faults::{FaultAt, Lasting, WantedFault, WantedSetting};
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::values::{Length, show};

/// The resolved faults for `pair`, each with its index in the `faults` axis. Adds an error to
/// `found` for each fault that cannot be injected.
pub fn of_pair(
    scenario: &Scenario,
    pair: &Pair,
    found: &mut Vec<ValidationError>,
) -> Vec<(usize, Vec<Fault>)> {
    let mut faults = Vec::new();
    for (place, at) in scenario.faults.iter().enumerate() {
        found.extend(collision(at));
        let mut together = Vec::new();
        for wanted in &at.wanted {
            match resolve(scenario, wanted, pair) {
                Ok(fault) => {
                    found.extend(validation_errors(scenario, (at.place, wanted), pair, &fault));
                    together.push(fault);
                }
                Err(why) => found.push(ValidationError::at(at.place, why)),
            }
        }
        if together.len() == at.wanted.len() {
            faults.push((place, together));
        }
    }
    faults
}

/// Returns a validation error if two faults of a combination share a target. Each undoes its effect as if it were the
/// only fault, so they would interfere.
fn collision(at: &FaultAt) -> Option<ValidationError> {
    at.wanted.iter().enumerate().find_map(|(index, wanted)| {
        let hit = affected_targets(wanted);
        let both =
            |first| Some((first, affected_targets(first).into_iter().find(|it| hit.contains(it))?));
        let (first, hit) = at.wanted[..index].iter().find_map(both)?;
        let (first, second) = (first.entry.name, wanted.entry.name);
        let problem =
            format!("{first} and {second} both target {hit}: one would mask or undo the other");
        Some(ValidationError::at(at.place, problem).remedy("combine faults with different targets"))
    })
}

/// Describes every target that a fault affects.
fn affected_targets(wanted: &WantedFault) -> Vec<String> {
    let lock_link = || "a link to the lock servers".to_owned();
    let agent = || "an agent".to_owned();
    let target = match wanted.entry.target {
        Target::Client => agent(),
        Target::Process
        | Target::Data
        | Target::Scripts
        | Target::Ensemble
        | Target::Leader
        | Target::Replicas
        | Target::Sentinels
        | Target::Slots => "the server under test".to_owned(),
        Target::Session => "the sessions of an agent".to_owned(),
        Target::Clock => format!("the clock of a {}", wanted.word(OF.name).unwrap_or(OF.default)),
        Target::Link if wanted.word(LINK.name) == Some(REGISTER) => "a link to register".to_owned(),
        Target::Link => lock_link(),
    };
    // A fault that waits at an injection point also pauses the agent that reaches it.
    [target]
        .into_iter()
        .chain((wanted.entry.name == ISOLATE_LEADER).then(lock_link))
        .chain(wanted.point.map(|_| agent()))
        .collect()
}

/// Resolves the durations and target servers of a fault for `pair`. The error names the option that
/// cannot be resolved.
fn resolve(scenario: &Scenario, wanted: &WantedFault, pair: &Pair) -> Result<Fault, String> {
    let time = |what: &str, length: Length| {
        pair.yardsticks().resolve(length).map_err(|why| format!("{what}: {why}"))
    };
    let at = time("at", wanted.at)?;
    let lasts = match wanted.lasts {
        None => Duration::ZERO,
        Some(Lasting::Auto) => {
            session_length::asked(&*pair.strategy).unwrap_or(pair.lock.lease)
                + isolate_leader::MARGIN
        }
        Some(Lasting::For(length)) => time("for", length)?,
        // Undo it just before the window ends, so that the servers are available for the final checks.
        Some(Lasting::Rest) => scenario.measure.saturating_sub(at + Duration::from_millis(1)),
    };
    let servers = servers_of(scenario, wanted, pair);
    let independent = [Capability::Voting, Capability::Standalone]
        .into_iter()
        .any(|it| backend_with(scenario, pair, it).is_some());
    let nodes = match wanted.word(NODES.name).unwrap_or_default() {
        AUTO if independent || wanted.word(LINK.name) == Some(REGISTER) => ONE,
        AUTO => "all",
        word => word,
    };
    Ok(Fault {
        name: wanted.entry.name.to_owned(),
        at,
        lasts,
        every: wanted.every.map(|every| time("every", every)).transpose()?,
        point: wanted.point.map(|point| point.name().to_owned()),
        settings: wanted
            .settings
            .iter()
            .map(|(name, setting)| {
                Ok((
                    *name,
                    if *name == NODES.name {
                        Setting::Word(nodes.to_owned())
                    } else {
                        setting_of(name, setting, &time)?
                    },
                ))
            })
            .collect::<Result<_, String>>()?,
        strikes: nodes_meant(nodes, servers.len()),
        servers,
        commands: wanted.entry.commands,
    })
}

/// Converts a fault option, using `time` to resolve a relative duration.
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

/// The backend under test of `pair`, if it has one with `capability`.
fn backend_with(
    scenario: &Scenario,
    pair: &Pair,
    capability: Capability,
) -> Option<(BackendKind, BackendSpec)> {
    let kind = *pair.needs.iter().find(|kind| kind.under_test() && supports(**kind, capability))?;
    Some((kind, scenario.backends.resolve(|it| it == kind).spec(kind)?))
}

/// The names of the servers among which a fault chooses.
fn servers_of(scenario: &Scenario, wanted: &WantedFault, pair: &Pair) -> Vec<String> {
    let chooses = matches!(wanted.entry.target, Target::Link | Target::Process | Target::Leader);
    let named =
        |kind| chooses || !matches!(kind, BackendKind::RedisReplicated | BackendKind::Postgres);
    let Some((kind, spec)) =
        backend_with(scenario, pair, Capability::Proxy).filter(|(kind, _)| named(*kind))
    else {
        // This name is only a placeholder, but it must not change: `--resume` compares it with
        // saved plans.
        return vec!["redis".to_owned()];
    };
    let size = match spec.external() {
        [ensemble] if chooses => ensemble.address.hosts().count(),
        _ => spec.size(),
    };
    (1..=size).map(|number| server_name(kind, number)).collect()
}

/// Why a fault does not apply to the cells of `pair`; `None` if it applies.
pub fn nonsense(scenario: &Scenario, fault: &FaultAt, pair: &Pair) -> Option<&'static str> {
    let one = |wanted| servers_of(scenario, wanted, pair).len() == 1;
    let unsupported = if pair.needs.iter().any(|kind| kind.under_test()) {
        "this fault is not supported for its backend yet"
    } else {
        "it has no server under test"
    };
    fault.wanted.iter().find_map(|wanted| match wanted.entry.target {
        Target::Clock if wanted.word(OF.name) == Some(CLIENT) => {
            pair.strategy.driver().map(|_| "the clock of a driver cannot be set")
        }
        Target::Link if wanted.word(LINK.name) == Some(REGISTER) => {
            (!pair.workload.register()).then_some("its workload has no protected resource")
        }
        Target::Scripts if !pair.needs.is_empty() && !sends_scripts(pair) => {
            Some("it does not use server-side scripts")
        }
        _ if wanted.point.is_some_and(|point| !has_point(pair, point)) => Some(NO_POINT),
        _ if one(wanted)
            && wanted.word(NODES.name).is_some_and(|word| nodes_meant(word, 1) == 0) =>
        {
            Some("a single server has no minority")
        }
        target => {
            let mut needs = wanted.entry.needs().iter();
            match needs.find(|need| backend_with(scenario, pair, **need).is_none()) {
                Some(need) => Some(need.missing().unwrap_or(unsupported)),
                None => (one(wanted) && matches!(target, Target::Ensemble | Target::Leader))
                    .then_some("a single server has no leader election"),
            }
        }
    })
}

fn has_point(pair: &Pair, point: Point) -> bool {
    match point {
        Point::AfterGrant | Point::BeforeRelease => true,
        Point::BeforeWrite => pair.workload.register(),
        own => pair.strategy.points().contains(&own),
    }
}

/// Whether the lock of `pair` uses the server's script cache.
fn sends_scripts(pair: &Pair) -> bool {
    (pair.strategy_entry.commands)(&pair.strategy_options).contains(&"EVALSHA")
        || (pair.strategy.driver().is_some() && pair.needs(BackendKind::Redis))
}

/// All validation errors that prevent injecting `fault`, which was resolved from `wanted` at `place`.
fn validation_errors(
    scenario: &Scenario,
    (place, wanted): (Place, &WantedFault),
    pair: &Pair,
    fault: &Fault,
) -> Vec<ValidationError> {
    let about =
        |problem: String, remedy: String| ValidationError::at(place, problem).remedy(remedy);
    let name = wanted.entry.name;
    let times = fault.due(scenario.measure).len();
    let mut found = Vec::new();
    if times > Fault::INJECTIONS_MAX {
        return vec![about(
            format!(
                "{name} would exceed the limit of {} injections per trial",
                Fault::INJECTIONS_MAX
            ),
            "increase `every`, or shorten `measure` and raise `repeat`".to_owned(),
        )];
    }
    if times == 0 {
        let needed = show(fault.at + fault.lasts);
        found.push(about(
            format!(
                "{name} ends {needed} into the measured window, but measure is {}",
                show(scenario.measure)
            ),
            format!(
                "set measure to more than {}, or {}",
                needed.replace(' ', ""),
                // It would not fit even at the start of the window.
                if fault.lasts >= scenario.measure {
                    "shorten `for`"
                } else {
                    "start the fault earlier"
                }
            ),
        ));
    }
    if fault.every.is_some_and(|every| every <= fault.lasts) {
        found.push(about(
            format!("{name} lasts {} and would repeat before it ends", show(fault.lasts)),
            "make `every` longer than `for`".to_owned(),
        ));
    }
    let no_target = no_target(scenario, wanted, pair, times);
    found.extend(no_target.map(|(problem, remedy)| about(problem, remedy)));
    found
}

/// The problem and its remedy, if the fault has no suitable target for `times` injections.
fn no_target(
    scenario: &Scenario,
    wanted: &WantedFault,
    pair: &Pair,
    times: usize,
) -> Option<(String, String)> {
    let entry = wanted.entry;
    let name = entry.name;
    let agents = scenario.clients.agents;
    let with = |capability| backend_with(scenario, pair, capability);
    let external = with(Capability::Processes)
        .or_else(|| with(Capability::Replication))
        .filter(|(_, spec)| !spec.external().is_empty());
    let protected = with(Capability::Standalone)
        .is_some_and(|(_, spec)| spec.external().iter().any(|server| !server.disposable));
    let no_sentinels = matches!(with(Capability::Sentinels), Some((_, BackendSpec::Managed(it))) if it.sentinels == Some(0));
    let of_client = wanted.word(OF.name) == Some(CLIENT);
    match entry.target {
        Target::Client | Target::Session if agents < 2 => Some((
            format!(
                "{name} affects the only agent, leaving none to contend with it"
            ),
            "set clients: { agents: 2 } or more, with as many instances".to_owned(),
        )),
        Target::Leader if name == ISOLATE_LEADER && agents.min(scenario.clients.instances) < 2 => Some((format!("{name} needs an agent on each side"), "set clients: { agents: 2 } or more, with as many instances".to_owned())),
Target::Client if entry.lasts.is_none() && times >= agents as usize => Some((
            format!("{name} would kill {times} of {}", quantity(agents, "agent")),
            "at least one must survive: add agents, or increase `every`".to_owned(),
        )),
        Target::Process | Target::Clock | Target::Leader | Target::Ensemble | Target::Session
            if !of_client && external.is_some() =>
        {
            Some((
                format!("{name} needs a managed server"),
                format!("set backends: {{ {}: managed }}, or omit it", external?.0.name()),
            ))
        }
        Target::Replicas | Target::Sentinels | Target::Slots if external.is_some() && with(Capability::Replication).is_some() => Some((format!("{name} needs a managed server"), "remove the fault, and trigger the failover yourself during the run".to_owned())), Target::Data | Target::Scripts if protected => Some((
            format!("{name} would destroy data on a server that is not marked disposable"),
            "set disposable: true next to its address if all its data may be lost".to_owned(),
        )),
        Target::Link if agents < 2 && wanted.word(AGENTS.name) == Some(ONE) => Some((
            format!(
                "{name} affects the links of the only agent, leaving none to contend with it"
            ),
            "set clients: { agents: 2 } or more, with as many instances, or set agents: all on the fault".to_owned(),
        )),
        Target::Clock if !clock_shim::is_supported() => Some((
            format!("{name} sets the clock of a single process, which works on Linux only"),
            "remove the fault on this system".to_owned(),
        )),
        Target::Replicas if with(Capability::Replication).is_some() && with(Capability::ReplicationProxy).is_none() => {
            let options = entry.options.iter().map(|option| option.name);
            let silent = options.into_iter().find(|option| wanted.word(option) == Some(SILENT))?;
            Some((
                format!("{name} cannot silently cut replication in a Cluster: links between its nodes cannot be proxied"),
                format!("set {silent}: {RESET} on the fault; the master then sees its replicas disconnect"),
            ))
        }
        target if no_sentinels && (target == Target::Sentinels || name == ISOLATE_LEADER) => Some((
            format!("{name} needs sentinels to promote a replica"),
            "set backends: { redis-replicated: { managed: { sentinels: 3 } } }".to_owned(),
        )),
        _ => None,
    }
}
