//! What an application needs before it can sell.

use serde_json::json;
use test_servers::eventually;

use super::{app, assert_has, exits, options, scenario, sells, with_consumer, write};
use crate::support::{Bench, alive};

#[test]
fn errors_during_the_start_are_waited_for() {
    sells(&Bench::new(&scenario(None, &["warming"]).to_string()));
}

#[test]
fn managed_servers_have_passwords_also_under_plain_load() {
    for database in ["mysql", "postgres"] {
        let mut scenario = scenario(Some(database), &["locked"]);
        let url = "DB://{{DB.user}}:{{DB.password}}@{{DB.address}}/{{DB.database}}"
            .replace("DB", database);
        app(&mut scenario)["env"] = json!({ "DATABASE_URL": url, "REDIS_URL": "redis://:{{redis.password}}@{{redis.address}}?protocol=2" });
        let schema = app(&mut scenario)["schema"].take();
        app(&mut scenario)["schema"] =
            json!([schema, { "command": ["test", "-n", format!("{{{{{database}.password}}}}")] }]);
        scenario["gates"] = json!([]);
        let output = exits(
            &Bench::new(&scenario.to_string()),
            &["run", "--server-warmup", "1s", "--details"],
            0,
        );
        assert_has(&output, &["reaches redis through a proxy"]);
    }
}

#[test]
fn a_companion_finds_its_group_stores_the_orders_and_is_ended() {
    let bench = Bench::new(&with_consumer("0").to_string());
    sells(&bench);
    let log = std::fs::read_to_string(bench.latest().join("logs/app-consumer.log")).unwrap();
    eventually("it has ended", || !alive(log.trim().parse().unwrap()));
}

#[test]
fn a_companion_that_exits_is_named_with_its_log() {
    let mut scenario = with_consumer("0");
    app(&mut scenario)["processes"]["consumer"] = json!(["sh", "-c", "echo no queue; exit 7"]);
    options(&mut scenario)["settle"] = "2s".into();
    assert_has(
        &exits(&Bench::new(&scenario.to_string()), &["run"], 3),
        &["its companion `consumer` exited with code 7", "no queue"],
    );
}

#[test]
fn the_build_of_an_audited_directory_is_found_there() {
    let mut scenario = scenario(None, &["script"]);
    app(&mut scenario)["build"] = json!(["sh", "./build.sh"]);
    let bench = Bench::new("");
    write(&bench, "shop/scenario.yaml", scenario.to_string());
    write(&bench, "shop/build.sh", "exit 42");

    let ended = bench.command(&["audit", "shop", "--allow-exec"]).ends();
    assert_has(&ended.stderr, &["the `build` command `sh` exited with code 42"]);
}
