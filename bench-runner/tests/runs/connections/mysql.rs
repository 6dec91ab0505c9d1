//! An external MySQL: its permissions, passwords and TLS, and the diagnosis of an unusable one.

use std::io::Write;
use std::net::TcpListener;

use test_servers::{MySqlServer, RedisServer, free_port};

use super::{PASSWORD, bench, diagnosed, exits, works};
use crate::runs::transport::certificates;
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
    let bench = bench(LOCKS, &format!("mysql: '{url}'"), &[SALE, "measure: 2s"]);
    diagnosed(&bench, 3, "correct the user and the password");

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
    diagnosed(&at(&format!("{}?useSSL=true", server.url())), 2, "sslmode=verify-full");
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
    let (server, folder) = (MySqlServer::with_tls(files.path()), files.path().display());
    server.ask("CREATE USER secure REQUIRE X509; GRANT ALL ON shop.* TO secure");
    let url = format!("mysql://secure@localhost:{}/shop", server.port());
    let ca = format!("ca: {folder}/ca.crt");
    let own = format!("cert: {folder}/server.crt, key: {folder}/server.key");
    let with = |suffix: &str, tls: &[&str]| {
        let backend =
            format!("mysql: {{ address: '{url}{suffix}', tls: {{ {} }} }}", tls.join(", "));
        bench("mysql-row-lock", &backend, &[SALE, "measure: 2s"])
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
