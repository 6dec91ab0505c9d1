//! Tests on the saved trials in `results/tests/bottlenecks`. Those in `idle` and `saturated` have the
//! same planted bottlenecks, on such a host. `scripts/perf/causes` saves further ones with `--keep`.

use results::cause::diagnose;
use results::cause::kind::Cause;
use results::cause::saved::account;
use results::metrics::account::Account;
use results::metrics::account::disturbance::Disturbance;
use results::metrics::account::evidence::{CallTime, ServerLoad};
use results::metrics::account::request::RequestTime;
use results::metrics::bottleneck::Bottleneck;
use text::lang::Lang;

use super::explain;

/// Each planted bottleneck, its cause, and words of its explanation.
const PLANTS: [(&str, Cause, &str); 22] = [
    ("hot-key-redis", Cause::HotKey, "Each acquisition keeps the key for 2"),
    ("hot-key-zookeeper", Cause::HotKey, "keeps the key for"),
    ("hot-key-postgres", Cause::HotKey, "keeps the key for"),
    ("retry-delay-native", Cause::Sleeps, "because waiters sleep 30"),
    ("retry-delay-redis-py", Cause::Polling, "the library polls"),
    ("network-mysql-row", Cause::Network, "of round trips, at 20."),
    ("network-zookeeper", Cause::Network, "round trips, at"),
    ("network-external", Cause::Network, "in round trips, at 6"),
    ("lock-server-external", Cause::SlowServer, "to answer a ping"),
    ("lock-server-replica", Cause::Replicas, "wait for replicas (WAIT)"),
    ("client-pool", Cause::LibraryCalls, "although the server answers a ping in 10"),
    ("client-subscriptions", Cause::LibraryWaiters, "although a release takes only"),
    ("connections", Cause::Pool, "waits for a connection"),
    ("workers", Cause::Workers, "so 2 can serve 4"),
    ("server-cpu-managed", Cause::ServerCpu, "The server's CPU"),
    ("server-cpu-external", Cause::ServerCpu, "The server's CPU"),
    ("fsync-zookeeper", Cause::Fsync, "in log syncs"),
    ("resource-store", Cause::ResourceStore, "the protected data"),
    ("generator", Cause::GeneratorCpu, "A thread of the load generator"),
    ("host-cpu", Cause::HostCpu, "The host's CPUs"),
    ("application-threads", Cause::Application, "only about 4 requests at once"),
    ("application-hot-key", Cause::HotKey, "holds the lock for 3"),
];

fn cause_after(plant: &str, change: impl FnOnce(&mut Account)) -> Cause {
    let mut account = account("idle", plant);
    change(&mut account);
    diagnose(&account).cause
}

#[test]
fn a_busy_key_that_nobody_waits_for_is_no_limit() {
    let cause = cause_after("hot-key-redis", |account| {
        account.busiest_key.as_mut().unwrap().demand = None;
        account.evidence.open_load = true;
        for time in [&mut account.requests, &mut account.slowest, &mut account.evidence.running] {
            let RequestTime { count, work_us, .. } = *time;
            *time = RequestTime::default();
            (time.count, time.work_us) = (count, work_us);
            (time.worker_us, time.key_held_us) = (300_000.0, 0.000_2);
        }
    });
    assert_eq!(cause, Cause::Workers);
}

#[test]
fn every_planted_bottleneck_is_named_with_its_evidence() {
    for (plant, cause, words) in PLANTS {
        let account = account("idle", plant);
        assert_eq!(diagnose(&account).cause, cause, "{plant}: {account:#?}");

        let english = explain(&account, Lang::En);
        assert!(english.contains(words) && !english.contains("no data"), "{plant}: {english}");
        assert!(explain(&account, Lang::Zh).ends_with('。'), "{plant}");
    }
}

