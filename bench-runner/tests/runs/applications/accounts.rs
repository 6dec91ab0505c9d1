//! An account that can change more than the scenario gives is refused, and the proposed one works.

use itertools::Itertools as _;
use serde_json::{Value, json};
use test_servers::{MySqlServer, PostgresServer};

use super::{SHOP, app, assert_has, external, sells, write};
use crate::support::Bench;

/// What `doctor` says of the account of `scenario`; `None` if it accepts it.
fn refusal(scenario: &Value) -> Option<String> {
    // A managed Redis would only take time.
    let mut scenario = scenario.clone();
    app(&mut scenario)["env"].as_object_mut().unwrap().remove("REDIS_URL");
    let ended = Bench::new(&scenario.to_string()).command(&["doctor", "scenario.yaml"]).ends();
    let is_refused = ended.stdout.contains("is not confined");
    assert_eq!(ended.code, Some(if is_refused { 3 } else { 0 }), "{ended:?}");
    is_refused.then_some(ended.stdout)
}

/// The statements in the refusal of `scenario`, with a password.
fn proposed_statements(scenario: &Value) -> String {
    let refusal = refusal(scenario).unwrap();
    let statements = refusal.lines().filter(|line| line.ends_with(';')).join("\n");
    statements.replace("'PASSWORD'", "'hush-1234'")
}

#[test]
fn the_proposed_mysql_account_runs_the_shop_and_changes_nothing_else() {
    let server = MySqlServer::start(&[]);
    server.ask("CREATE DATABASE a_b; CREATE DATABASE axb; CREATE DATABASE log_1");
    // MariaDB installs such a grant, and the other servers have no `PUBLIC`.
    server.ask("DO 0; /*M!101100 GRANT ALL ON axb.* TO PUBLIC */");
    let as_user = |login: &str| {
        let mut scenario =
            external("mysql", &format!("mysql://{login}@127.0.0.1:{}/a_b", server.port()));
        app(&mut scenario)["other-databases"] = json!(["log_*"]);
        scenario
    };
    server.ask(&proposed_statements(&as_user("root")));

    let mut confined = as_user("lockbench_app:hush-1234");
    app(&mut confined)["schema"] = json!([format!("{SHOP}/schema.sql"), "logs.sql"]);
    let bench = Bench::new(&confined.to_string());
    write(&bench, "logs.sql", "CREATE TABLE log_1.t (a INT); CREATE DATABASE log_2");
    sells(&bench);
    assert_eq!(server.ask("SHOW TABLES IN log_1"), ["t"]);

    let mut unrestricted = as_user("root");
    app(&mut unrestricted)["other-databases"] = json!(["*"]);
    assert_eq!(refusal(&unrestricted), None);
}

