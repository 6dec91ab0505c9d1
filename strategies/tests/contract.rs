//! The contract that every catalogue entry must satisfy, tested against real servers.

use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use strategies::catalog::STRATEGIES;
use strategies::lock::{Acquisition, Certainty, LeasePolicy, Release};
use strategies::mutants::MUTANTS;
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, Entry, Role};
use test_servers::time_limit;

use crate::support;
use crate::support::{World, block_on, generous_options, granted, is_denied, open, request, until};

/// Negative controls, which violate mutual exclusion under long holds or contention, or between
/// instances.
const FAIL_BY_DESIGN: [&str; 3] = ["redlock-sketch", "redlock-plain-del", "local-mutex"];

fn sound() -> impl Iterator<Item = &'static Entry> {
    STRATEGIES.iter().copied().filter(|entry| !FAIL_BY_DESIGN.contains(&entry.name))
}

fn locks() -> impl Iterator<Item = &'static Entry> {
    sound().filter(|entry| entry.claims.mutual_exclusion)
}

#[test]
fn every_entry_is_named_like_its_file_and_has_a_page() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/catalog");
    let files: BTreeSet<String> = std::fs::read_dir(folder)
        .unwrap()
        .map(|file| file.unwrap().file_name().into_string().unwrap())
        .filter(|name| name != "mod.rs" && name != "roster.rs")
        .map(|name| name.strip_suffix(".rs").unwrap().replace('_', "-"))
        .collect();
    let names: BTreeSet<String> =
        strategies::catalog::all().map(|entry| entry.name.to_owned()).collect();
    assert_eq!(names, files);
    assert_eq!(names.len(), strategies::catalog::all().count(), "a name is used twice");
    for entry in STRATEGIES {
        assert!(!entry.summary.is_empty() && !entry.summary.contains('\n'), "{}", entry.name);
        for part in ["**On the wire.**", "**Limitations.**"] {
            assert!(entry.page.contains(part), "{}: no {part}", entry.name);
        }
        let controls = matches!(entry.role, Role::Control { .. });
        assert_eq!(controls, entry.name.starts_with("control-"), "{}", entry.name);
    }
}

#[test]
fn options_match_the_schema_and_round_trip() {
    for entry in STRATEGIES {
        let options = (entry.build)(&Value::Null).unwrap().options();
        assert!(options.is_object(), "{}: {options}", entry.name);
        assert_eq!((entry.build)(&options).unwrap().options(), options, "{}", entry.name);
        let schema = (entry.schema)();
        let known = schema.get("properties").and_then(Value::as_object);
        let known: BTreeSet<_> = known.into_iter().flatten().map(|(name, _)| name).collect();

        // SQL locks omit the default of `connections`, so that the plans of 0.5.0 still match.
        let mut stated = options.clone();
        if known.iter().any(|name| *name == "connections") {
            stated["connections"] = json!({ "pool": 2 });
        }
        let stated = (entry.build)(&stated).unwrap().options();
        let filled: BTreeSet<_> = stated.as_object().unwrap().keys().collect();
        assert_eq!(known, filled, "{}: the schema and the options differ", entry.name);
        assert_eq!(schema.get("additionalProperties"), Some(&Value::Bool(false)), "{}", entry.name);
    }
}

