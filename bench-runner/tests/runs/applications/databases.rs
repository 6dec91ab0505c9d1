//! The statements of a scenario stay in the databases that it was given.

use serde_json::{Value, json};
use test_servers::{MySqlServer, PostgresServer, RedisServer};

use super::{SHOP, app, assert_has, exits, options, scenario, sells, write};
use crate::support::Bench;

/// A shop on the external server `name` at `address`.
fn external(name: &str, address: &str) -> Value {
    let mut scenario = scenario(Some(name), &["locked"]);
    scenario["backends"] = json!({ name: { "address": address, "disposable": true } });
    scenario
}

/// The shop of `scenario`, with `dump` after its own schema.
fn with_dump(scenario: &Value, dump: &str) -> Bench {
    let mut scenario = scenario.clone();
    app(&mut scenario)["schema"] = json!([format!("{SHOP}/schema.sql"), "dump.sql"]);
    let bench = Bench::new(&serde_json::to_string_pretty(&scenario).unwrap());
    write(&bench, "dump.sql", dump);
    bench
}

#[test]
fn nothing_runs_if_a_statement_leaves_its_mysql_database() {
    let server = MySqlServer::start(&[]);
    server.ask("CREATE DATABASE dev; CREATE TABLE dev.wallets (id INT); INSERT INTO dev.wallets VALUES (1), (2), (3)");
    let mut scenario = external("mysql", &server.url());

    let bench = with_dump(&scenario, "-- a dump\nUSE dev;\nDROP TABLE IF EXISTS wallets;");
    for command in ["plan", "doctor"] {
        assert_eq!(bench.command(&[command, "scenario.yaml"]).ends().code, Some(2));
    }
    for command in ["run", "audit"] {
        let output = exits(&bench, &[command], 2);
        assert_has(
            &output,
            &["dump.sql:2 selects or changes the database `dev`", r#"other-databases: ["dev"]"#],
        );
    }

    for (option, statement) in [
        ("reset", "DELETE FROM dev.wallets"),
        ("each-item", "INSERT INTO dev.wallets VALUES ({{item}} + {{stock}})"),
        ("each-user", "INSERT INTO dev.wallets VALUES ({{user}})"),
    ] {
        let mut scenario = scenario.clone();
        options(&mut scenario)[option] = statement.into();
        let written = serde_json::to_string_pretty(&scenario).unwrap();
        let line = 1 + written.lines().position(|line| line.contains("dev.wallets")).unwrap();
        assert_has(
            &exits(&Bench::new(&written), &["run"], 2),
            &[&format!("scenario.yaml:{line} (`{option}`)")],
        );
    }
    assert_eq!(server.ask("SELECT COUNT(*) FROM dev.wallets; SHOW TABLES"), ["3"]);

    app(&mut scenario)["other-databases"] = json!(["de*"]);
    let bench = with_dump(&scenario, "DELETE FROM dev.wallets WHERE id = 1;");
    let plan = bench.command(&["plan", "scenario.yaml"]).ends().stdout;
    assert_has(
        &plan,
        &["writes to the database dev of", "writes to the database shop of", "the managed redis"],
    );
    sells(&bench);
    assert_eq!(server.ask("SELECT COUNT(*) FROM dev.wallets"), ["2"]);
}

#[test]
fn psql_does_not_connect_to_another_database() {
    let server = PostgresServer::start();
    server.ask("postgres", "CREATE DATABASE dev");
    server.ask("dev", "CREATE TABLE wallets AS SELECT 1 AS id");
    let scenario = external("postgres", &server.url("postgres"));

    let bench = with_dump(&scenario, "\\i more.sql\n");
    write(&bench, "more.sql", "\\connect postgres\n\\connect dev\nDELETE FROM wallets;");
    assert_has(&exits(&bench, &["run"], 2), &["more.sql:2 selects or changes the database `dev`"]);
    assert_eq!(server.ask("dev", "SELECT id::text FROM wallets"), ["1"]);
}

#[test]
fn a_reset_does_not_flush_the_other_databases_of_redis() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["SET", "kept", "1"]);
    let mut scenario = scenario(None, &["script"]);
    let address = format!("redis://127.0.0.1:{}/3", server.port());
    scenario["backends"] = json!({ "redis": { "address": address, "disposable": true } });
    options(&mut scenario)["reset"] = json!({ "redis": "FLUSHALL" });

    let output = exits(&Bench::new(&scenario.to_string()), &["run"], 2);
    assert_has(&output, &["can reach any database", "gives only `3`"]);
    assert!(server.exists("kept"));
}

