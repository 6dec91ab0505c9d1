//! Dumps and migrations.

use serde_json::{Value, json};

use super::{SHOP, app, assert_has, exits, options, scenario, sells, write};
use crate::support::Bench;

/// A shop that has stock only if `condition` holds in its database.
fn bench(database: &str, schema: Value, condition: &str) -> Bench {
    let mut scenario = scenario(Some(database), &["locked"]);
    app(&mut scenario)["schema"] = schema;
    options(&mut scenario)["remaining"] =
        format!("SELECT id, stock FROM goods WHERE {condition}").into();
    Bench::new(&scenario.to_string())
}

fn loads(database: &str, dump: &str, condition: &str) {
    let condition = format!("{condition} AND EXISTS (SELECT 1 FROM named WHERE name = '手机')");
    sells(&bench(database, format!("{SHOP}/../dumps/{dump}.sql").into(), &condition));
}

#[test]
fn dumps_of_mysql_and_mariadb_load_with_their_database_and_binary_values() {
    for dump in ["mysqldump", "mariadb-dump"] {
        loads(
            "mysql",
            dump,
            "DATABASE() = 'mall' AND (SELECT HEX(picture) FROM labels) = 'FF00275C0A'",
        );
    }
}

#[test]
fn a_dump_of_postgres_loads_with_its_database_and_roles() {
    loads("postgres", "pg_dump", "current_database() = 'mall'");
}

#[test]
fn migrations_run_in_version_order_in_any_encoding() {
    let bench = bench(
        "mysql",
        json!([format!("{SHOP}/schema.sql"), "db"]),
        "(SELECT name FROM labels) = '手机'",
    );
    write(
        &bench,
        "db/V2__table.sql",
        "\u{feff}CREATE TABLE labels (name TEXT, at DATE DEFAULT '0000-00-00');\r\n",
    );
    write(
        &bench,
        "db/V3__routine.sql",
        "CREATE PROCEDURE label(text TEXT) BEGIN DO 0; INSERT INTO labels VALUES (text, NULL); END",
    );
    write(&bench, "db/V10__rows.sql", b"CALL label('\xca\xd6\xbb\xfa')");
    sells(&bench);
}

#[test]
fn an_error_has_its_file_and_line() {
    for database in ["mysql", "postgres"] {
        let bench = bench(database, "db".into(), "true");
        write(
            &bench,
            "db/1.sql",
            "-- a comment\nCREATE TABLE a (\n b INT);\n\nDELETE FROM missing;\nDELETE FROM a;\n",
        );
        assert_has(&exits(&bench, &["run"], 3), &["db/1.sql:5 failed", "missing"]);
    }
}

#[test]
fn a_command_has_the_environment_and_its_failure_shows_its_log() {
    let bench = bench(
        "postgres",
        json!({ "command": ["sh", "-c", "psql $DATABASE_URL -c 'DELETE FROM missing'"] }),
        "true",
    );
    assert_has(
        &exits(&bench, &["run"], 3),
        &["the `schema` command `sh` exited with code 1", "\"missing\" does not exist"],
    );
}

#[test]
fn down_sections_baselines_and_callbacks_follow_their_tools() {
    let ran = "(SELECT GROUP_CONCAT(step ORDER BY id) FROM steps) = 'baseline,up of each,after'";
    let bench = bench("mysql", json!([format!("{SHOP}/schema.sql"), "db"]), ran);
    let step = |value: &str| format!("INSERT INTO steps (step) VALUES ({value});\n");
    for (name, sql) in [
        ("beforeMigrate", "CREATE TABLE steps (id SERIAL, step TEXT)".to_owned()),
        ("beforeEachMigrate", "SET @on = 'each' -- on the connection of the migration".to_owned()),
        ("V1__old", step("'old'")),
        ("B1__all", step("'baseline'")),
        (
            "V2__new",
            format!(
                "-- +goose up\n{}-- +goose down\n{}",
                step("CONCAT('up of ', @on)"),
                step("'down'")
            ),
        ),
        ("afterMigrate", step("'after'")),
        ("afterClean", step("'clean'")),
    ] {
        write(&bench, &format!("db/{name}.sql"), sql);
    }
    sells(&bench);
}