#[test]
fn every_way_out_of_a_mysql_database_is_refused() {
    let server = MySqlServer::start(&[]);
    server.ask(
        "CREATE DATABASE dev; CREATE TABLE dev.wallets (id INT); CREATE PROCEDURE dev.p() DO 0",
    );
    let mut cases = vec![
        ("GRANT SELECT, PROCESS ON *.* TO ME", None),
        ("CREATE ALGORITHM = TEMPTABLE VIEW OWN.v AS SELECT * FROM dev.wallets", None),
        ("CREATE SQL SECURITY INVOKER VIEW OWN.v AS SELECT * FROM dev.wallets", None),
        ("GRANT FILE ON *.* TO ME", Some("FILE ON *.*")),
        ("GRANT DROP ON `sh%`.* TO ME", Some("DROP ON `sh%`.*")),
        ("GRANT DELETE ON dev.wallets TO ME", Some(r#"_a", "dev"]"#)),
        ("GRANT UPDATE (id) ON dev.wallets TO ME", Some("UPDATE ON `dev`.`wallets`")),
        ("GRANT EXECUTE ON PROCEDURE dev.p TO ME", Some("EXECUTE ON PROCEDURE `dev`.`p`")),
        ("GRANT SELECT ON dev.* TO ME WITH GRANT OPTION", Some("GRANT OPTION ON `dev`.*")),
        (
            "CREATE DATABASE OWN_a; CREATE DATABASE OWNxa; GRANT DROP ON OWN_a.* TO ME",
            Some("xa\"]"),
        ),
        ("CREATE VIEW OWN.v AS SELECT * FROM dev.wallets", Some("it can use VIEW")),
        ("CREATE PROCEDURE OWN.p() DELETE FROM dev.wallets", Some("it can use ROUTINE")),
        (
            "CREATE TABLE OWN.t (a INT); \
            CREATE TRIGGER OWN.g AFTER INSERT ON OWN.t FOR EACH ROW DELETE FROM dev.wallets",
            Some("it can use TRIGGER"),
        ),
    ];
    // MySQL 5.7 has no roles. Neither of these is active after a login.
    if server.try_ask("CREATE ROLE near, far").is_ok() {
        let through_roles = "GRANT INSERT ON dev.* TO far; GRANT far TO near; GRANT near TO ME";
        cases.push((through_roles, Some("INSERT ON `dev`.*")));
    }

    let host = &server.ask("SELECT SUBSTRING_INDEX(USER(), '@', -1)")[0];
    for (number, (statements, expected)) in cases.into_iter().enumerate() {
        let own = format!("own{number}");
        let all =
            format!("CREATE DATABASE OWN; CREATE USER ME; GRANT ALL ON OWN.* TO ME; {statements}");
        server.ask(&all.replace(" ME", &format!(" OWN@'{host}'")).replace("OWN", &own));

        let mut scenario =
            external("mysql", &format!("mysql://{own}@127.0.0.1:{}/{own}", server.port()));
        app(&mut scenario)["other-databases"] = json!([format!("{own}_a")]);
        match expected {
            Some(expected) => assert_has(&refusal(&scenario).expect(statements), &[expected]),
            None => assert_eq!(refusal(&scenario), None, "{statements}"),
        }
    }
}

/// A server with the empty database `shop`, and `dev` with a table.
fn postgres() -> PostgresServer {
    let server = PostgresServer::start();
    server.ask("postgres", "CREATE DATABASE shop");
    server.ask("postgres", "CREATE DATABASE dev");
    server.ask("dev", "CREATE TABLE wallets AS SELECT 1 AS id");
    server
}

#[test]
fn the_proposed_postgres_account_alters_existing_tables_and_changes_nothing_else() {
    let server = postgres();
    // The schema adds an index to this table, which only its owner may.
    server.ask("shop", "CREATE TABLE orders (goods_id BIGINT, user_id TEXT, id SERIAL)");
    server.ask("shop", "CREATE ROLE team; CREATE TABLE notes (); ALTER TABLE notes OWNER TO team");
    server.ask("shop", &proposed_statements(&external("postgres", &server.url("shop"))));
    server.ask("shop", "SET ROLE team; ALTER TABLE notes ADD id INT; DELETE FROM notes");

    let address = server.url("shop").replace("lockbench@", "lockbench_app:hush-1234@");
    sells(&Bench::new(&external("postgres", &address).to_string()));
    assert!(server.try_ask("dev", "SET ROLE lockbench_app; DELETE FROM wallets").is_err());
}

#[test]
fn every_way_out_of_a_postgres_database_is_refused() {
    let server = postgres();
    server.ask("dev", "CREATE ROLE clerk LOGIN NOINHERIT; CREATE ROLE team; GRANT team TO clerk");
    let scenario = external("postgres", &server.url("shop").replace("lockbench@", "clerk@"));

    let wipe = "CREATE FUNCTION wipe() RETURNS void SECURITY DEFINER LANGUAGE sql \
        AS 'DELETE FROM wallets'";
    let link = "CREATE FOREIGN DATA WRAPPER w; CREATE SERVER s FOREIGN DATA WRAPPER w; \
        CREATE FOREIGN TABLE far (id INT) SERVER s; GRANT DELETE ON far TO clerk";
    let table = "public.wallets in the database `dev`";
    for (database, grant, undo, expected) in [
        ("dev", "ALTER ROLE team SUPERUSER", "ALTER ROLE team NOSUPERUSER", "SUPERUSER"),
        ("dev", "ALTER ROLE clerk CREATEROLE", "ALTER ROLE clerk NOCREATEROLE", "CREATEROLE"),
        ("dev", "ALTER ROLE clerk CREATEDB", "ALTER ROLE clerk NOCREATEDB", "CREATEDB"),
        (
            "dev",
            "ALTER DATABASE dev OWNER TO team",
            "REASSIGN OWNED BY team TO lockbench",
            "owner of",
        ),
        ("dev", "CREATE SCHEMA a AUTHORIZATION team", "DROP SCHEMA a", "OWNER OF schema a"),
        ("dev", "GRANT TRUNCATE ON wallets TO PUBLIC", "REVOKE ALL ON wallets FROM PUBLIC", table),
        ("dev", "GRANT UPDATE (id) ON wallets TO team", "REVOKE ALL ON wallets FROM team", table),
        ("dev", wipe, "DROP FUNCTION wipe()", "public.wipe (SECURITY DEFINER)"),
        ("shop", link, "DROP FOREIGN TABLE far", "it can write to public.far"),
    ] {
        server.ask(database, grant);
        assert_has(&refusal(&scenario).expect(grant), &[expected]);
        server.ask(database, undo);
    }

    server.ask("dev", "GRANT SELECT ON wallets TO clerk");
    assert_eq!(refusal(&scenario), None);
    server.ask("dev", "GRANT ALL ON wallets TO clerk; REVOKE CONNECT ON DATABASE dev FROM PUBLIC");
    assert_eq!(refusal(&scenario), None);
}
