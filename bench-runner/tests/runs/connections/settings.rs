//! Every entry of the table of SQL settings, with its hostile value on a real server.

use serde_json::Value;
use strategies::net::sql::settings::{Setting, Treatment};
use strategies::sql::dialect::Dialect;
use test_servers::{Daemon, MySqlServer, PostgresServer, eventually};

use super::{exits, works};
use crate::support::Bench;
use crate::support::lists::non_empty;
use crate::support::single::scenario;

const MYSQL_LOCKS: &str = "mysql-get-lock, mysql-row-lock";
const POOLED_LOCKS: &str = "postgres-advisory-lock: { level: transaction }, postgres-row-lock";

/// Whether a run must give the same verdicts as on a default server, without an error.
fn is_neutralised(setting: &Setting) -> bool {
    use Treatment::{AbortsOnTimeout, Harmless, LimitsWaits, Overridden, Recorded};
    matches!(setting.treatment, Harmless | Recorded | Overridden | LimitsWaits(_) | AbortsOnTimeout)
}

/// A scenario for `locks` on the external server at `url`.
fn bench(url: &str, locks: &str, lines: &[&str]) -> Bench {
    let backend = url.split(':').next().unwrap();
    let own = [format!("strategies: [{locks}]"), format!("backends: {{ {backend}: '{url}' }}")];
    Bench::new(&scenario(&[&[&*own[0], &*own[1]], lines].concat()))
}

/// A flash sale in that server, with its controls.
fn sale(url: &str, locks: &str) -> Bench {
    let store = url.split(':').next().unwrap();
    let workload = format!("workloads: [seckill: {{ store: {store}, stock: 5 }}]");
    let lock = "lock: { lease: 30s, acquire-timeout: 10s }";
    bench(url, locks, &[&workload, lock, "operations: 100", "controls: true"])
}

/// Asserts that waits of two seconds succeed, and that the server's shorter limits are named.
fn waits_outlast_the_limits(url: &str, locks: &str, applied: &[&Setting]) -> Value {
    let lines = [
        "workloads: [lock-only: { keys: 1, hold: 400ms }]",
        "clients: { instances: 2, workers: 3 }",
        "lock: { lease: 30s, acquire-timeout: 10s }",
        "measure: 4s",
    ];
    let bench = bench(url, locks, &lines);
    let run = works(&bench);
    for cell in non_empty(run["cells"].as_array().unwrap()) {
        assert_eq!(cell["outcomes"]["denied"], 0, "{}", cell["id"]);
    }
    let limits = applied.iter().filter(|one| matches!(one.treatment, Treatment::LimitsWaits(_)));
    let outputs = ["doctor scenario.yaml", "report runs/latest"].map(|it| exits(&bench, 0, it));
    for limit in non_empty(&limits.collect::<Vec<_>>()) {
        for output in &outputs {
            assert!(output.contains(limit.name), "no {} in {output}", limit.name);
        }
    }
    run
}

/// Asserts that `doctor` names `setting`, and fails if a run cannot work.
fn is_named(setting: &Setting, bench: &Bench) {
    use Treatment::{DelaysCommits, HidesSchemas, ReadOnly, RejectsWrites};
    let fails =
        matches!(setting.treatment, ReadOnly | RejectsWrites(_) | HidesSchemas | DelaysCommits);
    let output = exits(bench, if fails { 3 } else { 0 }, "doctor scenario.yaml");
    assert!(output.contains(setting.name), "no {} in {output}", setting.name);
}

/// A server with a binary log, and with a user that has only the documented permissions.
fn mysql(at_startup: &[&Setting]) -> MySqlServer {
    let options: Vec<_> =
        at_startup.iter().map(|one| format!("{}={}", one.name, one.hostile)).collect();
    let options = options.iter().map(String::as_str).chain(["log_bin=binlog", "server_id=1"]);
    let server = MySqlServer::start(&options.collect::<Vec<_>>());
    // A read-only server takes neither, and only MySQL has the plugin.
    let _ = server.try_ask(
        "CREATE USER app; GRANT SELECT, INSERT, UPDATE, CREATE, DROP ON shop.* TO app; \
         INSTALL PLUGIN group_replication SONAME 'group_replication.so'",
    );
    server
}