#[test]
fn further_trials_are_explained_by_evidence_of_the_right_size() {
    for (trial, cause) in [
        // The pings of these ensembles slow down a little, but their writes wait for distant peers.
        ("etcd-peers", Cause::SlowWrites),
        ("zookeeper-peers", Cause::SlowWrites),
        ("redisson-replica", Cause::Replicas),
        ("distant-row-without-lock", Cause::Network),
        ("cold-polling-library", Cause::Polling),
        ("polling-application", Cause::Polling),
        ("application-with-bursts", Cause::Application),
        ("application-with-few-workers", Cause::Workers),
        // Its key is held for half of the time, and most requests are late because they sleep.
        ("sleeps-at-a-busy-key", Cause::Sleeps),
        ("tried-once", Cause::HotKey),
        ("semaphore", Cause::HotKey),
        ("readers-and-writers", Cause::HotKey),
    ] {
        let account = account("further", trial);
        assert_eq!(diagnose(&account).cause, cause, "{trial}: {account:#?}");
    }
}

/// Most were measured on a saturated host.
#[test]
fn waits_that_no_holder_explains_are_followed_to_their_source() {
    use Disturbance::{Deadlock, Freeze, Leftover};

    for (trial, cause, words) in [
        (
            "frozen-server",
            Cause::Events(Freeze),
            "for 399ms, 4 times, 2.00s apart. Its slow log has DEBUG.",
        ),
        ("lost-releases", Cause::Events(Leftover), "rejected attempts for 791ms, 4 times"),
        ("unordered-transfers", Cause::Events(Deadlock), "while it waits for its second"),
        ("own-lock", Cause::OwnLock, "to acquire its own lock again"),
        ("starving-writers", Cause::Starvation, "75.0% of 16 writers timed out or were late"),
        ("pooler", Cause::HolderLimit, "holders on all keys stays at 2"),
        ("missing-index", Cause::RowLocks, "waiting for a row lock"),
        ("late-replies", Cause::LateReplies, "Single replies were late"),
        ("varying-work", Cause::Work, "the work alone takes longer than the 100ms"),
        ("long-work-with-timeouts", Cause::Work, "For 100% of the late requests"),
    ] {
        let account = account("waits", trial);
        assert_eq!(diagnose(&account).cause, cause, "{trial}: {account:#?}");

        let english = explain(&account, Lang::En);
        assert!(english.contains(words), "{trial}: {english}");
        assert!(explain(&account, Lang::Zh).ends_with('。'), "{trial}");
    }
}

#[test]
fn a_call_that_waits_for_a_pool_until_the_end_shows_no_leftover_lock() {
    let account = account("waits", "pool-on-many-keys");
    assert!(account.disturbances.is_empty() && account.requests.leftover_us <= 0.0, "{account:#?}");
}

#[test]
fn the_time_of_deadlocks_is_measured() {
    let share = account("waits", "unordered-transfers").evidence.deadlocked_share;
    assert!((0.907..0.909).contains(&share), "{share}");
}

#[test]
fn a_wait_for_a_further_lock_is_neither_work_nor_a_round_trip() {
    for trial in ["unordered-transfers", "own-lock"] {
        let time = account("waits", trial).requests;
        let under_lock_us = time.work_us + time.round_trips_us.unwrap();
        assert!(
            under_lock_us < 60e3 && time.second_lock_us + time.own_lock_us > 200e3,
            "{time:#?}"
        );
    }
}

#[test]
fn the_time_of_the_slowest_replies_is_not_given_for_all() {
    let mut account = account("idle", "application-threads");
    account.evidence.application.as_mut().unwrap().traced = false;
    account.slowest.worker_us = 0.0;
    account.requests.worker_us = 0.0;

    for (open_load, start) in [(true, "The slowest replies take"), (false, "The replies take")] {
        account.evidence.open_load = open_load;
        let english = explain(&account, Lang::En);
        assert!(english.starts_with(start), "{english}");
    }
}

#[test]
fn a_saturated_host_changes_no_cause() {
    for (plant, cause, _) in PLANTS {
        let account = account("saturated", plant);
        assert_eq!(diagnose(&account).cause, cause, "{plant}: {account:#?}");
    }
}

#[test]
fn without_pings_and_commands_a_cause_is_right_or_unknown() {
    for (plant, cause, _) in PLANTS {
        let found = cause_after(plant, |account| {
            let evidence = &mut account.evidence;
            evidence.commands = None;
            for server in [&mut evidence.lock_server, &mut evidence.resource_store] {
                *server = ServerLoad {
                    idle_ping_us: None,
                    loaded_ping_us: None,
                    median_ping_us: None,
                    ..*server
                };
            }
        });
        assert!(found == cause || found.bottleneck() == Bottleneck::Unknown, "{plant}: {found:?}");
    }
}

