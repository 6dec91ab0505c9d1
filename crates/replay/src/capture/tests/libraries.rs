//! Compares captures of real clients with their own timers; see the README beside them.

use std::io::Read as _;
use std::path::Path;

use flate2::read::GzDecoder;
use history::arrivals::profile::Client;
use itertools::Itertools as _;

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

/// The profile of the captures of `server`, and the requests that began during them.
fn read(server: &str) -> (Profile, Vec<Timed>, f64) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/captures").join(server);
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

#[test]
fn counts_and_holds_are_those_of_the_clients_timers() {
    let mut misses = Vec::new();
    for server in SERVERS {
        let (found, timed, end) = read(server);
        for (key, client, nodes, lease_ms) in FAMILIES {
            let family = found.families.iter().find(|it| it.key == key).expect(key);
            let kind = (family.client, family.nodes, family.lease_ms, family.is_renewed);
            assert_eq!(kind, (client, nodes, Some(lease_ms), key == "dog:{id}"), "{server} {key}");

            let own = timed.iter().filter(|it| it.family == key).collect_vec();
            let ended = || own.iter().filter(|it| it.ended < end);
            let holds = ended().filter_map(|it| it.hold_ms).sorted_by(f64::total_cmp).collect_vec();
            let late = holds.iter().filter(|it| **it > lease_ms as f64 && !family.is_renewed);
            let hold = family.hold.unwrap();

            let requests = own.len() as f64;
            let [p50, p99] = [50, 99].map(|it| holds[(holds.len() * it).div_ceil(100) - 1]);
            let gave_up = ended().count() - holds.len();
            for (name, seen, truth, tolerance) in [
                ("requests", family.requests as f64, requests, 0.02 * requests),
                ("gave up", family.gave_up as f64, gave_up as f64, 0.02 * requests),
                ("outlasted", family.outlasted_lease as f64, late.count() as f64, 0.02 * requests),
                ("p50", hold.p50_ms, p50, 0.1 * p50),
                ("p99", hold.p99_ms, p99, 0.1 * p99),
            ] {
                println!("{server} {key} {name}: {seen} against {truth}");
                if (seen - truth).abs() > tolerance {
                    misses.push(format!("{server} {key} {name}: {seen} instead of {truth}"));
                }
            }
        }
    }
    assert_eq!(misses, [""; 0]);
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