/// Whether `name` is `object` or one of its descendants.
fn is_within(object: &str, name: &str) -> bool {
    name.strip_prefix(object).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Waits until only the objects that these locks keep by design remain, then deletes them for the
/// next strategy.
async fn assert_no_leaks(world: &World, entry: &Entry, names: &[&str]) {
    let strategy = (entry.build)(&Value::Null).unwrap();
    let kept: Vec<_> = names.iter().flat_map(|name| strategy.keeps(name)).collect();
    until(&format!("{} leaves nothing", entry.name), || {
        world.names(entry).iter().all(|name| kept.contains(name))
    })
    .await;
    world.clear(entry);
}

#[test]
fn bad_options_are_refused_with_their_path() {
    for entry in STRATEGIES {
        let refused = |block: Value| (entry.build)(&block).err().unwrap();
        let unknown = refused(json!({ "colour": "red" }));
        assert!(unknown.message.contains("unknown field `colour`"), "{}: {unknown}", entry.name);
        refused(json!("fast"));
        let options = (entry.build)(&Value::Null).unwrap().options();
        if options.get("retry").is_some() {
            assert_eq!(refused(json!({ "retry": { "fixed": "0ms" } })).path, "retry.fixed");
            assert_eq!(refused(json!({ "retry": { "fixed": 5 } })).path, "retry.fixed");
        }
        if options.get("connections").is_some() {
            let none = refused(json!({ "connections": { "shared": 0 } }));
            assert_eq!(none.path, "connections.shared", "{none}");
            assert_eq!(refused(json!({ "response-timeout": "0s" })).path, "response-timeout");
        }
    }
}

#[test]
fn missing_endpoint_fails_without_effect() {
    for entry in STRATEGIES.iter().filter(|entry| !entry.needs.is_empty()) {
        let nowhere = Endpoints::default();
        let opened = block_on(open(entry, &Value::Null, nowhere, "i", Rc::new(Silent)));
        let error = opened.err().expect("there is nothing to open");
        assert_eq!(error.certainty(), Certainty::NotApplied, "{}: {error}", entry.name);
    }
}

#[tokio::test(flavor = "local")]
async fn acquire_and_release_leave_nothing_behind() {
    let world = World::new();
    for entry in sound() {
        let mut client = world.client(entry).await;
        let lease = granted(client.acquire(&request("free", 0, 60_000)).await);
        assert_eq!(&*lease.key, "free");
        assert!(lease.valid_until > lease.request_sent && !lease.lost(), "{}", entry.name);
        assert_eq!(lease.token.is_some(), entry.claims.tokens, "{}", entry.name);
        let objects = (entry.build)(&Value::Null).unwrap().objects("free");
        let there = world.names(entry);
        // In a hierarchical store, nodes are descendants of the declared object.
        let one_of = |name: &String| objects.iter().any(|object| is_within(object, name));
        assert!(there.iter().all(one_of), "{}: {there:?}", entry.name);
        let first = |object: &String| there.iter().any(|name| is_within(object, name));
        assert!(objects.first().is_none_or(first), "{}: {there:?}", entry.name);
        let released = client.release(lease).await.unwrap();
        let expected =
            if entry.claims.mutual_exclusion { Release::Removed } else { Release::Unverified };
        assert_eq!(released, expected, "{}", entry.name);
        assert_no_leaks(&world, entry, &["free"]).await;
    }
}

#[tokio::test(flavor = "local")]
async fn held_lock_is_denied_and_other_keys_are_free() {
    let world = World::new();
    for entry in sound() {
        let mut holder = world.client(entry).await;
        let mut other = world.client(entry).await;
        let lease = granted(holder.acquire(&request("taken", 0, 60_000)).await);
        let answer = other.acquire(&request("taken", 0, 60_000)).await;
        assert_eq!(is_denied(&answer), entry.claims.mutual_exclusion, "{}", entry.name);
        let elsewhere = granted(other.acquire(&request("elsewhere", 0, 60_000)).await);
        other.release(elsewhere).await.unwrap();
        holder.release(lease).await.unwrap();
        assert_no_leaks(&world, entry, &["taken", "elsewhere"]).await;
    }
}

#[tokio::test(flavor = "local")]
async fn waiter_acquires_after_release() {
    let world = World::new();
    for entry in locks() {
        let mut holder = world.client(entry).await;
        let mut waiter = world.client(entry).await;
        let lease = granted(holder.acquire(&request("waited-for", 0, 60_000)).await);
        let asked = request("waited-for", 60_000, 60_000);
        let mut waiting = waiter.acquire(&asked);
        let early = tokio::time::timeout(Duration::from_millis(30), &mut waiting).await;
        assert!(early.is_err(), "{}: granted while taken", entry.name);
        holder.release(lease).await.unwrap();
        let lease = granted(waiting.await);
        assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed, "{}", entry.name);
        assert_no_leaks(&world, entry, &["waited-for"]).await;
    }
}

#[tokio::test(flavor = "local")]
async fn acquire_timeout_bounds_the_wait() {
    let world = World::new();
    for entry in locks() {
        let mut holder = world.client(entry).await;
        let mut waiter = world.client(entry).await;
        let lease = granted(holder.acquire(&request("patience", 0, 60_000)).await);
        let began = Instant::now();
        assert!(is_denied(&waiter.acquire(&request("patience", 600, 60_000)).await));
        let lasted = began.elapsed();
        // Lower bound: the timeout less the last retry delay. Upper bound: the timeout, a round
        // trip and slack for a busy machine.
        assert!(lasted >= Duration::from_millis(500), "{}: {lasted:?}", entry.name);
        assert!(lasted < time_limit(Duration::from_millis(1_800)), "{}: {lasted:?}", entry.name);
        holder.release(lease).await.unwrap();
        assert_no_leaks(&world, entry, &["patience"]).await;
    }
}

