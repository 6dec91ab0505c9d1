//! The drivers of hosts get the controller's variables and files.

use std::fs;

use super::rig::{Rig, exits};
use crate::support::files;

#[test]
fn a_host_sets_only_the_variables_that_it_allows() {
    let mut rig = Rig::loopback(0);
    rig.add_host("--allow-exec 'printenv KEY' --allow-env KEY");
    let run = |env: &str, expected| {
        rig.scenario(&[&format!(
            "strategies: [external: {{ command: [printenv, KEY], env: {env} }}]"
        )]);
        let command = format!(
            "env API=hush-api lockbench run $RIG/scenario.yaml --out $RIG/runs --allow-exec --hosts 1 {}",
            rig.nats()
        );
        let process = rig.spawn(&command);
        exits(process.running, 3, expected);
    };
    run("{ KEY: a, PATH: /tmp }", "with --allow-env PATH");
    let log = "logs/hosts/h0/0-driver-1.log";
    run("{ KEY: 'key ${API}' }", log);
    assert_eq!(fs::read_to_string(rig.bench.latest().join(log)).unwrap(), "key ***\n");
}

#[test]
fn a_host_loads_the_redisson_configuration_of_the_controller() {
    test_servers::reserve_jvm_slot();
    let mut rig = Rig::loopback(0);
    rig.add_host("--allow-driver java-redisson");
    fs::write(rig.hosts[0].home.folder.path().join("team.yaml"), "not: [valid").unwrap();
    let config = "singleServerConfig: { password: hush-team, clientName: '${TEAM:-team-app}' }";
    fs::write(rig.path("team.yaml"), config).unwrap();
    let redis = format!("redis-cli -p {} -a $PW", rig.ports[1]);
    rig.shell(&format!("{redis} config set slowlog-log-slower-than 0 slowlog-max-len 1000"));
    let cells = rig.cells(&[
        "strategies: [java-redisson: { config: team.yaml }]",
        "clients: { instances: 1, workers: 2 }",
        "lock: { lease: 20s, acquire-timeout: 10s }",
        "operations: 100",
    ]);
    assert_eq!(cells[0]["verdict"], "valid");
    assert!(rig.shell(&format!("{redis} slowlog get 1000")).contains("team-app"));
    for file in files(&rig.bench.latest()) {
        let text = String::from_utf8_lossy(&fs::read(&file).unwrap()).into_owned();
        assert!(!text.contains("hush"), "{}", file.display());
    }
}