/// The settings that `server` has, without old names of others.
fn of_mysql(server: &MySqlServer) -> Vec<&'static Setting> {
    let rows = server.ask("SHOW GLOBAL VARIABLES");
    let has = |name: &str| rows.iter().any(|row| row.split('\t').next() == Some(name));
    let is_alias =
        |name: &str| name.starts_with("tx_") && has(&name.replace("tx_", "transaction_"));
    Dialect::MySql.settings().iter().filter(|one| has(one.name) && !is_alias(one.name)).collect()
}

/// Gives `setting` its hostile value, and returns `false` if that needs a restart.
fn set_global(server: &MySqlServer, setting: &Setting) -> bool {
    let Setting { name, hostile, .. } = setting;
    let quote = if hostile.parse::<u64>().is_ok() { "" } else { "'" };
    let set = |value| server.try_ask(&format!("SET GLOBAL {name} = {quote}{value}{quote}")).is_ok();
    // MySQL 8 has dropped the mode `ORACLE`.
    set(*hostile) || *name == "sql_mode" && set("ANSI")
}

#[test]
fn mysql_sessions_neutralise_what_they_can() {
    let first = mysql(&[]);
    let mut applied = of_mysql(&first);
    applied.retain(|setting| is_neutralised(setting));
    let (dynamic, at_startup): (Vec<_>, Vec<_>) =
        applied.iter().copied().partition(|setting| set_global(&first, setting));
    drop(first);
    let server = mysql(&at_startup);
    assert!(dynamic.len() > 15 && dynamic.iter().all(|setting| set_global(&server, setting)));
    let url = server.url().replace("root", "app");

    works(&sale(&url, &format!("{MYSQL_LOCKS}, mysql-lease-table")));
    waits_outlast_the_limits(&url, MYSQL_LOCKS, &applied);
    let transfers = [
        "workloads: [transfer: { accounts: 3, work: 1ms }]",
        "load: [closed: { think: 1ms }]",
        "clients: { instances: 2, workers: 4 }",
        "lock: { acquire-timeout: 0ms }",
        "operations: 100",
    ];
    let run = works(&bench(&url, "mysql-row-lock", &transfers));
    assert!(run["cells"][0]["outcomes"]["denied"].as_u64() > Some(0), "{}", run["cells"][0]);
    assert!(run["warnings"].to_string().contains("innodb_rollback_on_timeout"));
}

#[test]
fn mysql_settings_that_stay_are_named() {
    let server = mysql(&[]);
    let usual = sale(&server.url().replace("root", "app"), "mysql-row-lock");
    let output = exits(&usual, 0, "doctor scenario.yaml");
    assert!(!output.contains("mysql: "), "a default server gets no warning: {output}");
    let mut named = of_mysql(&server);
    named.retain(|setting| !is_neutralised(setting));
    assert!(named.len() >= 7, "{named:?}");
    for setting in named {
        if set_global(&server, setting) {
            is_named(setting, &usual);
            let reset = |value| server.try_ask(&format!("SET GLOBAL {} = {value}", setting.name));
            reset("DEFAULT").or_else(|_| reset(setting.benign[0])).unwrap();
        } else {
            let own = mysql(&[setting]);
            is_named(setting, &sale(&own.url().replace("shop", "mysql"), "mysql-row-lock"));
        }
    }
    assert_eq!(server.ask("SHOW TABLES"), [""; 0]);
}

/// The settings that `server` has.
fn of_postgres(server: &PostgresServer) -> Vec<&'static Setting> {
    let names = server.ask("postgres", "SELECT name FROM pg_settings");
    Dialect::Postgres
        .settings()
        .iter()
        .filter(|one| names.iter().any(|it| it == one.name))
        .collect()
}

/// Gives the `hostile` settings their values, and all others their defaults.
fn reconfigure(server: &PostgresServer, hostile: &[&Setting]) {
    let ask = |statement: &str| server.ask("postgres", statement);
    let loaded = ask("SELECT pg_conf_load_time()");
    ask("ALTER SYSTEM RESET ALL");
    for Setting { name, hostile, .. } in hostile {
        ask(&format!("ALTER SYSTEM SET {name} = '{hostile}'"));
    }
    ask("SELECT pg_reload_conf()");
    eventually("the settings apply", || ask("SELECT pg_conf_load_time()") != loaded);
}

