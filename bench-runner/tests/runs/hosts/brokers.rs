//! NATS brokers with account limits, permissions and several nodes.

use std::fs;

use test_servers::free_port;

use super::rig::{Rig, exits};
use crate::runs::output::debug_log::assert_steps;

/// The subjects of docs/reference/hosts.md.
const PUBLISH: [&str; 8] = [
    "lockbench.default.>",
    "_INBOX.>",
    "$O.>",
    "$JS.API.STREAM.NAMES",
    "$JS.API.STREAM.INFO.*",
    "$JS.API.STREAM.CREATE.*",
    "$JS.API.STREAM.PURGE.*",
    "$JS.API.DIRECT.GET.>",
];

fn start_account(rig: &mut Rig, limits: &str, publish: &[&str], subscribe: &[&str]) {
    let user = format!(
        "user: bench, password: hush-nats, permissions: {{ publish: {publish:?}, subscribe: {subscribe:?} }}"
    );
    let account =
        format!("accounts {{ shop {{ jetstream: {{ {limits} }}, users: [{{ {user} }}] }} }}");
    fs::write(rig.path("account.conf"), account).unwrap();
    rig.start_broker("--jetstream --config $RIG/account.conf");
}

#[test]
fn the_documented_subjects_are_enough_in_an_account_with_limits() {
    let mut rig = Rig::without_broker(false);
    let limits = "max_file: 20M, max_bytes_required: true, max_consumers: 1, max_streams: 1";
    start_account(&mut rig, limits, &PUBLISH, &PUBLISH[..2]);
    (0..2).for_each(|_| rig.add_host(""));
    assert_eq!(rig.cells(&["trials: 2", "measure: 500ms"])[0]["verdict"], "valid");
    exits(rig.start("--group other"), 3, "raise the JetStream limits");
}

#[test]
fn a_missing_permission_is_named_before_any_load() {
    let mut rig = Rig::without_broker(false);
    rig.scenario(&[]);
    for missing in ["$JS.API.STREAM.CREATE.*", "$O.>", "$JS.API.STREAM.PURGE.*"] {
        let rest: Vec<_> = PUBLISH.into_iter().filter(|it| *it != missing).collect();
        rig.hosts.clear();
        start_account(&mut rig, "max_file: 1G", &rest, &PUBLISH[..2]);
        rig.add_host("");
        exits(rig.start(""), 3, &format!("Publish to \"{}", missing.trim_end_matches(['*', '>'])));
        assert!(!rig.path("runs").exists());
    }
    rig.hosts.clear();
    start_account(&mut rig, "max_file: 1G", &PUBLISH, &["_INBOX.>"]);
    let host = rig.lockbench(&format!("host {}", rig.nats()));
    exits(host, 3, "Subscription to \"lockbench.default.");
}

#[test]
fn debug_log_of_controller_and_host_shows_orders_and_no_secret() {
    let mut rig = Rig::loopback(0);
    rig.add_host("-vv");
    rig.scenario(&[]);
    let controller = exits(rig.start("-vv"), 0, "Load hosts");
    let steps = ["connecting to NATS", "claiming a host host=h0", "order=run", "releasing a host"];
    assert_steps(&controller, &steps);
    let host = rig.hosts.remove(0).until("released by the controller").output();
    assert_steps(&host, &["NATS: connected", "claimed by", "order=prepare", "agent ready"]);
    assert!(!host.contains("hush"), "{host}");
}

mod slow {
    use super::*;

    #[test]
    fn a_cluster_serves_runs_after_losing_any_node() {
        let mut rig = Rig::without_broker(false);
        let ports = [(); 3].map(|()| (free_port(), free_port()));
        let routes = ports.map(|it| format!("nats://127.0.0.1:{}", it.1)).join(",");
        let start = |rig: &Rig, node: usize| {
            let (port, route) = ports[node];
            rig.spawn(&format!(
                "nats-server --name n{node} --addr 127.0.0.1 --port {port} --jetstream --store_dir \
             $RIG/n{node} --user bench --pass hush-nats --cluster_name c --cluster \
             nats://127.0.0.1:{route} --routes {routes}"
            ))
            .until("Server is ready")
        };

        let urls = ports.map(|it| format!("nats://bench:hush-nats@127.0.0.1:{}", it.0)).join(",");
        let mixed = urls.replacen("bench", "other", 1);
        exits(rig.lockbench(&format!("host --nats {mixed}")), 2, "differ in scheme or credentials");

        // With two nodes up, the bucket has no replicas. One of the later runs finds it offline.
        let mut nodes = [Some(start(&rig, 0)), Some(start(&rig, 1)), None];
        rig.add_machine(&format!("lockbench host --nats {urls}"));
        rig.scenario(&["measure: 300ms"]);
        let run = |rig: &Rig| {
            exits(rig.lockbench(&format!("run scenario.yaml --hosts 1 --nats {urls}")), 0, "");
        };
        run(&rig);

        let stores =
            |node| rig.path(&format!("n{node}/jetstream/$G/streams/OBJ_lockbench-default"));
        let owner = (0..2).find(|node| stores(*node).exists()).unwrap();
        nodes[2] = Some(start(&rig, 2));
        run(&rig);

        nodes[owner] = None;
        run(&rig);
    }
}
