//! The statements of a scenario stay in the databases that it was given.

use serde_json::{Value, json};
use test_servers::{MySqlServer, PostgresServer, RedisServer};

use super::{SHOP, app, assert_has, confined, exits, external, options, scenario, sells, write};
use crate::support::Bench;

/// The shop of `scenario`, with `dump` after its own schema.
fn with_dump(scenario: &Value, dump: &str) -> Bench {
    let mut scenario = scenario.clone();
    app(&mut scenario)["schema"] = json!([format!("{SHOP}/schema.sql"), "dump.sql"]);
    let bench = Bench::new(&serde_json::to_string_pretty(&scenario).unwrap());
    write(&bench, "dump.sql", dump);
    bench
}

#[test]
fn the_server_denies_a_statement_that_leaves_its_mysql_database() {
    let server = MySqlServer::start(&[]);
    server.ask("CREATE DATABASE dev; CREATE TABLE dev.wallets AS SELECT 1 AS id");
    // MariaDB's Java driver adds this prefix for a query timeout.
    let dump = "-- a dump\n/*M! SET STATEMENT max_statement_time=5 FOR */ DELETE FROM dev.wallets;";

    let bench = with_dump(&external("mysql", &server.url()), dump);
    for command in ["run", "audit"] {
        assert_has(&exits(&bench, &[command], 3), &["is not confined", "CREATE USER"]);
    }
    assert_eq!(server.ask("SHOW TABLES"), [""; 0]);

    let mut scenario = external("mysql", &confined(&server));
    let output = exits(&with_dump(&scenario, dump), &["run"], 3);
    assert_has(&output, &["dump.sql:2 failed", "DELETE command denied"]);
    assert_eq!(server.ask("SELECT COUNT(*) FROM dev.wallets"), ["1"]);

    server.ask("DROP TABLE goods, orders; GRANT ALL ON dev.* TO shop@localhost, shop@'127.0.0.1'");
    app(&mut scenario)["other-databases"] = json!(["de*"]);
    let bench = with_dump(&scenario, dump);
    assert_has(
        &bench.command(&["plan", "scenario.yaml"]).ends().stdout,
        &["writes to the database de* of", "writes to the database shop of", "the managed redis"],
    );
    sells(&bench);
    assert_eq!(server.ask("SELECT COUNT(*) FROM dev.wallets"), ["0"]);
}

#[test]
fn psql_does_not_connect_to_another_database() {
    let server = PostgresServer::start();
    for statement in
        ["CREATE DATABASE dev", "CREATE ROLE clerk LOGIN", "CREATE DATABASE shop OWNER clerk"]
    {
        server.ask("postgres", statement);
    }
    server.ask("dev", "CREATE TABLE wallets AS SELECT 1 AS id");
    let mut scenario = external("postgres", &server.url("shop").replace("lockbench@", "clerk@"));
    app(&mut scenario)["schema"] = "dump.sql".into();

    for (arguments, expected) in [
        ("dev".to_owned(), "a request for the database `dev`"),
        ("dev lockbench".to_owned(), "a login as `lockbench`"),
        (format!("dev lockbench 127.0.0.1 {}", server.port()), "denied a connection: psql"),
    ] {
        let bench = Bench::new(&scenario.to_string());
        write(&bench, "dump.sql", format!("\\connect {arguments}\nDELETE FROM wallets;"));
        assert_has(&exits(&bench, &["run"], 3), &[expected]);
    }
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
    let mut scenario = external("mysql", &confined(&server));
    app(&mut scenario)["schema"] = json!([
        format!("{SHOP}/schema.sql"),
        { "command": ["sh", "-c", "mysql --no-defaults -h127.0.0.1 -P{{mysql.port}} -ushop shop -e 'CREATE TABLE once (a INT)'"] },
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
