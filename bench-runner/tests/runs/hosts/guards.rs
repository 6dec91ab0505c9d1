//! What a controller and a host reject, and where credentials go.

use std::fs;

use async_nats::{Client, ConnectOptions, jetstream};
use futures_util::StreamExt;
use test_servers::free_port;

use super::rig::{Rig, SERVERS, exits};

/// Runs `work` as another client of the rig's broker.
fn as_client<T>(rig: &Rig, work: impl AsyncFnOnce(Client) -> T) -> T {
    let options = ConnectOptions::with_user_and_password("bench".into(), "hush-nats".into());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let client = runtime.block_on(options.connect(format!("127.0.0.1:{}", rig.ports[0])));
    runtime.block_on(work(client.unwrap()))
}

#[test]
fn off_loopback_both_sides_require_tls_and_authentication() {
    let mut rig = Rig::private(0);
    rig.scenario(&[]);
    let at = format!("{SERVERS}:{}", rig.ports[0]);
    let both = |rig: &Rig, flags: &str, code, expected| {
        for command in ["host", "run scenario.yaml --hosts 1"] {
            exits(rig.lockbench(&format!("{command} --wait 0s {flags}")), code, expected);
        }
    };

    both(&rig, "", 2, "pass --nats URL");
    both(&rig, &format!("--nats bench:hush@{at}"), 2, "not a valid URL");
    both(&rig, &format!("--nats nats://bench:hush-nats@{at}"), 2, "use tls://");
    both(&rig, &format!("--nats nats://127.0.0.1:1,{at}"), 2, "use tls://");
    both(&rig, &format!("--nats tls://{at}"), 2, "needs authentication");
    both(&rig, &format!("--nats tls://bench:hush-nats@{at}"), 3, "--nats-ca");
    both(&rig, &rig.nats().replace("ca.crt", "missing"), 2, "not a readable PEM file");
    both(&rig, &rig.nats().replace("hush-nats", "hush-wrong"), 3, "check the credentials");

    rig.start_broker("--jetstream");
    both(&rig, &rig.nats(), 3, "accepts anonymous clients");

    let user = nkeys::KeyPair::new_user();
    fs::write(rig.path("seed"), user.seed().unwrap() + "\n").unwrap();
    fs::write(
        rig.path("users.conf"),
        format!("authorization {{ users: [{{ nkey: {} }}] }}", user.public_key()),
    )
    .unwrap();
    rig.start_broker("--config $RIG/users.conf");
    rig.add_machine(&format!(
        "lockbench host --nats tls://{at} --nats-ca $RIG/ca.crt --nats-nkey $RIG/seed"
    ));

    rig.start_broker("--auth hush/token");
    exits(
        rig.lockbench(&format!(
            "run scenario.yaml --hosts 1 --nats-ca ca.crt --nats tls://hush%2Ftoken@{at}"
        )),
        3,
        "with --jetstream",
    );
}

#[test]
fn scenarios_that_need_one_machine_are_rejected() {
    let rig = Rig::private(1);
    rig.scenario(&["strategies: [redis-lua, control-flock]", "backends: {}"]);
    let output = exits(rig.lockbench("run scenario.yaml --hosts 4"), 2, "control-flock");
    assert!(
        ["backends.redis", "backends.witness", "at least 4"].iter().all(|it| output.contains(it)),
        "{output}"
    );
    exits(rig.lockbench(&format!("run scenario.yaml {}", rig.nats())), 2, "--nats needs --hosts N");
    rig.scenario(&[&rig.backends("").replace(SERVERS, "127.0.0.1")]);
    exits(rig.start(""), 3, "would be a different server on host h0");
    assert!(!rig.path("runs").exists());
}