#[test]
fn late_starts_are_the_cause_only_if_they_are_most_of_the_delay() {
    let late_by = |micros: f64, demand| {
        cause_after("hot-key-redis", |account| {
            account.busiest_key.as_mut().unwrap().demand = Some(demand);
            account.slowest.worker_us += micros;
            account.slowest.late_start_us += micros;
        })
    };
    assert_eq!([late_by(15e3, 0.9), late_by(15e6, 0.9)], [Cause::HotKey, Cause::LateStarts]);
    assert_eq!(late_by(15e6, 1.1), Cause::HotKey, "no generator would help this key");
}

#[test]
fn workers_that_wait_for_one_key_are_not_too_few() {
    let account = account("idle", "hot-key-postgres");
    assert!(account.slowest.worker_us > account.slowest.service_us(), "{account:#?}");

    let diagnosis = diagnose(&account);
    assert!(diagnosis.cause == Cause::HotKey && diagnosis.queues_at_key);
}

#[test]
fn errors_are_blamed_on_a_library_only_if_they_name_its_pool() {
    let failing = |error: &str| {
        let mut account = account("idle", "retry-delay-redis-py");
        account.evidence.error_share = 0.3;
        account.evidence.commonest_error = Some(error.to_owned());
        assert!(explain(&account, Lang::En).contains(error));
        diagnose(&account).cause.bottleneck()
    };
    assert_eq!(failing("Too many connections"), Bottleneck::Client);
    assert_eq!(failing("OOM command not allowed"), Bottleneck::Unknown);
}

#[test]
fn a_millisecond_is_a_distance_to_redis_but_not_to_zookeeper() {
    let at_one_ms = |plant| {
        cause_after(plant, |account| {
            let ping_us = Some(1e3);
            let call = Some(CallTime::new(2e3, 2e3));
            let time = RequestTime {
                count: 100.0,
                key_free_us: 2e3,
                unopposed_us: 2e3,
                release_us: 2e3,
                ..RequestTime::default()
            };

            let evidence = &mut account.evidence;
            let server = &mut evidence.lock_server;
            server.idle_ping_us = ping_us;
            server.loaded_ping_us = ping_us;
            server.median_ping_us = ping_us;
            evidence.acquire = call;
            evidence.release = call;
            evidence.open_load = false;
            evidence.running = time;
            account.requests = time;
        })
    };
    assert_eq!(at_one_ms("network-external"), Cause::Network);
    assert_eq!(at_one_ms("network-zookeeper"), Cause::Workers);
}

#[test]
fn a_ceiling_or_the_work_itself_is_not_blamed_on_the_server() {
    let throttled = cause_after("lock-server-external", |it| it.evidence.ceiling_delayed = true);
    let too_long = cause_after("lock-server-external", |it| it.evidence.slo_us = Some(5e3));
    assert_eq!([throttled, too_long], [Cause::Ceiling, Cause::Work]);
}

#[test]
fn no_host_is_blamed_for_requests_that_try_a_held_key_once() {
    let cause = cause_after("hot-key-redis", |account| {
        let brief = RequestTime {
            count: 99.0,
            key_held_us: 300.0,
            other_us: 900.0,
            ..RequestTime::default()
        };
        account.slowest = brief;
        account.busiest_key.as_mut().unwrap().demand = Some(0.7);
        account.evidence.timeout_share = 0.42;
        account.evidence.host_cpu = Some(1.0);
    });
    assert_eq!(cause, Cause::HotKey);
}

#[test]
fn a_window_without_a_finished_request_has_no_time_to_explain() {
    let mut account = account("idle", "hot-key-redis");
    account.requests = RequestTime::default();
    account.slowest = RequestTime::default();
    account.busiest_key = None;
    assert_eq!(
        explain(&account, Lang::En),
        "No request finished in the window, so the cause is unknown."
    );
}
