//! The Kubernetes objects of one distributed run.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use anyhow::Result;
use history::arrivals::recording::Recording;
use itertools::Itertools;
use plan::Plan;
use serde_json::{Value, json};
use text::escape::{plain, shell};

use crate::cli::arguments::KubernetesArgs;
use crate::cli::usage::RECORDINGS_VARIABLE;
use crate::planning::{estimates, second_look};
use crate::scenario::syntax::yaml;

const NATS_IMAGE: &str = "nats:2.11.9-alpine";
/// Where every pod mounts the certificate for NATS.
const TLS: &str = "/lockbench/nats";
/// The user id that the Dockerfile sets. `HOME` is that user's home directory.
const USER: u32 = 65532;
const HOME: &str = "/lockbench/home";
/// Where the controller finds the recordings of its logs.
const LOGS: &str = "/lockbench/logs";

/// The deadline of a Job is this multiple of the planned duration, plus the margins below.
const DEADLINE_FACTOR: u64 = 3;
const DEADLINE_MARGIN_SECONDS: u64 = 3600;
/// The further margin for the capacity search of each cell.
const SEARCH_SECONDS_PER_CELL: u64 = 1800;

/// Without `--server-side`, kubectl copies each object into an annotation, which holds only 256 KiB.
const APPLY: &str = "# Then run: kubectl apply --server-side -f FILE\n";

pub(super) struct Manifests<'a> {
    pub(super) args: &'a KubernetesArgs,
    pub(super) plan: &'a Plan,
    /// The scenario text, without secrets.
    pub(super) scenario: String,
    pub(super) variables: BTreeSet<String>,
    /// The paths of the scenario's TLS files, and of driver configurations with secrets.
    pub(super) files: Vec<String>,
    /// The paths and texts of the driver configurations without secrets. A driver is an external
    /// process that runs a lock.
    pub(super) configs: Vec<(String, String)>,
    /// The files of the replayed windows, in Base64. They stand for the logs.
    pub(super) recordings: Vec<String>,
}

