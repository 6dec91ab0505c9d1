//! The manifests of `lockbench kubernetes`.

use std::fs;

use serde_json::{Value, json};
use test_servers::{eventually, within};

use super::rig::{Process, Rig, SERVERS, exits};

const PRINT: &str = "kubernetes scenario.yaml --hosts 3 --image lockbench:test";
const KUBECTL: &str = "kubectl --kubeconfig config --cache-dir cache";

/// A scenario with TLS files, a variable with a default, and both kinds of driver.
fn elaborate(rig: &Rig) {
    let backends = rig
        .backends("")
        .replace(&format!(":{}", rig.ports[2]), ":${STORE_PORT:-6380}\n    tls: { ca: ./ca.crt }");
    rig.scenario(&[
        &backends,
        "name: '秒杀: no'",
        "slo: { response: 1s }",
        "strategies: [java-redisson, external: { command: [./run, $(HOME)] }]",
    ]);
}

#[test]
fn credentials_are_references_to_secrets() {
    let rig = Rig::without_broker(true);
    elaborate(&rig);
    exits(rig.lockbench(PRINT), 2, "pass --allow-exec");

    let yaml =
        exits(rig.lockbench(&format!("{PRINT} --allow-exec")), 0, "--from-file=file-0=./ca.crt");
    assert_eq!(yaml, rig.shell(&format!("env -u PW lockbench {PRINT} --allow-exec")));

    let objects: Vec<Value> = serde_saphyr::from_multiple(&yaml).unwrap();
    assert_eq!(
        objects[0]["data"]["scenario.yaml"],
        fs::read_to_string(rig.path("scenario.yaml")).unwrap()
    );

    let [hosts, controller] =
        [4, 5].map(|it| &objects[it]["spec"]["template"]["spec"]["containers"][0]);
    assert!(
        hosts["command"].as_array().unwrap().ends_with(&[
            json!("--allow-driver=java-redisson"),
            json!("--allow-exec=./run '$$(HOME)'")
        ]),
        "{hosts}"
    );

    for (index, key, optional) in [(0, "PW", false), (1, "STORE_PORT", true)] {
        assert_eq!(
            controller["env"][index]["valueFrom"]["secretKeyRef"],
            json!({ "name": "lockbench-env", "key": key, "optional": optional })
        );
    }
    assert_eq!(controller["volumeMounts"][4]["mountPath"], "/lockbench/home/ca.crt");

    exits(rig.lockbench(&format!("{PRINT} --allow-exec -- --target 5/s")), 2, "flags after `--`");
    for (old, new, problem) in [
        ("${PW}", "hush-redis", "contains credentials"),
        ("${PW}", "${PW:-hush}", "contains credentials"),
        (SERVERS, "localhost", "pods cannot reach"),
    ] {
        rig.scenario(&[&rig.backends("").replace(old, new)]);
        exits(rig.lockbench(PRINT), 2, problem);
    }
}

#[test]
fn the_controller_gets_the_arrivals_of_a_log_without_its_keys() {
    let rig = Rig::without_broker(true);
    fs::write(rig.path("orders.csv"), "at,buyer\n1762891200001,li\n1762891200501,wei\n").unwrap();
    rig.scenario(&[&rig.backends(""), "load: [replay: { file: orders.csv, key: buyer }]"]);
    let objects: Vec<Value> =
        serde_saphyr::from_multiple(&exits(rig.lockbench(PRINT), 0, "")).unwrap();

    let controller = &objects[5]["spec"]["template"]["spec"]["containers"][0];
    let mount = controller["volumeMounts"].as_array().unwrap().last().unwrap();
    let variable = &controller["env"][0];
    let [key, path, name, folder] =
        [&mount["subPath"], &mount["mountPath"], &variable["name"], &variable["value"]]
            .map(|it| it.as_str().unwrap());
    fs::write(rig.path("encoded"), objects[0]["binaryData"][key].as_str().unwrap()).unwrap();

    let pod = format!("rm orders.csv; mkdir -p $(dirname .{path}); base64 -d encoded > .{path}");
    let plan = rig.shell(&format!("{pod}; {name}=.{folder} lockbench plan scenario.yaml"));
    assert!(plan.contains("about 2 operations") && !plan.contains("wei"), "{plan}");
}

#[test]
fn drivers_get_their_variables_and_configurations() {
    let rig = Rig::without_broker(true);
    let public =
        "singleServerConfig:\n  password: ${TEAM}\ncodec: !<org.redisson.codec.Kryo5Codec> {}\n";
    fs::write(rig.path("public.yaml"), public).unwrap();
    fs::write(rig.path("private.yaml"), "singleServerConfig: { password: hush }").unwrap();
    rig.scenario(&[
        "name: checkout@peak",
        "strategies: [java-redisson: { config: public.yaml }, java-redisson: { config: \
         private.yaml }, external: { command: [./run], env: { KEY: '${API}' } }]",
    ]);
    let print = rig.lockbench(&format!("{PRINT} --allow-exec"));
    let yaml = exits(print, 0, "--from-file=file-0=private.yaml");
    let objects: Vec<Value> = serde_saphyr::from_multiple(&yaml).unwrap();
    assert_eq!(objects[0]["data"]["config-0"], public);
    let [hosts, controller] =
        [4, 5].map(|it| &objects[it]["spec"]["template"]["spec"]["containers"][0]);
    assert!(hosts["command"].as_array().unwrap().contains(&json!("--allow-env=KEY")), "{hosts}");
    assert_eq!([0, 1, 2].map(|it| &controller["env"][it]["name"]), ["API", "PW", "TEAM"]);
    assert_eq!(
        [4, 5].map(|it| &controller["volumeMounts"][it]["mountPath"]),
        ["/lockbench/home/private.yaml", "/lockbench/home/public.yaml"]
    );
}

