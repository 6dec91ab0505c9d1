//! A broker, two Redis servers and hosts with clocks of their own: on loopback, or in a private network.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use test_servers::{eventually, free_port};

use crate::support::{Bench, Ended, Running, command_line, single};

/// The address of all servers in the private network.
pub(super) const SERVERS: &str = "10.77.0.1";
const LOCKBENCH: &str = env!("CARGO_BIN_EXE_lockbench");

/// A process with a directory of its own.
pub(super) struct Process {
    pub(super) running: Running,
    pub(super) home: Bench,
}

impl Process {
    pub(super) fn output(&self) -> String {
        ["stdout", "stderr"]
            .map(|it| fs::read_to_string(self.home.folder.path().join(it)).unwrap())
            .concat()
    }

    pub(super) fn until(mut self, text: &str) -> Self {
        eventually(text, || {
            assert!(
                self.running.child.try_wait().unwrap().is_none(),
                "{}; `scripts/setup tests` installs what is missing",
                self.output()
            );
            self.output().contains(text)
        });
        self
    }

    /// Signals the `lockbench host` process, which is the child of `unshare`.
    pub(super) fn signal_host(&self, signal: Signal) {
        kill(Pid::from_raw(self.running.children()[0].0.cast_signed()), signal).unwrap();
    }
}

pub(super) struct Rig {
    pub(super) hosts: Vec<Process>,
    pub(super) broker: Option<Process>,
    servers: Vec<Process>,
    /// A process that keeps the namespaces of the private network alive.
    network: Option<Process>,
    /// The ports of NATS, the lock server and the resource store.
    pub(super) ports: [u16; 3],
    pub(super) bench: Bench,
}

impl Rig {
    pub(super) fn loopback(hosts: usize) -> Self {
        Self::without_broker(false).with_hosts(hosts)
    }

    /// Each host has a network namespace, and reaches the broker over TLS.
    pub(super) fn private(hosts: usize) -> Self {
        Self::without_broker(true).with_hosts(hosts)
    }

    pub(super) fn without_broker(private: bool) -> Self {
        let ports = [(); 3].map(|()| free_port());
        let mut rig = Self {
            hosts: Vec::new(),
            broker: None,
            servers: Vec::new(),
            network: None,
            ports,
            bench: Bench::new(""),
        };

        if private {
            let setup = format!(
                "ip link set lo up && ip address add {SERVERS} dev lo && echo online && exec sleep 3600"
            );
            rig.network = Some(
                rig.spawn(&format!("unshare --map-root-user --net sh -c '{setup}'"))
                    .until("online"),
            );
        }

        rig.shell(&format!(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=nats \
             -addext subjectAltName=IP:{} -addext basicConstraints=CA:FALSE -keyout tls.key -out \
             tls.crt && cp tls.crt ca.crt",
            rig.address()
        ));

        for port in &ports[1..] {
            rig.servers.push(
                rig.spawn(&format!(
                    "redis-server --bind {} --port {port} --save '' --requirepass hush-redis",
                    rig.address()
                ))
                .until("Ready to accept"),
            );
        }
        rig
    }

    fn with_hosts(mut self, hosts: usize) -> Self {
        self.start_broker("--jetstream --user bench --pass hush-nats");
        (0..hosts).for_each(|_| self.add_host(""));
        self
    }

