//! What the locks in MySQL, the row locks and the local mutex do beyond the common contract.

use std::rc::Rc;
use std::time::Duration;

use serde_json::Value;
use strategies::lock::{Acquisition, Certainty, Extension, LockError, Release};
use strategies::probe::Silent;
use strategies::sql::connection::Cause;
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlSession};
use strategies::strategy::ServerAddress;
use test_servers::MySqlServer;

use crate::support::{World, entry, granted, is_denied, request};

const ROW_LOCKS: [&str; 2] = ["mysql-row-lock", "postgres-row-lock"];

#[tokio::test(flavor = "local")]
async fn local_mutex_excludes_only_the_workers_of_one_instance() {
    let world = World::new();
    let entry = entry("local-mutex");
    let instance = world.instance(entry, &Value::Null, Rc::new(Silent)).await;
    let mut holder = instance.client(0).await.unwrap();
    let mut peer = instance.client(1).await.unwrap();
    let _lease = granted(holder.acquire(&request("local", 0, 60_000)).await);
    assert!(is_denied(&peer.acquire(&request("local", 0, 60_000)).await));
    let _other = granted(world.client(entry).await.acquire(&request("local", 0, 60_000)).await);
}

#[tokio::test(flavor = "local")]
async fn a_failed_second_acquire_keeps_the_first_lock() {
    let world = World::new();
    for entry in [ROW_LOCKS[0], ROW_LOCKS[1], "mysql-get-lock"].map(entry) {
        let mut one = world.client(entry).await;
        let mut other = world.client(entry).await;
        let first = granted(one.acquire(&request("pair:a", 0, 60_000)).await);
        let second = granted(other.acquire(&request("pair:b", 0, 60_000)).await);
        for timeout in [0, 30] {
            assert!(
                is_denied(&one.acquire(&request("pair:b", timeout, 60_000)).await),
                "{}",
                entry.name
            );
            assert!(
                is_denied(&other.acquire(&request("pair:a", 0, 60_000)).await),
                "{}",
                entry.name
            );
        }
        assert_eq!(one.release(first).await.unwrap(), Release::Removed, "{}", entry.name);
        assert_eq!(other.release(second).await.unwrap(), Release::Removed, "{}", entry.name);
    }
}

#[tokio::test(flavor = "local")]
async fn the_server_ends_a_deadlock_by_rejecting_one_acquire() {
    let world = World::new();
    for name in [ROW_LOCKS[0], ROW_LOCKS[1], "mysql-get-lock", "postgres-advisory-lock"] {
        let mut clients = Vec::new();
        for key in ["cycle:a", "cycle:b"] {
            let mut client = world.client(entry(name)).await;
            let lease = granted(client.acquire(&request(key, 0, 60_000)).await);
            clients.push((client, lease));
        }
        let crossing = clients.into_iter().zip(["cycle:b", "cycle:a"]).map(
            async |((mut client, first), key)| {
                let second = client.acquire(&request(key, 40_000, 60_000)).await;
                let rejected = matches!(second, Err(LockError::Deadlock { .. }));
                if !rejected {
                    client.release(granted(second)).await.unwrap();
                }
                (rejected, client.release(first).await.unwrap())
            },
        );
        let mut ends = futures_util::future::join_all(crossing).await;
        ends.sort_by_key(|it| it.0);
        // InnoDB rolls back the whole transaction of its victim.
        let victim = if name == "mysql-row-lock" { Release::NotHeld } else { Release::Removed };
        assert_eq!(ends, [(false, Release::Removed), (true, victim)], "{name}");
    }
}

#[tokio::test(flavor = "local")]
async fn a_row_lock_does_not_commit_writes_that_their_author_left() {
    let world = World::new();
    for entry in ROW_LOCKS.map(entry) {
        world.sql(entry, "CREATE TABLE orders (id INT)");
        let mut client = world.client(entry).await;
        let session = Rc::clone(client.transaction().unwrap());
        for (id, commits) in [(1, false), (2, true)] {
            let lease = granted(client.acquire(&request("order", 0, 60_000)).await);
            session.write(&format!("INSERT INTO orders VALUES ({id})")).await.unwrap();
            if commits {
                session.commit().await.unwrap();
            }
            assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        }
        assert_eq!(world.sql(entry, "SELECT id FROM orders"), ["2"], "{}", entry.name);
    }
}

