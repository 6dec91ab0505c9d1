//! Compares captures of real clients with their own timers; see the README beside them.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use history::arrivals::profile::{Client, Doubt};
use itertools::Itertools as _;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use super::*;

const SERVERS: [&str; 4] = ["redis-6.2", "redis-7.0", "redis-8.8", "valkey-9.1"];

/// Each family with its client, its nodes and its lease.
const FAMILIES: [(&str, Client, usize, i64); 11] = [
    ("lock:item:{id}", Client::Redisson, 1, 10_000),
    ("once:{id}", Client::Redisson, 1, 3_000),
    ("dog:{id}", Client::Redisson, 1, 900),
    ("short:{id}", Client::Redisson, 1, 150),
    ("fair:{id}", Client::RedissonFair, 1, 10_000),
    ("spin:{id}", Client::Spring, 1, 5_000),
    ("notice:{id}", Client::Spring, 1, 5_000),
    ("py_lock_{id}", Client::SetNx, 1, 5_000),
    ("py:late:{id}", Client::SetNx, 1, 150),
    ("go:{id}", Client::SetNx, 1, 8_000),
    ("quorum:{id}", Client::SetNx, 3, 8_000),
];

/// A request as its client timed it.
struct Timed {
    family: String,
    asked: f64,
    ended: f64,
    hold_ms: Option<f64>,
}

fn unpacked(path: &Path) -> String {
    let mut text = String::new();
    GzDecoder::new(std::fs::File::open(path).unwrap()).read_to_string(&mut text).unwrap();
    text
}

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/captures").join(name)
}

/// The profile of the captures in the folder `name`, the requests that began during them, and their end.
fn read(name: &str) -> (Profile, Vec<Timed>, f64) {
    let folder = folder(name);
    let found = profile(&Files::One(folder.join("node*").display().to_string())).unwrap();
    let start: f64 = unpacked(&folder.join("node1.txt.gz"))[3..20].parse().unwrap();
    let end = start + found.seconds;

    let timed = |line: &str| {
        let (family, _, asked, wait_ms, hold_ms) = line.split(',').collect_tuple().unwrap();
        let [asked, wait_ms] = [asked, wait_ms].map(|it| it.parse::<f64>().unwrap());
        let hold_ms = hold_ms.parse().ok();
        let ended = asked + (wait_ms + hold_ms.unwrap_or(0.0)) / 1e3;
        Timed { family: family.to_owned(), asked, ended, hold_ms }
    };
    let all = unpacked(&folder.join("timers.csv.gz")).lines().map(timed).collect_vec();
    (found, all.into_iter().filter(|it| (start..end).contains(&it.asked)).collect(), end)
}

/// The figures of `family` that differ from its `timed` requests by over 2% of those, or 10% of a hold.
fn misses(family: &LockFamily, timed: &[&Timed], end: f64) -> Vec<String> {
    let ended = || timed.iter().filter(|it| it.ended < end);
    let holds = ended().filter_map(|it| it.hold_ms).sorted_by(f64::total_cmp).collect_vec();
    let late = holds.iter().filter(|it| family.fixed_lease_ms().is_some_and(|ms| **it > ms as f64));
    let [seen_p50, seen_p99] = family.hold.map_or([0.0; 2], |it| [it.p50_ms, it.p99_ms]);

    let requests = timed.len() as f64;
    let [p50, p99] = [50, 99].map(|it| holds[(holds.len() * it).div_ceil(100) - 1]);
    let gave_up = ended().count() - holds.len();
    let figures = [
        ("requests", family.requests as f64, requests, 0.02 * requests),
        ("gave up", family.gave_up as f64, gave_up as f64, 0.02 * requests),
        ("outlasted", family.outlasted_lease as f64, late.count() as f64, 0.02 * requests),
        ("p50", seen_p50, p50, 0.1 * p50),
        ("p99", seen_p99, p99, 0.1 * p99),
    ];
    println!("{} {:?}: {figures:.1?}", family.key, family.doubt);
    let wrong = figures.iter().filter(|(_, seen, truth, limit)| (seen - truth).abs() > *limit);
    wrong.map(|(name, seen, truth, _)| format!("{name}: {seen} instead of {truth}")).collect()
}