/// An API server with the controllers that create pods, and no node.
fn control_plane(rig: &Rig) -> [Process; 3] {
    assert!(
        rig.try_shell("command -v kube-apiserver").is_ok(),
        "kube-apiserver is missing: `make test-full` installs it"
    );

    fs::write(rig.path("tokens"), "token,admin,admin,system:masters").unwrap();
    let cluster =
        format!("set-cluster test --server https://{SERVERS}:6443 --certificate-authority ca.crt");
    for setting in [
        &cluster,
        "set-credentials test --token token",
        "set-context test --cluster test --user test",
        "use-context test",
    ] {
        rig.shell(&format!("{KUBECTL} config {setting}"));
    }

    let etcd = rig.spawn("etcd");
    let api = rig.spawn(&format!(
        "kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address {SERVERS} \
         --tls-cert-file $RIG/tls.crt --tls-private-key-file $RIG/tls.key --token-auth-file \
         $RIG/tokens --service-account-issuer test --service-account-key-file $RIG/tls.crt \
         --service-account-signing-key-file $RIG/tls.key"
    ));
    let api = api.until("Serving securely");

    let restrict =
        format!("{KUBECTL} label namespace default pod-security.kubernetes.io/enforce=restricted");
    within(3 * test_servers::PATIENCE, "the API server is ready", || {
        rig.try_shell(&format!("{KUBECTL} get --raw /readyz && {restrict}")).is_ok()
    });

    [
        etcd,
        api,
        rig.spawn(
            "kube-controller-manager --kubeconfig $RIG/config --leader-elect=false --secure-port \
             0 --controllers job,deployment,replicaset,serviceaccount",
        ),
    ]
}

mod slow {
    use super::*;

    #[test]
    fn an_api_server_creates_pods_whose_commands_complete_the_run() {
        let mut rig = Rig::without_broker(true);
        let _cluster = control_plane(&rig);
        let apply = format!("{KUBECTL} apply --validate=strict --warnings-as-errors --filename");

        elaborate(&rig);
        rig.shell(&format!(
            "lockbench {PRINT} --allow-exec --capacity -- --target 5/s | {apply} - --dry-run=server"
        ));

        // The command that the manifests name takes a recording that is too large for an annotation.
        let rows = r#"BEGIN { print "at,sku,took_ms"; for (i = 0; i < 30000; i++) printf "%.6f,s%d,%.3f\n", 1772445600 + 60 * rand(), 500 * rand(), 30 * rand() }"#;
        fs::write(rig.path("rows.awk"), rows).unwrap();
        let replay = "load: [replay: { file: orders.csv, time: at, key: sku, work: took_ms }]";
        rig.scenario(&[replay, "workloads: [lock-only]"]);
        rig.shell(&format!("awk -f rows.awk >orders.csv && lockbench {PRINT} >FILE"));
        assert!(fs::metadata(rig.path("FILE")).unwrap().len() > 256 << 10);
        let named = rig.shell(&format!("sed -n 's/^# Then run: kubectl/{KUBECTL}/p' FILE"));
        assert!(rig.shell(&format!("{} --dry-run=server", named.trim())).contains("configmap/"));

        rig.scenario(&[]);
        rig.shell(&format!(
            "lockbench {PRINT} >run.yaml && sed -n 's/^#   kubectl/{KUBECTL}/p' run.yaml | sh -e"
        ));

        // A misspelt field must be rejected, or the validation would prove nothing.
        let misspelt = rig.try_shell(&format!(
            "sed s/backoffLimit/backofLimit/ run.yaml | {apply} - --dry-run=server"
        ));
        assert!(misspelt.unwrap_err().contains("backofLimit"));

        rig.shell(&format!("{apply} run.yaml"));
        let get = |what: &str| {
            serde_json::from_str::<Value>(
                &rig.shell(&format!("{KUBECTL} get {what} --output json")),
            )
            .unwrap()
        };
        eventually("the pods exist", || get("pods")["items"][4].is_object());

        // In place of a kubelet: volumes are directories, and the Service is an address.
        let scenario = get("configmap lockbench-scenario")["data"]["scenario.yaml"].clone();
        rig.shell("mkdir nats scenario && cp ca.crt tls.crt tls.key nats");
        fs::write(rig.path("scenario/scenario.yaml"), scenario.as_str().unwrap()).unwrap();

        let pods = get("pods");
        let [controller, hosts @ .., nats] = [0, 1, 2, 3, 4].map(|number| {
            let pod = &pods["items"][number];
            let words: Vec<String> =
                serde_json::from_value(pod["spec"]["containers"][0]["command"].clone()).unwrap();
            let index =
                pod["metadata"]["annotations"]["batch.kubernetes.io/job-completion-index"].as_str();
            words
                .join(" ")
                .replace("lockbench-nats", SERVERS)
                .replace("/lockbench/", "$RIG/")
                .replace("$(JOB_COMPLETION_INDEX)", index.unwrap_or_default())
        });

        let controller = rig
            .spawn(&format!("unshare --pid --mount-proc --kill-child {controller}"))
            .until("waiting");
        let _nats = rig.spawn(&nats);
        for host in hosts {
            rig.add_machine(&format!("--pid --mount-proc {host}"));
        }

        exits(controller.running, 0, "Load hosts: 3");
        for host in std::mem::take(&mut rig.hosts) {
            exits(host.running, 0, "");
        }
        exits(rig.lockbench("report results/latest --details"), 0, "host host-2:");
    }
}