impl Manifests<'_> {
    pub(super) fn yaml(&self) -> Result<String> {
        // The volume has room for twice the estimated histories, plus 10 GiB.
        let gibibytes = 10 + (estimates::history_bytes(self.plan) >> 29);
        let claim = json!({ "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": format!("{gibibytes}Gi") } } });
        let service = json!({ "selector": self.labels("nats"), "ports": [{ "port": 4222 }] });
        let mut texts = json!({ "scenario.yaml": self.scenario });
        for (index, (_, text)) in self.configs.iter().enumerate() {
            texts[format!("config-{index}")] = text.clone().into();
        }

        let objects = [
            ("v1", "ConfigMap", "scenario", texts),
            ("v1", "PersistentVolumeClaim", "results", claim),
            ("v1", "Service", "nats", service),
            ("apps/v1", "Deployment", "nats", self.broker()),
            ("batch/v1", "Job", "hosts", self.hosts()?),
            ("batch/v1", "Job", "controller", self.controller()),
        ];

        let mut yaml = self.secrets() + APPLY;
        for (version, kind, role, body) in objects {
            let metadata = json!({ "name": self.name(role), "labels": self.labels(role) });
            let mut object = json!({ "apiVersion": version, "kind": kind, "metadata": metadata });
            object[if kind == "ConfigMap" { "data" } else { "spec" }] = body;
            for (index, file) in self.recordings.iter().enumerate().filter(|_| kind == "ConfigMap")
            {
                object["binaryData"][format!("recording-{index}")] = file.clone().into();
            }
            yaml.extend(["---\n", &yaml::write(&object)?]);
        }
        Ok(yaml)
    }

    /// A YAML comment with the commands that create the Secrets.
    fn secrets(&self) -> String {
        let variables =
            self.variables.iter().map(|it| format!("--from-literal={it}=\"${it}\"")).join(" ");
        let files = self
            .files
            .iter()
            .enumerate()
            .map(|(index, path)| format!("--from-file=file-{index}={}", shell(path)))
            .join(" ");
        let keys = [
            ("nats", "--from-file=ca.crt --from-file=tls.crt --from-file=tls.key".to_owned()),
            ("env", variables),
            ("tls", files),
        ];

        let command = |(role, keys): &(&str, String)| {
            format!("#   kubectl create secret generic {} {}\n", self.name(role), plain(keys))
        };
        let commands = keys.iter().filter(|(_, keys)| !keys.is_empty()).map(command).join("");
        format!(
            "# Create these Secrets first. tls.crt is a server and client certificate for {}.\n{commands}",
            self.name("nats")
        )
    }

    fn name(&self, role: &str) -> String {
        format!("{}-{role}", self.args.name)
    }

    fn labels(&self, role: &str) -> Value {
        json!({ "app.kubernetes.io/instance": self.args.name, "app.kubernetes.io/component": role })
    }

    /// A pod that meets the `restricted` Pod Security Standard.
    fn pod(&self, role: &str, image: &str, command: &[String]) -> Value {
        let mut pod = json!({
            "metadata": { "labels": self.labels(role) },
            "spec": {
                "automountServiceAccountToken": false,
                "enableServiceLinks": false,
                "securityContext": {
                    "runAsNonRoot": true,
                    "runAsUser": USER,
                    "fsGroup": USER,
                    "seccompProfile": { "type": "RuntimeDefault" },
                },
                "containers": [{
                    "name": role,
                    "image": image,
                    "command": command,
                    // A CPU limit would throttle the load and distort latencies.
                    "resources": { "requests": { "cpu": "1", "memory": "512Mi" } },
                    "securityContext": {
                        "allowPrivilegeEscalation": false,
                        "capabilities": { "drop": ["ALL"] },
                    },
                }],
            },
        });
        mount(&mut pod, "nats", json!({ "secret": { "secretName": self.name("nats") } }));
        pod
    }

    fn broker(&self) -> Value {
        let command = words(&format!(
            "nats-server --jetstream --store_dir /lockbench/data --tlsverify --tlscacert {TLS}/ca.crt --tlscert {TLS}/tls.crt --tlskey {TLS}/tls.key"
        ));
        let mut pod = self.pod("nats", NATS_IMAGE, &command);
        mount(&mut pod, "data", json!({ "emptyDir": {} }));
        json!({
            "selector": { "matchLabels": self.labels("nats") },
            "strategy": { "type": "Recreate" },
            "template": pod,
        })
    }

    fn lockbench(&self, command: &str) -> Vec<String> {
        words(&format!(
            "lockbench {command} --wait 10m --nats tls://{}:4222 --nats-ca {TLS}/ca.crt --nats-cert {TLS}/tls.crt --nats-key {TLS}/tls.key",
            self.name("nats")
        ))
    }

    /// A Job that never restarts a pod: the loss of a load host must show in the result.
    fn job(&self, mut pod: Value) -> Value {
        let search = if self.args.capacity {
            SEARCH_SECONDS_PER_CELL * self.plan.cells.len() as u64
        } else {
            0
        };
        let planned = estimates::duration(self.plan, 1)
            .saturating_add(second_look::budget(self.plan))
            .as_secs();

        pod["spec"]["restartPolicy"] = "Never".into();
        pod["spec"]["containers"][0]["workingDir"] = HOME.into();
        let deadline = planned
            .saturating_mul(DEADLINE_FACTOR)
            .saturating_add(DEADLINE_MARGIN_SECONDS + search);
        json!({
            "backoffLimit": 0,
            "activeDeadlineSeconds": deadline,
            "ttlSecondsAfterFinished": 86400,
            "template": pod,
        })
    }

    fn hosts(&self) -> Result<Value> {
        // A host is allowed exactly the drivers, commands and variables of this plan.
        let mut allowed = BTreeSet::new();
        for cell in self.plan.resolved() {
            let Some(driver) = cell.strategy.driver() else { continue };
            allowed.insert(match driver.command() {
                None => format!("--allow-driver={}", cell.entry.name),
                Some((words, _)) => {
                    format!("--allow-exec={}", shlex::try_join(words.iter().map(String::as_str))?)
                }
            });
            allowed.extend(driver.env.keys().map(|name| format!("--allow-env={name}")));
        }

        let mut command = self.lockbench("host --once --name host-$(JOB_COMPLETION_INDEX)");
        command.extend(allowed.iter().map(|it| literal(it)));

        let mut pod = self.pod("hosts", &self.args.image, &command);
        let spread = |key| {
            json!({
                "topologyKey": key,
                "maxSkew": 1,
                "whenUnsatisfiable": "ScheduleAnyway",
                "labelSelector": { "matchLabels": self.labels("hosts") },
            })
        };
        pod["spec"]["topologySpreadConstraints"] =
            ["topology.kubernetes.io/zone", "kubernetes.io/hostname"].map(spread).into();

        let mut job = self.job(pod);
        job["completionMode"] = "Indexed".into();
        job["completions"] = self.args.hosts.into();
        job["parallelism"] = self.args.hosts.into();
        Ok(job)
    }

    pub(super) fn controller_command(&self) -> Vec<String> {
        let KubernetesArgs { capacity, hosts, allow_exec, flags, .. } = self.args;
        let verb = if *capacity { "capacity" } else { "run" };
        let mut command = self.lockbench(&format!(
            "{verb} /lockbench/scenario/scenario.yaml --out /lockbench/results --hosts {hosts}"
        ));
        if *allow_exec {
            command.push("--allow-exec".to_owned());
        }
        command.extend(flags.iter().map(|it| literal(it)));
        command
    }

    fn controller(&self) -> Value {
        let mut pod = self.pod("controller", &self.args.image, &self.controller_command());
        mount(&mut pod, "scenario", json!({ "configMap": { "name": self.name("scenario") } }));
        mount(
            &mut pod,
            "results",
            json!({ "persistentVolumeClaim": { "claimName": self.name("results") } }),
        );
        if !self.files.is_empty() {
            mount(&mut pod, "tls", json!({ "secret": { "secretName": self.name("tls") } }));
        }

        // Each file appears at the path that the scenario gives for it.
        let container = &mut pod["spec"]["containers"][0];
        for (index, path) in self.files.iter().enumerate() {
            push(
                &mut container["volumeMounts"],
                json!({ "name": "tls", "subPath": format!("file-{index}"), "mountPath": in_pod(path) }),
            );
        }
        for (index, (path, _)) in self.configs.iter().enumerate() {
            push(
                &mut container["volumeMounts"],
                json!({ "name": "scenario", "subPath": format!("config-{index}"), "mountPath": in_pod(path) }),
            );
        }

        for index in 0..self.recordings.len() {
            let path = Path::new(LOGS).join(Recording::place_of(index));
            let key = format!("recording-{index}");
            let mount = json!({ "name": "scenario", "subPath": key, "mountPath": path });
            push(&mut container["volumeMounts"], mount);
        }
        if !self.recordings.is_empty() {
            push(&mut container["env"], json!({ "name": RECORDINGS_VARIABLE, "value": LOGS }));
        }

        for name in &self.variables {
            // A variable that never appears as plain `${NAME}` may have a default.
            let optional = !self.scenario.contains(&format!("${{{name}}}"));
            let secret = json!({ "name": self.name("env"), "key": name, "optional": optional });
            push(
                &mut container["env"],
                json!({ "name": name, "valueFrom": { "secretKeyRef": secret } }),
            );
        }
        self.job(pod)
    }
}

/// Adds `volume` to `pod` at `/lockbench/NAME`.
fn mount(pod: &mut Value, name: &str, mut volume: Value) {
    volume["name"] = name.into();
    push(&mut pod["spec"]["volumes"], volume);
    push(
        &mut pod["spec"]["containers"][0]["volumeMounts"],
        json!({ "name": name, "mountPath": format!("/lockbench/{name}") }),
    );
}

fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        _ => *list = Value::Array(vec![item]),
    }
}

/// Where the controller's pod looks for `path`.
fn in_pod(path: &str) -> PathBuf {
    let mut absolute = PathBuf::new();
    for part in Path::new(HOME).join(path).components() {
        if part == Component::ParentDir {
            absolute.pop();
        } else {
            absolute.push(part);
        }
    }
    absolute
}

fn words(text: &str) -> Vec<String> {
    text.split(' ').map(str::to_owned).collect()
}

/// Keeps the kubelet from expanding `$(NAME)` in `word`.
fn literal(word: &str) -> String {
    word.replace('$', "$$")
}