#[tokio::test(flavor = "local")]
async fn zero_timeout_makes_one_attempt() {
    let world = World::new();
    let commands = |entry| -> Vec<String> {
        let per_server = world.servers(entry).into_iter().map(|server| {
            let calls = server.calls();
            server.forget_calls();
            // Replicas report their offset once per second.
            let from_client = calls.split(' ').filter(|call| !call.starts_with("replconf"));
            from_client.collect::<Vec<_>>().join(" ")
        });
        per_server.collect()
    };

    for entry in locks() {
        let mut holder = world.client(entry).await;
        let mut other = world.client(entry).await;
        let lease = granted(holder.acquire(&request("once", 0, 60_000)).await);

        let mut sent = Vec::new();
        let mut shortest = Duration::MAX;
        for _ in 0..5 {
            // Reset the command counters.
            commands(entry);
            let began = Instant::now();
            assert!(is_denied(&other.acquire(&request("once", 0, 60_000)).await), "{}", entry.name);
            shortest = shortest.min(began.elapsed());
            sent.push(commands(entry));
        }

        // The first attempt may have to load a script.
        assert!(sent[1..].iter().all(|calls| *calls == sent[1]), "{}: {sent:?}", entry.name);

        // Redis counts commands, so a second attempt shows as a second SET or script call.
        // The fair lock calls one more script to leave the queue.
        let limit = if entry.name == "redisson-fair-lock" { 2 } else { 1 };
        let calls = sent[1].iter().flat_map(|calls| calls.split(' '));
        for (name, count) in calls.filter_map(|call| call.split_once('=')) {
            if ["set", "setnx", "eval", "evalsha"].contains(&name) {
                assert!(count.parse::<u32>().unwrap() <= limit, "{}: {sent:?}", entry.name);
            }
        }

        // Use the fastest attempt, because a busy machine may delay some.
        assert!(shortest < time_limit(Duration::from_secs(1)), "{}: it waited", entry.name);

        holder.release(lease).await.unwrap();
        assert_no_leaks(&world, entry, &["once"]).await;
    }
}

#[tokio::test(flavor = "local")]
async fn renewed_lease_support_matches_the_entry() {
    let world = World::new();
    for entry in STRATEGIES {
        let mut client = world.client(entry).await;
        let mut wanted = request("renewed", 0, 60_000);
        wanted.lease = LeasePolicy::Renewed(Duration::from_mins(1));
        match client.acquire(&wanted).await {
            Ok(Acquisition::Granted(lease)) => {
                assert!(entry.renews, "{}", entry.name);
                client.release(lease).await.unwrap();
            }
            Ok(Acquisition::Denied) => panic!("{}: denied a free lock", entry.name),
            Err(error) => {
                assert!(!entry.renews, "{}: {error}", entry.name);
                assert_eq!(error.certainty(), Certainty::NotApplied);
            }
        }
        assert_no_leaks(&world, entry, &["renewed"]).await;
    }
}