#[test]
fn postgres_sessions_neutralise_what_they_can() {
    let server = PostgresServer::start();
    let mut applied = of_postgres(&server);
    applied.retain(|setting| is_neutralised(setting));
    reconfigure(&server, &applied);

    let url = server.url("postgres");
    let locks = format!("{POOLED_LOCKS}, postgres-advisory-lock");
    works(&sale(&url, &locks));
    waits_outlast_the_limits(&url, &locks, &applied);

    let config = format!(
        "[databases]\ndb = host=127.0.0.1 port={} dbname=postgres user=lockbench\n[pgbouncer]\n\
         listen_addr=127.0.0.1\nlisten_port=PORT\nunix_socket_dir=\nauth_type=any\n\
         pool_mode=transaction\n",
        server.port()
    );
    let pooler = Daemon::start("pgbouncer config", &config);
    let url = format!("postgres://u@127.0.0.1:{}/db", pooler.port);
    waits_outlast_the_limits(&url, POOLED_LOCKS, &applied);

    // The preflight reads what a session starts with, so ask a pooled one directly.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let limits = runtime.block_on(async {
        let address = strategies::strategy::ServerAddress::new(url);
        let connecting =
            strategies::postgres::connection::connect(&address, test_servers::PATIENCE);
        let (client, carrier) = connecting.await.unwrap();
        tokio::select! {
            limits = strategies::postgres::limits::TimeLimits::of(&client) => limits.unwrap().lift_locally(),
            ended = carrier => panic!("the connection ended: {ended:?}"),
        }
    });
    assert_eq!(limits.matches("SET LOCAL").count(), 2, "the pooler's other clients keep both");
}

#[test]
fn postgres_settings_that_stay_are_named() {
    let server = PostgresServer::start();
    let usual = sale(&server.url("postgres"), "postgres-row-lock");
    let output = exits(&usual, 0, "doctor scenario.yaml");
    assert!(!output.contains("the server's"), "a default server gets no warning: {output}");
    let mut named = of_postgres(&server);
    named.retain(|setting| !is_neutralised(setting));
    assert!(named.len() >= 5, "{named:?}");
    for setting in named {
        reconfigure(&server, &[setting]);
        is_named(setting, &usual);
    }
}

#[test]
fn every_setting_is_documented() {
    let page = include_str!("../../../../docs/reference/servers.md");
    let all = [Dialect::MySql, Dialect::Postgres].map(Dialect::settings).concat();
    let missing: Vec<_> = all
        .iter()
        .map(|one| one.name)
        .filter(|name| !page.contains(&format!("`{name}`")))
        .collect();
    assert_eq!(missing, [""; 0]);
}

/// Asserts that a run at `url` needs a ceiling, and then warns of other clients, only while one is
/// connected at `other`.
fn other_clients_are_noticed(url: &str, lock: &str, other: &str) {
    let warnings =
        || works(&bench(url, lock, &["trials: 2", "measure: 500ms"]))["warnings"].to_string();
    let alone = warnings();
    assert!(!alone.contains("other clients"), "{alone}");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let address = strategies::strategy::ServerAddress::new(other);
    let _other = runtime.block_on(strategies::sql::connection::connect(&address)).unwrap();
    let refused = bench(url, lock, &[]).run(&[]).ends();
    assert_eq!(refused.code, Some(3), "{refused:?}");
    assert!(refused.stderr.contains("is serving other clients"), "{refused:?}");

    let backend = lock.split('-').next().unwrap();
    let ceiling = "ceiling: { operations: 50000/s, connections: 100 }";
    let limited = format!("backends: {{ {backend}: {{ address: '{url}', {ceiling} }} }}");
    let strategies = format!("strategies: [{lock}]");
    let lines = [&*strategies, &*limited, "load: [closed: { think: 1ms }]", "measure: 2s"];
    let shared = works(&Bench::new(&scenario(&lines)))["warnings"].to_string();
    assert!(shared.contains("other clients were connected"), "{shared}");
}

#[test]
fn mysql_clients_are_noticed_without_privileges() {
    let server = mysql(&[]);
    other_clients_are_noticed(
        &server.url().replace("root", "app"),
        "mysql-row-lock",
        &server.url(),
    );
}

#[test]
fn postgres_clients_are_noticed_without_privileges() {
    let server = PostgresServer::start();
    server.ask("postgres", "CREATE ROLE app LOGIN");
    let url = server.url("postgres");
    other_clients_are_noticed(&url.replace("lockbench@", "app@"), "postgres-advisory-lock", &url);
}
