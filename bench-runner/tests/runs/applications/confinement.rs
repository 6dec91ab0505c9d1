//! On an external server, the processes of an application keep to its account and its databases.

use serde_json::{Value, json};
use test_servers::{MySqlServer, RedisServer};

use super::{PYTHON, app, assert_has, confined, exits, external, fails_to_migrate, prepend};
use crate::runs::redis::transport::certificates;
use crate::support::Bench;

#[test]
fn no_other_account_logs_in_to_mysql_although_the_client_prefers_tls() {
    let server = MySqlServer::with_tls(certificates().path());
    server.ask("CREATE DATABASE dev; CREATE TABLE dev.wallets AS SELECT 1 AS id");
    let mut scenario = external("mysql", &confined(&server));

    let mysql = "mysql --no-defaults -h127.0.0.1 -P{{mysql.port}}";
    let link = "pymysql.connect(host='127.0.0.1', port={{mysql.port}}, user='root').query";
    for line in [
        format!("{mysql} -uroot --compress dev -e 'DROP TABLE wallets' || true"),
        format!("{PYTHON} -c \"import pymysql; {link}('DROP DATABASE dev')\""),
    ] {
        assert_has(&fails_to_migrate(&scenario, &line), &["denied a login as `root`"]);
    }
    let own = format!("{mysql} -ushop -e 'DELETE FROM dev.wallets'");
    assert_has(&fails_to_migrate(&scenario, &own), &["DELETE command denied"]);

    app(&mut scenario)["env"]["DATABASE_URL"] = "mysql://root@{{mysql.address}}/dev".into();
    let output = exits(&Bench::new(&scenario.to_string()), &["audit"], 3);
    assert_has(&output, &["denied a login as `root`"]);
    assert_eq!(server.ask("SELECT id FROM dev.wallets"), ["1"]);
}

#[test]
fn no_redis_command_reaches_another_database() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["SET", "kept", "1"]);
    let scenario = external("redis", &format!("redis://127.0.0.1:{}/3", server.port()));

    let cli = "redis-cli -p {{redis.port}}";
    for (line, expected) in [
        (format!("printf 'MULTI\\nSELECT 3\\nDISCARD\\nDEL kept\\n' | {cli}"), "the database `0`"),
        (format!("{cli} -n 4 SET k 1"), "the database `4`"),
        (format!("{cli} -n 3 EVAL \"redis.call('flushall')\" 0"), "can reach any database"),
    ] {
        assert_has(&fails_to_migrate(&scenario, &line), &[expected]);
    }
    assert!(server.exists("kept"));
}

#[test]
fn no_instance_flushes_a_redis_that_is_not_disposable() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["SET", "kept", "1"]);
    let mut scenario = external("redis", &server.url());
    scenario["backends"]["redis"] = server.url().into();
    scenario["workloads"] =
        json!([{ "http-rate-limit": { "request": "GET /{{user}}", "limit": 9, "window": "1s" } }]);
    prepend(&mut scenario, "redis-cli -p {{redis.port}} FLUSHDB");

    assert_has(&exits(&Bench::new(&scenario.to_string()), &["run"], 3), &["denied FLUSHDB"]);
    assert!(server.exists("kept"));
}

#[test]
fn the_other_databases_of_redis_stay_protected_after_the_probe() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["SET", "kept", "1"]);
    let mut scenario = external("redis", &format!("redis://127.0.0.1:{}/3", server.port()));

    // Before a warm-up, the instances start again without the proxies that they do not need.
    let flush = "if [ -e started{{instance}} ]; then redis-cli -p {{redis.port}} FLUSHDB; fi";
    prepend(&mut scenario, &[flush, "touch started{{instance}}"].join("; "));
    let output = exits(&Bench::new(&scenario.to_string()), &["run", "--server-warmup", "1s"], 3);
    assert_has(&output, &["the database `0`", "gives only `3`"]);
    assert!(server.exists("kept"));
}

#[test]
fn a_server_whose_traffic_cannot_be_read_needs_another_protection() {
    let plans = |scenario: &Value, code| exits(&Bench::new(&scenario.to_string()), &["plan"], code);

    let mut scenario = external("redis", "rediss://127.0.0.1:1");
    assert_has(&plans(&scenario, 2), &["cannot see which databases", r#"other-databases: ["*"]"#]);
    app(&mut scenario)["other-databases"] = json!(["*"]);
    plans(&scenario, 0);

    let mut scenario = external("postgres", "postgres://clerk@127.0.0.1:1/shop?sslmode=require");
    plans(&scenario, 0);
    app(&mut scenario)["env"]["DATABASE_URL"] = "postgres://admin@{{postgres.address}}/a".into();
    assert_has(&plans(&scenario, 2), &["with which account", "{{postgres.user}}"]);
}