#[tokio::test(flavor = "local")]
async fn a_statement_never_runs_outside_its_lost_transaction() {
    let world = World::new();
    let server = world.mysql();
    server.ask("CREATE TABLE orders (id INT)");
    let session = SqlSession::new(&ServerAddress::new(server.url()), RESPONSE_TIMEOUT).unwrap();
    session.begin().await.unwrap();
    let id = session.query("SELECT CONNECTION_ID()").await.unwrap();
    server.ask(&format!("KILL {}", id.first().unwrap()));
    for expected in [Certainty::Unknown, Certainty::NotApplied] {
        let failed = session.write("INSERT INTO orders VALUES (1)").await.unwrap_err();
        assert_eq!(failed.error.certainty(), expected, "{failed}");
    }
    session.roll_back().await;
    session.write("INSERT INTO orders VALUES (2)").await.unwrap();
    assert_eq!(server.ask("SELECT id FROM orders"), ["2"]);
}

#[tokio::test(flavor = "local")]
async fn a_request_reports_its_last_statement() {
    let world = World::new();
    let address = ServerAddress::new(world.mysql().url());
    let session = SqlSession::new(&address, RESPONSE_TIMEOUT).unwrap();
    let filled =
        session.query("CREATE TABLE seats (id INT); INSERT INTO seats VALUES (1), (2)").await;
    assert_eq!(filled.unwrap().matched, 2);
    for first in ["DO 0", "SELECT 1", "DO 0; DO 0"] {
        let failed = session.query(&format!("{first}; SELECT 1 FROM absent; DO 0")).await;
        assert_eq!(failed.unwrap_err().cause, Cause::NoTable, "{first}");
        assert_eq!(session.query("SELECT 7").await.unwrap().first(), Some("7"));
    }
}

#[tokio::test(flavor = "local")]
async fn a_session_knows_whether_a_timeout_has_rolled_back_its_transaction() {
    for (setting, survives) in [("OFF", true), ("ON", false)] {
        let server = MySqlServer::start(&[&format!("innodb_rollback_on_timeout={setting}")]);
        server.ask("CREATE TABLE seats (id INT PRIMARY KEY); INSERT INTO seats VALUES (1), (2)");
        let address = ServerAddress::new(server.url());
        let [one, other] = [(); 2].map(|()| SqlSession::new(&address, RESPONSE_TIMEOUT).unwrap());
        let lock = |id| {
            format!(
                "SET innodb_lock_wait_timeout = 1; SELECT 1 FROM seats WHERE id = {id} FOR UPDATE"
            )
        };
        for (session, id) in [(&one, 1), (&other, 2)] {
            session.begin().await.unwrap();
            session.query(&lock(id)).await.unwrap();
        }
        one.query(&lock(2)).await.unwrap_err();
        assert_eq!(one.aborted_at().is_none(), survives, "{setting}");
        assert_eq!(other.query(&lock(1)).await.is_err(), survives, "{setting}");
    }
}

#[tokio::test(flavor = "local")]
async fn a_lease_outlives_its_connection_and_expires_by_the_servers_clock() {
    let world = World::new();
    let entry = entry("mysql-lease-table");
    let mut late = world.client(entry).await;
    let mut next = world.client(entry).await;
    let mut expired = granted(late.acquire(&request("lease", 0, 200)).await);
    let mut lease = granted(next.acquire(&request("lease", 40_000, 60_000)).await);
    assert!(strategies::clock::Moment::now() >= expired.valid_until);
    assert_eq!(late.extend(&mut expired, Duration::from_mins(1)).await.unwrap(), Extension::Gone);
    assert_eq!(next.extend(&mut lease, Duration::from_mins(2)).await.unwrap(), Extension::Extended);
    assert_eq!(late.release(expired).await.unwrap(), Release::NotHeld);
    drop((next, lease));
    assert!(matches!(late.acquire(&request("lease", 50, 200)).await, Ok(Acquisition::Denied)));
}
