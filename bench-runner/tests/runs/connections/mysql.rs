//! An external MySQL: its permissions, passwords and TLS, and the diagnosis of an unusable one.

use std::io::Write;
use std::net::TcpListener;

use test_servers::{MySqlServer, RedisServer, free_port};

use super::{PASSWORD, bench, diagnosed, exits, works};
use crate::runs::redis::transport::certificates;
use crate::support::Bench;

const LOCKS: &str = "mysql-get-lock, mysql-row-lock, mysql-lease-table";
const SALE: &str = "workloads: [seckill: { store: mysql, stock: 5 }]";

fn at(url: &str) -> Bench {
    bench("mysql-row-lock", &format!("mysql: '{url}'"), &[])
}

#[test]
fn the_printed_permissions_suffice_and_only_own_tables_are_dropped() {
    let server = MySqlServer::start(&[]);
    server.ask("CREATE DATABASE my_shop; CREATE TABLE my_shop.lockbench_precious (id INT)");
    let url = format!("mysql://lockbench:${{PW}}@127.0.0.1:{}/my_shop", server.port());
    let bench = bench(LOCKS, &format!("mysql: '{url}'"), &[SALE, "operations: 100"]);
    // For an unknown user, MySQL 8 and later offer one of their login methods at random.
    diagnosed(&bench, 3, "access denied");

    let mut plan = crate::support::lockbench();
    let rules = bench
        .spawn(plan.env("PW", PASSWORD).args(["plan", "scenario.yaml", "--acl"]))
        .ends()
        .stdout;
    let rules: Vec<_> = rules.lines().filter(|it| it.ends_with(';')).collect();
    let rules = format!("SET NAMES utf8mb4; {}", rules.join(" ").replace("PASSWORD", PASSWORD));
    server.ask(&rules.replace(", DROP", ""));
    diagnosed(&bench, 3, "plan --acl");
    server.ask(&rules.replace("CREATE USER", "ALTER USER"));
    let run = works(&bench);
    assert!(run["environment"]["servers"]["mysql-1"]["version"].is_string());
    assert_eq!(server.ask("SHOW TABLES FROM my_shop"), ["lockbench_precious"]);
}

#[test]
fn the_grant_for_partial_revokes_is_printed_and_works() {
    let server = MySqlServer::start(&["loose_partial_revokes=ON"]);
    let bench = at(&format!("mysql://lockbench:PASSWORD@127.0.0.1:{}/my_shop", server.port()));
    let printed = bench.command(&["plan", "scenario.yaml", "--acl"]).ends();
    server.ask(&printed.stdout);
    if server.try_ask("SELECT @@partial_revokes").is_err() {
        server.ask("REVOKE ALL PRIVILEGES, GRANT OPTION FROM lockbench");
    }
    diagnosed(&bench, 3, "partial_revokes=ON");
    server.ask(printed.stderr.lines().find_map(|line| line.split_once("instead: ")).unwrap().1);
    works(&bench);
}

#[test]
fn a_row_lock_can_be_tried_once_on_every_version() {
    let server = MySqlServer::start(&[]);
    let backend = format!("backends: {{ mysql: '{}' }}", server.url());
    let lines = [
        "strategies: [mysql-row-lock]",
        "workloads: [lock-only: { keys: 1, hold: 50ms }]",
        "lock: { acquire-timeout: 0ms }",
        &backend,
    ];
    let run = works(&Bench::new(&crate::support::single::scenario(&lines)));
    assert!(run["cells"][0]["outcomes"]["denied"].as_u64() > Some(0), "{}", run["cells"][0]);
    let is_old = server.ask("SELECT VERSION()")[0].starts_with("5.");
    assert_eq!(run["warnings"].to_string().contains("no NOWAIT"), is_old);
}

#[test]
fn an_unusable_server_is_diagnosed() {
    let url = |port: u16| format!("mysql://root@127.0.0.1:{port}/shop");
    diagnosed(&at(&url(free_port())), 3, "start the server");
    diagnosed(&at(&url(RedisServer::start(&[]).port())), 3, "check that MySQL is listening");
    let foreign = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = foreign.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for mut client in foreign.incoming().flatten() {
            let _ = client.write_all(b"SSH-2.0-OpenSSH_9.2\r\n");
        }
    });
    diagnosed(&at(&url(port)), 3, "the MySQL protocol");

    let server = MySqlServer::start(&[]);
    diagnosed(&at(&server.url().replace("shop", "other")), 3, "an existing database");
    diagnosed(&at(&server.url().replace("/shop", "")), 2, "has no database");
    server.ask("SET GLOBAL max_connections = 10");
    let both = [SALE, "clients: { instances: 2, workers: 3 }"];
    let full = bench("mysql-get-lock", &format!("mysql: '{}'", server.url()), &both);
    diagnosed(&full, 3, "needs 13 connections, but max_connections allows 10");
    server.ask("SET GLOBAL read_only = 1");
    diagnosed(&at(&server.url()), 3, "address of the primary");
}

#[test]
fn tls_is_verified_and_a_client_certificate_is_sent() {
    let files = certificates();
    let server = MySqlServer::with_tls(files.path());
    let folder = files.path().display();
    server.ask("CREATE USER secure REQUIRE X509; GRANT ALL ON shop.* TO secure");
    let url = format!("mysql://secure@localhost:{}/shop", server.port());
    let ca = format!("ca: {folder}/ca.crt");
    let own = format!("cert: {folder}/server.crt, key: {folder}/server.key");
    let with = |suffix: &str, tls: &[&str]| {
        let backend =
            format!("mysql: {{ address: '{url}{suffix}', tls: {{ {} }} }}", tls.join(", "));
        bench("mysql-row-lock", &backend, &[SALE, "operations: 100"])
    };
    let name = "server-name: locks.test";
    let run = works(&with("", &[&ca, &own, name]));
    assert_eq!(run["environment"]["transport"]["protocol"], "tls to mysql, tcp to the others");
    diagnosed(&with("", &[&own, name]), 3, "certificate is not trusted");
    diagnosed(&with("", &[&ca, &own]), 3, "server-name");
    diagnosed(&with("", &[&ca, name]), 3, "client certificate");
    diagnosed(&at(&url), 3, "sslmode");
    exits(&with("#insecure", &[&own]), 0, "doctor scenario.yaml");
}