#[test]
fn a_resumed_run_repeats_only_what_its_managed_servers_have_lost() {
    let server = MySqlServer::start(&[]);
    let mut scenario = external("mysql", &server.url());
    app(&mut scenario)["schema"] = json!([
        format!("{SHOP}/schema.sql"),
        { "command": ["sh", "-c", "mysql --no-defaults -h127.0.0.1 -P{{mysql.port}} -uroot shop -e 'CREATE TABLE once (a INT)'"] },
        { "command": ["sh", "-c", "redis-cli -u $REDIS_URL PING >>seeded"] },
    ]);
    scenario["trials"] = 2.into();
    scenario["gates"] = json!([]);
    let bench = Bench::new(&scenario.to_string());

    exits(&bench, &["run"], 0);
    let cell = bench.cells(1)[0]["id"].as_str().unwrap().to_owned();
    let last_trial = bench.latest().join("cells").join(cell).join("2");
    std::fs::remove_dir_all(&last_trial).unwrap();

    exits(&bench, &["run", "--resume", "runs/latest"], 0);
    assert!(last_trial.join("result.json").exists());
    assert_eq!(
        std::fs::read_to_string(bench.folder.path().join("seeded")).unwrap(),
        "PONG\nPONG\n"
    );
}

#[test]
fn an_oversized_schema_is_rejected_by_its_size() {
    let bench = with_dump(&scenario(Some("mysql"), &["locked"]), "");
    let sparse = std::fs::File::create(bench.folder.path().join("dump.sql")).unwrap();
    sparse.set_len(3 << 30).unwrap();

    let plan = bench.command(&["plan", "scenario.yaml"]).ends();
    assert_eq!(plan.code, Some(2));
    for output in [plan.stderr, exits(&bench, &["run"], 2)] {
        assert_has(&output, &["dump.sql has 3.0 GiB, and the limit is 2.0 GiB"]);
    }
    assert!(!bench.folder.path().join("runs").exists());
}

#[test]
fn a_managed_database_that_a_file_only_names_gets_its_line() {
    let mut scenario = scenario(Some("mysql"), &["locked"]);
    let dump = "CREATE TABLE mall.labels (a INT);\nGRANT SELECT ON goods TO 'clerk'@'%';";
    assert_has(&exits(&with_dump(&scenario, dump), &["run"], 3), &["database: { name: mall }"]);

    app(&mut scenario)["database"] = json!({ "name": "mall", "user": "clerk" });
    sells(&with_dump(&scenario, dump));
}

#[test]
fn root_logs_in_with_and_without_the_chosen_password_or_the_error_has_the_remedy() {
    let mut scenario = scenario(Some("mysql"), &["locked"]);
    let log_in = "mysql --no-defaults -h127.0.0.1 -P{{mysql.port}} -uroot -e 'DO 1'";
    let both = format!("MYSQL_PWD={{{{mysql.password}}}} {log_in} && {log_in}");
    app(&mut scenario)["schema"] =
        json!([format!("{SHOP}/schema.sql"), { "command": ["sh", "-c", both] }]);

    let version =
        std::process::Command::new(server_setup::mysql::find().unwrap()).arg("--version").output();
    if !String::from_utf8(version.unwrap().stdout).unwrap().contains("MariaDB") {
        let output = exits(&Bench::new(&scenario.to_string()), &["run"], 3);
        assert_has(&output, &[r#"database: { password: "" }"#]);
        app(&mut scenario)["database"] = json!({ "password": "" });
    }
    sells(&Bench::new(&scenario.to_string()));
}