#[test]
fn missing_busy_duplicate_and_outdated_hosts_are_named() {
    let rig = Rig::loopback(1);
    rig.scenario(&["measure: 1h", "load: [closed: { think: 100ms }]"]);
    let two = format!("run scenario.yaml --hosts 2 {}", rig.nats());
    exits(
        rig.lockbench(&format!("{two} --wait 2s")),
        3,
        "1 of 2 hosts are free in group default (found: h0)",
    );
    exits(rig.start("--group other --wait 0s"), 3, "(found: none)");
    exits(rig.lockbench(&format!("host --name h0 {}", rig.nats())), 2, "already running");
    let running = as_client(&rig, async |client| {
        let mut requests = client.subscribe("lockbench.default.all").await.unwrap();
        let running = rig.lockbench(&two);
        let subject = requests.next().await.unwrap().reply.unwrap();
        client.publish(subject, r#"{"name": "old", "version": "0.0.9"}"#.into()).await.unwrap();
        client.flush().await.unwrap();
        running
    });
    exits(running, 3, "host old runs lockbench 0.0.9");
    let _first = rig.spawn(&format!("lockbench run $RIG/scenario.yaml --hosts 1 {}", rig.nats()));
    rig.until_loaded();
    exits(rig.start("--wait 2s"), 3, "h0 (busy)");
}

#[test]
fn passwords_and_tls_keys_reach_the_hosts_but_not_jetstream() {
    let mut rig = Rig::loopback(2);
    // `--trace` makes the broker log every message. A small payload limit also makes replies span
    // several messages.
    fs::write(rig.path("small.conf"), "max_payload: 10000").unwrap();
    rig.start_broker("--jetstream --user bench --pass hush-nats --trace --config $RIG/small.conf");

    let port = free_port();
    let _redis = rig
        .spawn(&format!(
            "redis-server --bind 127.0.0.1 --port 0 --tls-port {port} --requirepass $PW \
             --tls-ca-cert-file $RIG/ca.crt --tls-cert-file $RIG/tls.crt --tls-key-file \
             $RIG/tls.key"
        ))
        .until("Ready to accept");

    let backends = rig.backends("").replace(
        &format!(":{}", rig.ports[1]),
        &format!(":{port}\n    tls: {{ ca: ca.crt, cert: tls.crt, key: tls.key }}"),
    );
    assert_eq!(
        rig.cells(&[&backends, "clients: { instances: 8, workers: 2 }"])[0]["verdict"],
        "valid"
    );

    let trace = rig.broker.as_ref().unwrap().output();
    let payloads: Vec<_> = trace.lines().filter(|line| line.contains("<<- MSG_PAYLOAD")).collect();
    assert!(payloads.iter().any(|it| it.contains("LBHIST03")));
    for secret in ["hush", "PRIVATE KEY"] {
        let mut carriers = payloads.iter().filter(|it| it.contains(secret)).peekable();
        assert!(carriers.peek().is_some() && carriers.all(|it| it.contains("Prepare")));
    }

    as_client(&rig, async |client| {
        let config = jetstream::stream::Config {
            name: "audit".into(),
            subjects: vec!["lockbench.*.host.h1".into()],
            ..Default::default()
        };
        jetstream::new(client).create_stream(config).await.unwrap();
    });
    exits(rig.start(""), 3, "stream audit captures");
}

#[test]
fn the_hosts_share_a_ceiling() {
    let mut rig = Rig::loopback(0);
    crate::runs::drivers::ceilings::write_chatty(&rig.path(""));
    let command = format!("python3 {}", rig.path("chatty.py").display());
    (0..2).for_each(|_| rig.add_host(&format!("--allow-exec '{command}'")));
    let [_, redis, witness] = rig.ports;
    let run = |options: &str| {
        let program = command.replace(' ', ", ");
        rig.scenario(&[
            &format!(
                "strategies: [external: {{ command: [{program}], options: {{ {options} }} }}]"
            ),
            &format!(
                "backends: {{ witness: 'redis://:${{PW}}@127.0.0.1:{witness}', redis: {{ address: \
                 'redis://:${{PW}}@127.0.0.1:{redis}', ceiling: {{ operations: 800/s, \
                 connections: 24 }} }} }}"
            ),
            "workloads: [lock-only: { keys: 1, hold: 1ms }]",
            "clients: { instances: 2, workers: 2 }",
            "load: [closed: { think: 100ms }]",
            "measure: 10m",
        ]);
        rig.start("--allow-exec")
    };
    exits(run("pings: 500"), 4, "above this host's share (400/s) of the ceiling of 800/s");
    exits(run("idle: 15"), 4, "above this host's share (10) of the ceiling of 24 connections");
}
