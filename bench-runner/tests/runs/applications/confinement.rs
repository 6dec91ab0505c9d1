//! An isolated application stays in its databases, and an account that could leave them is named.

use serde_json::{Value, json};
use test_servers::{MySqlServer, PostgresServer, RedisServer};

use super::{PYTHON, app, assert_has, exits, options, prepend, scenario, sells, unwrapped, write};
use crate::runs::redis::transport::certificates;
use crate::support::Bench;

const MYSQL: &str = "mysql --no-defaults -h127.0.0.1 -P{{mysql.port}} -uroot";
const DEV: &str = "CREATE DATABASE dev; CREATE TABLE dev.wallets AS SELECT 1 AS id";
const DENIED: [&str; 2] =
    ["`isolate` denied a request for the database `dev`", r#"other-databases: ["dev"]"#];

/// An isolated shop on the external server `name` at `address`.
fn isolated(name: &str, address: &str) -> Value {
    let mut scenario = if name == "redis" {
        scenario(None, &["script"])
    } else {
        scenario(Some(name), &["locked"])
    };
    scenario["backends"] = json!({ name: { "address": address, "disposable": true } });
    app(&mut scenario)["isolate"] = true.into();
    scenario
}

/// The output of a run of `scenario` that ends at its schema, which is the shell command `line`.
#[track_caller]
fn fails_to_migrate(scenario: &Value, line: &str) -> String {
    let mut scenario = scenario.clone();
    app(&mut scenario)["schema"] = json!({ "command": ["sh", "-c", line] });
    exits(&Bench::new(&scenario.to_string()), &["run"], 3)
}

fn doctor(scenario: &Value) -> String {
    let ended = Bench::new(&scenario.to_string()).command(&["doctor", "scenario.yaml"]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    unwrapped(&ended.stdout)
}

/// The statements for a confined account in `output`, with a password.
fn proposed_statements(output: &str) -> String {
    let (_, statements) = output.split_once("in the database of the address: ").expect(output);
    statements.replace("'PASSWORD'", "'hush-1234'")
}

#[test]
fn nothing_leaves_its_mysql_database_although_the_client_prefers_tls() {
    let server = MySqlServer::with_tls(certificates().path());
    server.ask(DEV);
    let mut scenario = isolated("mysql", &server.url());

    let link = "pymysql.connect(host='127.0.0.1', port={{mysql.port}}, user='root').query";
    for line in [
        format!("{MYSQL} --compress dev -e 'DROP TABLE wallets' || true"),
        format!("{MYSQL} shop -e 'USE dev; DROP TABLE wallets'"),
        format!("{MYSQL} -e 'DELETE FROM dev.wallets'"),
        format!("{PYTHON} -c \"import pymysql; {link}('USE dev')\""),
    ] {
        assert_has(&fails_to_migrate(&scenario, &line), &DENIED);
    }

    app(&mut scenario)["env"]["DATABASE_URL"] = "mysql://root@{{mysql.address}}/dev".into();
    assert_has(&exits(&Bench::new(&scenario.to_string()), &["audit"], 3), &DENIED);

    app(&mut scenario)["schema"] = "view.sql".into();
    options(&mut scenario)["reset"] = "DELETE FROM purses".into();
    let bench = Bench::new(&scenario.to_string());
    write(&bench, "view.sql", "CREATE VIEW purses AS SELECT * FROM dev.wallets;");
    assert_has(
        &exits(&bench, &["run"], 3),
        &["the view `shop.purses`", DENIED[1], "change these databases: `dev`."],
    );

    server.ask("ALTER ALGORITHM = TEMPTABLE VIEW purses AS SELECT * FROM dev.wallets");
    let read = format!("{MYSQL} -e 'SELECT w.id FROM dev.wallets w' && exit 42");
    assert_has(&fails_to_migrate(&scenario, &read), &["code 42"]);
    assert_eq!(server.ask("SELECT id FROM dev.wallets"), ["1"]);

    app(&mut scenario)["other-databases"] = json!(["de*"]);
    fails_to_migrate(&scenario, &format!("{MYSQL} dev -e 'DELETE FROM wallets'; false"));
    assert_eq!(server.ask("SELECT COUNT(*) FROM dev.wallets"), ["0"]);
}

#[test]
fn the_proposed_mysql_account_runs_the_shop_and_changes_nothing_else() {
    let server = MySqlServer::start(&[]);
    server.ask("CREATE DATABASE a_b; CREATE DATABASE axb; CREATE DATABASE log_1");
    let as_user = |login: &str| {
        let address = format!("mysql://{login}@127.0.0.1:{}/a_b", server.port());
        let mut scenario = isolated("mysql", &address);
        app(&mut scenario)["other-databases"] = json!(["log_*"]);
        scenario
    };

    let output = doctor(&as_user("root"));
    assert_has(&output, &["change these databases: `axb`, `shop`."]);
    server.ask(&proposed_statements(&output));

    let confined = as_user("lockbench_app:hush-1234");
    let output = sells(&Bench::new(&confined.to_string()));
    assert!(!output.contains("account"), "{output}");

    let mut unchecked = confined;
    app(&mut unchecked)["isolate"] = false.into();
    let create = "CREATE TABLE log_1.t (a INT); CREATE TABLE axb.t (a INT)";
    fails_to_migrate(&unchecked, &format!("{MYSQL} -ulockbench_app -phush-1234 -e '{create}'"));
    assert_eq!(server.ask("SHOW TABLES IN log_1"), ["t"]);
    assert_eq!(server.ask("SHOW TABLES IN axb"), [""; 0]);
}

#[test]
fn nothing_leaves_its_postgres_database_and_the_proposed_account_runs_the_shop() {
    let server = PostgresServer::start();
    server.ask("postgres", "CREATE DATABASE dev");
    server.ask("dev", "CREATE TABLE wallets AS SELECT 1 AS id");
    let scenario = isolated("postgres", &server.url("postgres"));

    let psql = "psql -h 127.0.0.1 -p {{postgres.port}} -U lockbench";
    for arguments in ["dev -c 'DELETE FROM wallets'", "postgres -c 'DROP DATABASE dev'"] {
        assert_has(&fails_to_migrate(&scenario, &format!("{psql} {arguments}")), &DENIED);
    }
    let insisting = format!("PGSSLMODE=require {psql} dev -c 'DELETE FROM wallets'");
    assert_has(&fails_to_migrate(&scenario, &insisting), &["may require TLS"]);
    assert_eq!(server.ask("dev", "SELECT id::text FROM wallets"), ["1"]);

    server.ask("postgres", &proposed_statements(&doctor(&scenario)));
    let address = server.url("postgres").replace("lockbench@", "lockbench_app:hush-1234@");
    let confined = isolated("postgres", &address);
    let output = sells(&Bench::new(&confined.to_string()));
    assert!(!output.contains("account"), "{output}");
    assert!(server.try_ask("dev", "SET ROLE lockbench_app; DELETE FROM wallets").is_err());

    server.ask("dev", "GRANT DELETE ON wallets TO lockbench_app");
    assert_has(&doctor(&confined), &["change these databases: `dev`."]);
}

#[test]
fn the_other_databases_of_redis_stay_protected_after_the_probe() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["SET", "kept", "1"]);
    let mut scenario = isolated("redis", &format!("redis://127.0.0.1:{}/3", server.port()));
    assert_has(
        &fails_to_migrate(&scenario, "redis-cli -p {{redis.port}} -n 4 SET k 1"),
        &["the database `4`"],
    );

    // Before a warm-up, the instances start again without the proxies that they do not need.
    let flush = "if [ -e started{{instance}} ]; then redis-cli -p {{redis.port}} FLUSHDB; fi";
    prepend(&mut scenario, &[flush, "touch started{{instance}}"].join("; "));
    let output = exits(&Bench::new(&scenario.to_string()), &["run", "--server-warmup", "1s"], 3);
    assert_has(&output, &["the database `0`", "gives only `3`"]);
    assert!(server.exists("kept"));
}

#[test]
fn a_plan_warns_of_a_server_whose_traffic_cannot_be_read() {
    let warns = |address| {
        let bench = Bench::new(&isolated("redis", address).to_string());
        let ended = bench.command(&["plan", "scenario.yaml"]).ends();
        assert_eq!(ended.code, Some(0), "{ended:?}");
        unwrapped(&(ended.stdout + &ended.stderr)).contains("cannot see which databases")
    };
    assert_eq!(["redis://127.0.0.1:1", "rediss://127.0.0.1:1"].map(warns), [false, true]);
}