#[test]
fn counts_and_holds_are_those_of_the_clients_timers() {
    for server in SERVERS {
        let (found, timed, end) = read(server);
        for (key, client, nodes, lease_ms) in FAMILIES {
            let family = found.families.iter().find(|it| it.key == key).expect(key);
            let kind = (family.client, family.nodes, family.lease_ms, family.is_renewed);
            assert_eq!(kind, (client, nodes, Some(lease_ms), key == "dog:{id}"), "{server} {key}");
            let queues = (client == Client::Spring).then_some(Doubt::LocalQueue);
            assert_eq!(family.doubt, queues, "{server} {key}");

            let own = timed.iter().filter(|it| it.family == key).collect_vec();
            assert_eq!(misses(family, &own, end), [""; 0], "{server} {key}");
        }
    }
}

#[test]
fn further_libraries_are_read_rightly_or_with_a_doubt() {
    let entries = std::fs::read_dir(folder("libraries")).unwrap();
    let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let score = |name: String| {
        let (found, timed, end) = read(&format!("libraries/{name}"));
        let first = found.families.first().filter(|it| it.hold.is_some() || it.doubt.is_some());
        let result = match first {
            None => "no known kind".to_owned(),
            Some(LockFamily { doubt: Some(doubt), .. }) => format!("{doubt:?}"),
            Some(family) => misses(family, &timed.iter().collect_vec(), end).join(", "),
        };
        (!result.is_empty()).then(|| format!("{name}: {result}"))
    };
    let expected = [
        "go-zero: Retries",
        "malkusch-lock: Retries",
        "portalocker: no known kind",
        "pottery: Retries",
        // The server's hold includes a second script of the acquire, which the client's timer does not.
        "symfony-lock: p50: 36.389 instead of 32.24",
    ];
    assert_eq!(names.sorted().filter_map(score).collect_vec(), expected);
}

#[test]
fn a_request_ends_with_its_timeout_and_not_before() {
    for (name, truths) in [
        ("redisson", &[(999_u64, 57_u64), (325, 8)][..]),
        ("spring", &[(828, 0)]),
        ("timestamps", &[(767, 33)]),
    ] {
        let found = try_profile(unpacked(&folder("timeouts").join(format!("{name}.txt.gz"))));
        let found =
            found.unwrap().families.iter().map(|it| (it.requests, it.gave_up)).collect_vec();
        for (seen, (requests, gave_up)) in found.iter().zip_eq(truths) {
            assert!(
                seen.0.abs_diff(*requests).max(seen.1.abs_diff(*gave_up)) <= 3,
                "{name} {seen:?}"
            );
        }
    }
}

#[test]
fn unrelated_commands_change_no_figure() {
    let unrelated: [&[&str]; 8] = [
        &["9 EVALSHA_RO cc 1 seen:1 A", "lua zscore seen:1 A"],
        &["9 FCALL_RO top 0", "lua zrange ranks 0 9"],
        &["9 EVAL x 1 stock:1 A", "lua get stock:1", "lua decrby stock:1 1"],
        &["9 EVALSHA ee 1 page:1 A", "lua get page:1", "lua del page:1"],
        &["9 EVALSHA missing 1 x"],
        &["9 MULTI", "9 HSET cart:1 A 1", "9 EXPIRE cart:1 5", "9 EXEC", "9 DEL cart:1"],
        &["9 PUBLISH lock:item:1 A", "9 SUBSCRIBE go:1"],
        &["9 SETEX session:1 5 A", "9 GET session:1", "9 UNLINK session:1"],
    ];
    let original = unpacked(&folder("redis-7.0").join("node1.txt.gz"));
    let expected = try_profile(&original).unwrap().families;

    for seed in 0..4 {
        let mut random = SplitMix64::seed_from_u64(seed);
        let mut mixed = String::new();
        for line in original.split_inclusive('\n') {
            // Nothing comes between a script and its commands.
            if line.contains(" [0 127") && random.random_bool(0.1) {
                let commands = unrelated.choose(&mut random).unwrap();
                let added = capture(&commands.iter().map(|it| format!("0 {it}")).collect_vec());
                let added = added.split_inclusive('\n').skip(1);
                mixed.extend(added.flat_map(|it| [&line[..17], &it[17..]]));
            }
            mixed.push_str(line);
        }
        assert_eq!(try_profile(mixed).unwrap().families, expected, "seed {seed}");
    }
}

#[test]
fn of_other_traffic_only_the_first_word_of_a_marker_is_kept() {
    for server in SERVERS {
        let (found, ..) = read(server);
        let marker = found.families.last().unwrap();
        assert_eq!((marker.key.as_str(), marker.hold), ("dedupe:*", None));
        assert_eq!(found.families.len(), FAMILIES.len() + 1, "{server}");

        let json = serde_json::to_string(&found).unwrap();
        assert!(!json.contains("private") && !json.contains("secret"), "{json}");
    }
}
