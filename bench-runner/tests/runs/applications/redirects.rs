//! Addresses in the source of an application.

use std::net::TcpListener;
use std::process::Command;

use serde_json::json;
use test_servers::{RedisServer, free_port};

use super::{app, assert_has, exits, prepend, scenario, sells, write};
use crate::support::Bench;

#[test]
fn names_and_numbers_reach_the_backends_and_not_the_real_address() {
    let real = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = real.local_addr().unwrap().port();
    let mut scenario = scenario(Some("mysql"), &["locked"]);
    app(&mut scenario)["env"] = json!({ "REDIS_URL": format!("redis://127.0.0.1:{port}"), "DATABASE_URL": "mysql://shop@db.invalid:1/mall" });
    app(&mut scenario)["redirect"] =
        json!({ format!("localhost:{port}"): "redis", "db.invalid:1": "mysql" });
    app(&mut scenario)["database"] = json!({ "name": "mall", "user": "shop" });
    prepend(&mut scenario, &format!("java Dial.java {port}; node dial.js {port}"));
    let bench = Bench::new(&scenario.to_string());
    write(
        &bench,
        "Dial.java",
        r#"class Dial { public static void main(String[] port) throws Exception {
        new java.net.Socket("localhost", Integer.parseInt(port[0])).close();
        new java.net.Socket("db.invalid", 1).close();
        if (!new java.util.Scanner(new java.io.File("/etc/hosts")).nextLine().endsWith("db.invalid")) System.exit(1);
    } }"#,
    );
    write(&bench, "dial.js", "require('net').connect(process.argv[2], 'localhost', process.exit)");
    sells(&bench);
    real.set_nonblocking(true).unwrap();
    assert!(real.accept().is_err());
}

#[test]
fn a_bypass_gives_the_line_to_add_whether_or_not_its_server_runs() {
    let own = RedisServer::start(&[]);
    for port in [own.port(), free_port()] {
        let mut scenario = scenario(None, &["script"]);
        app(&mut scenario)["env"] = json!({ "REDIS_URL": own.url(), "UNUSED": "{{redis.url}}" });
        app(&mut scenario)["isolate"] = false.into();
        prepend(&mut scenario, &format!("redis-cli -p {port} PING"));

        // After a 5xx, the probe would wait for `start-timeout`.
        super::options(&mut scenario)["request"] = "POST /form?item={{item}}&user={{user}}".into();
        let output = exits(&Bench::new(&scenario.to_string()), &["run"], 3);
        assert_has(&output, &[&format!("redirect: {{ \"localhost:{port}\": redis }}")]);
    }
}

#[test]
fn a_server_is_unused_only_if_no_endpoint_uses_it() {
    let warns = |designs: &[&str]| {
        sells(&Bench::new(&scenario(Some("postgres"), designs).to_string()))
            .contains("has not connected")
    };
    assert_eq!([warns(&["script"]), warns(&["script", "locked"])], [true, false]);
}

#[test]
fn a_program_that_cannot_be_redirected_is_rejected() {
    let mut scenario = scenario(None, &["script"]);
    app(&mut scenario)["redirect"] = json!({ "localhost:1": "redis" });
    prepend(&mut scenario, "unset LD_PRELOAD");
    assert_has(
        &exits(&Bench::new(&scenario.to_string()), &["run"], 3),
        &["`redirect` cannot reach", "python"],
    );

    app(&mut scenario)["command"] = json!(["sh", "-c", "./shop {{port}}"]);
    let bench = Bench::new(&scenario.to_string());
    write(&bench, "shop.go", "package main\nimport _ \"net\"\nfunc main() {}");
    assert!(
        Command::new("go")
            .args(["build", "shop.go"])
            .current_dir(bench.folder.path())
            .status()
            .unwrap()
            .success()
    );
    assert_has(&exits(&bench, &["run"], 3), &["`redirect` cannot reach ./shop"]);
}