    fn address(&self) -> &'static str {
        if self.network.is_some() { SERVERS } else { "127.0.0.1" }
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.bench.folder.path().join(name)
    }

    /// A shell command in the network of the servers. `$RIG` is the directory of the rig.
    fn command(&self, line: &str) -> Command {
        let mut command = Command::new("env");
        if let Some(network) = &self.network {
            command.args([
                "nsenter",
                "--user",
                "--net",
                "--preserve-credentials",
                "--target",
                &network.running.child.id().to_string(),
            ]);
        }
        let path = format!(
            "{}:{}:/usr/sbin",
            LOCKBENCH.rsplit_once('/').unwrap().0,
            std::env::var("PATH").unwrap()
        );
        command
            .args(["sh", "-c", line])
            .env("PATH", path)
            .env("RIG", self.path(""))
            .env("PW", "hush-redis");
        command
    }

    pub(super) fn try_shell(&self, line: &str) -> Result<String, String> {
        let output = self.command(line).current_dir(self.path("")).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
    }

    pub(super) fn shell(&self, line: &str) -> String {
        self.try_shell(line).unwrap_or_else(|error| panic!("{line}: {error}"))
    }

    pub(super) fn spawn(&self, line: &str) -> Process {
        let home = Bench::new("");
        Process { running: home.spawn(&mut self.command(&format!("exec {line}"))), home }
    }

    pub(super) fn start_broker(&mut self, flags: &str) {
        self.broker = None;
        let tls = if self.network.is_some() {
            "--tls --tlscert $RIG/tls.crt --tlskey $RIG/tls.key"
        } else {
            ""
        };
        let line = format!(
            "nats-server --addr {} --port {} --store_dir $RIG/jetstream {tls} {flags}",
            self.address(),
            self.ports[0]
        );
        self.broker = Some(self.spawn(&line).until("Server is ready"));
    }

    /// The flags that reach the broker.
    pub(super) fn nats(&self) -> String {
        let scheme =
            if self.network.is_some() { "--nats-ca $RIG/ca.crt --nats tls" } else { "--nats nats" };
        format!("{scheme}://bench:hush-nats@{}:{}", self.address(), self.ports[0])
    }

    pub(super) fn add_host(&mut self, flags: &str) {
        let cache = concat!(env!("CARGO_TARGET_TMPDIR"), "/driver-cache");
        self.add_machine(&format!(
            "env XDG_CACHE_HOME={cache} lockbench host {} --name h{} {flags}",
            self.nats(),
            self.hosts.len()
        ));
    }

    /// Runs a host's command with a clock that is 0 s, 1 s or one day ahead.
    pub(super) fn add_machine(&mut self, line: &str) {
        let number = self.hosts.len();
        let own = if self.network.is_some() { "--net" } else { "--map-root-user" };
        let host = self.spawn(&format!(
            "unshare {own} --time --monotonic {} --kill-child {line}",
            [0, 1, 86_400][number % 3]
        ));
        if self.network.is_some() {
            let pid = host.running.child.id();
            eventually("the host has its namespace", || {
                command_line(pid).first().is_some_and(|it| it == "unshare")
                    && !host.running.children().is_empty()
            });
            let net = format!("10.77.{}", number + 1);
            self.shell(&format!(
                "ip link add h{number} up type veth peer eth0 netns {pid} && ip address add \
                 {net}.1/24 dev h{number}"
            ));
            self.shell(&format!(
                "nsenter --net --target {pid} sh -c 'ip link set lo up && ip link set eth0 up && \
                 ip address add {net}.2/24 dev eth0 && ip route add default via {net}.1'"
            ));
        }
        self.hosts.push(host.until("is ready"));
    }

    /// The `backends` of a scenario, with `more` of them.
    pub(super) fn backends(&self, more: &str) -> String {
        let [_, redis, witness] = self.ports.map(|port| {
            format!(
                "\n    address: redis://{}:{port}\n    password: ${{PW}}\n    disposable: \
                 true\n    ceiling: {{ operations: 5000000/s, connections: 500 }}",
                self.address()
            )
        });
        format!("backends:\n  redis:{redis}\n  witness:{witness}\n  {more}")
    }

    /// Writes a scenario with these lines, and defaults for the rest.
    pub(super) fn scenario(&self, lines: &[&str]) {
        let backends = self.backends("");
        let defaults = [
            &backends,
            "workloads: [serial-number: { series: 1, work: 2ms }]",
            "load: [closed: { think: 2ms }]",
            "clients: { instances: 3, workers: 2 }",
            "lock: { lease: 5s, acquire-timeout: 1s }",
        ];
        let unset = defaults
            .into_iter()
            .filter(|it| !lines.iter().any(|line| line.split(':').next() == it.split(':').next()));
        fs::write(
            self.path("scenario.yaml"),
            single::scenario(&unset.chain(lines.iter().copied()).collect::<Vec<_>>()),
        )
        .unwrap();
    }

    pub(super) fn lockbench(&self, arguments: &str) -> Running {
        self.bench.spawn(&mut self.command(&format!("exec lockbench {arguments}")))
    }

    /// Starts the scenario on three hosts, or on all if there are fewer.
    pub(super) fn start(&self, flags: &str) -> Running {
        self.lockbench(&format!(
            "run scenario.yaml --details {} --hosts {} {flags}",
            self.nats(),
            self.hosts.len().clamp(1, 3)
        ))
    }

    /// Runs a scenario that must pass, and returns its cells.
    pub(super) fn cells(&self, lines: &[&str]) -> Vec<Value> {
        self.scenario(lines);
        exits(self.start("--allow-exec"), 0, "Load hosts");
        self.bench.run_json()["cells"].as_array().unwrap().clone()
    }

    pub(super) fn resource_keys(&self) -> String {
        self.shell(&format!("redis-cli -h {} -p {} -a $PW keys '*'", self.address(), self.ports[2]))
    }

    /// Waits until operations reach the resource store.
    pub(super) fn until_loaded(&self) {
        eventually("the load has begun", || self.resource_keys().contains(":seq"));
    }
}

/// Asserts the exit code, a part of the output, and that it shows no password.
pub(super) fn exits(running: Running, code: i32, expected: &str) -> String {
    let Ended { code: actual, stdout, stderr } = running.ends();
    let output = stdout + &stderr;
    assert!(
        actual == Some(code) && output.contains(expected) && !output.contains("hush"),
        "{actual:?}, expected {code} and `{expected}`: {output}"
    );
    output
}