#[tokio::test(flavor = "local")]
async fn extending_a_held_control_lock_succeeds() {
    use strategies::clock::Moment;
    use strategies::lock::Extension;

    let world = World::new();
    for name in ["control-in-process", "control-flock", "control-witness"] {
        let entry = support::entry(name);
        let mut client = world.client(entry).await;
        let mut lease = granted(client.acquire(&request("endless", 0, 50)).await);
        assert_eq!(lease.valid_until, Moment::NEVER);
        let second = Duration::from_secs(1);
        assert_eq!(client.extend(&mut lease, second).await.unwrap(), Extension::Extended, "{name}");
        assert_eq!(lease.valid_until, Moment::NEVER, "{name}");
        client.release(lease).await.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn dropping_a_control_client_releases_its_locks() {
    let world = World::new();
    for name in ["control-in-process", "control-flock"] {
        let entry = support::entry(name);
        let mut gone = world.client(entry).await;
        drop(granted(gone.acquire(&request("went-away", 0, 60_000)).await));
        let mut next = world.client(entry).await;
        assert!(is_denied(&next.acquire(&request("went-away", 0, 60_000)).await), "{name}");
        drop(gone);
        let lease = granted(next.acquire(&request("went-away", 0, 60_000)).await);
        next.release(lease).await.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn control_flock_excludes_other_processes() {
    let world = World::new();
    let mut client = world.client(support::entry("control-flock")).await;
    let lease = granted(client.acquire(&request("b/../x:{1}", 0, 60_000)).await);
    let file = std::fs::read_dir(world.folder.path()).unwrap().next().unwrap().unwrap().path();
    let other_process = || {
        std::process::Command::new("flock")
            .arg("--nonblock")
            .arg(&file)
            .arg("true")
            .status()
            .expect("flock not found: apt-get install util-linux")
    };
    assert_eq!(other_process().code(), Some(1));
    client.release(lease).await.unwrap();
    assert!(other_process().success());
}

/// Three threads with one instance each, four workers per instance, all on one key. Returns the overlaps seen.
fn overlaps(entry: &'static Entry, endpoints: &Endpoints) -> u32 {
    let inside = Arc::new(AtomicU32::new(0));
    let overlaps = Arc::new(AtomicU32::new(0));
    std::thread::scope(|scope| {
        for instance in 0..3_u32 {
            let inside = Arc::clone(&inside);
            let overlaps = Arc::clone(&overlaps);
            scope.spawn(move || {
                let work = contend(entry, endpoints, instance, &inside, &overlaps);
                block_on(tokio::task::LocalSet::new().run_until(work));
            });
        }
    });
    overlaps.load(Ordering::SeqCst)
}

async fn contend(
    entry: &'static Entry,
    endpoints: &Endpoints,
    number: u32,
    inside: &Arc<AtomicU32>,
    overlaps: &Arc<AtomicU32>,
) {
    let identity = format!("crowd{number}");
    let probe = Rc::new(Silent);
    let opened = open(entry, &generous_options(entry), endpoints.clone(), &identity, probe).await;
    let instance = opened.unwrap();

    let mut tasks = tokio::task::JoinSet::new();
    for worker in 0..4 {
        let mut client = instance.client(number * 4 + worker).await.unwrap();
        let inside = Arc::clone(inside);
        let overlaps = Arc::clone(overlaps);
        tasks.spawn_local(async move {
            for _ in 0..15 {
                let lease = granted(client.acquire(&request("crowd", 60_000, 60_000)).await);
                if inside.fetch_add(1, Ordering::SeqCst) != 0 {
                    overlaps.fetch_add(1, Ordering::SeqCst);
                }
                tokio::time::sleep(Duration::from_micros(100)).await;
                inside.fetch_sub(1, Ordering::SeqCst);
                client.release(lease).await.unwrap();
            }
        });
    }

    while let Some(ended) = tasks.join_next().await {
        ended.unwrap();
    }
    instance.close().await.unwrap();
}

#[test]
fn holders_overlap_only_without_a_lock() {
    let world = World::new();
    for entry in sound() {
        let seen = overlaps(entry, &world.endpoints(entry));
        assert_eq!(seen == 0, entry.claims.mutual_exclusion, "{}: {seen}", entry.name);
        block_on(assert_no_leaks(&world, entry, &["crowd"]));
    }
}

#[test]
fn mutants_are_separate_and_name_their_violation() {
    let mut names = BTreeSet::new();
    for mutant in MUTANTS {
        let name = mutant.entry.name;
        assert!(name.starts_with("mutant-") || name.starts_with("sketch-"), "{name}");
        assert!(names.insert(name), "{name} is used twice");
        assert!(strategies::catalog::find(name).is_none(), "{name} can be chosen by accident");
        assert!(strategies::catalog::roster::find(name).is_some(), "{name}");
        assert!(!mutant.shows.is_empty() && (mutant.entry.build)(&Value::Null).is_ok(), "{name}");
    }
}

#[tokio::test(flavor = "local")]
async fn an_acquire_that_times_out_as_the_lock_is_released_holds_nothing() {
    let world = World::new();
    for entry in locks() {
        let mut holder = world.client(entry).await;
        let mut waiter = world.client(entry).await;
        // The release sweeps across the deadline. A timeout inside the server has the narrowest window.
        let in_server = ["postgres-advisory-lock", "mysql-get-lock"].contains(&entry.name);
        let rounds = if in_server { 600 } else { 20 };
        for round in 0..rounds {
            let answer = holder.acquire(&request("race", 10_000, 60_000)).await;
            assert!(!is_denied(&answer), "{}: still held in round {round}", entry.name);
            let release = async {
                let due = Instant::now() + Duration::from_micros(2_500 + round * 1_500 / rounds);
                while Instant::now() < due {
                    tokio::task::yield_now().await;
                }
                holder.release(granted(answer)).await.unwrap();
            };
            let wanted = request("race", 3, 60_000);
            let (raced, ()) = tokio::join!(waiter.acquire(&wanted), release);
            if let Acquisition::Granted(lease) = raced.unwrap() {
                waiter.release(lease).await.unwrap();
            }
        }
        assert_no_leaks(&world, entry, &["race"]).await;
    }
}
