//! A direct connection to the Redisson driver, so that one JVM can load many configurations.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use test_servers::{RedisServer, eventually};

use crate::support::{Bench, files};

pub(super) struct Session {
    driver: Child,
    socket: BufReader<UnixStream>,
}

impl Session {
    /// Starts the driver of `version` that a run of `bench` has built. It logs to `driver.log`.
    pub(super) fn start(bench: &Bench, version: &str) -> Self {
        let folder = bench.folder.path();
        let target = build(folder, version).join("target");
        let path = folder.join("socket");
        let jars = fs::read_to_string(target.join("classpath")).unwrap();
        let driver = Command::new("java")
            .args(["-cp", &format!("{}/classes:{jars}", target.display())])
            .arg("lockbench.RedissonDriver")
            .env("LOCKBENCH_SOCKET", &path)
            .stdin(Stdio::piped())
            .stderr(File::create(folder.join("driver.log")).unwrap())
            .spawn()
            .unwrap();
        eventually("the driver listens", || UnixStream::connect(&path).is_ok());
        let socket = UnixStream::connect(path).unwrap();
        socket.set_read_timeout(Some(Duration::from_mins(2))).unwrap();
        Self { driver, socket: BufReader::new(socket) }
    }

    /// Opens a client whose file `team.yml` contains `config`.
    pub(super) fn open(&mut self, topology: &str, servers: &[&RedisServer], config: &str) -> Value {
        let servers: Vec<_> =
            servers.iter().map(|it| json!({ "host": "127.0.0.1", "port": it.port() })).collect();
        let options = json!({ "kind": "lock", "config": "team.yml", "config-text": config });
        let open = json!({
            "topology": topology, "servers": servers, "session_ms": 30_000, "options": options,
        });
        self.ask(&json!({ "op": "open", "client": "a", "open": open }))
    }

    pub(super) fn acquire(&mut self, key: &str) -> Value {
        let acquire = json!({ "key": key, "mode": "exclusive", "lease_ms": 600_000 });
        self.ask(&json!({ "op": "acquire", "client": "a", "acquire": acquire }))
    }

    pub(super) fn close(&mut self) {
        assert_eq!(self.ask(&json!({ "op": "close", "client": "a" }))["result"], "closed");
    }

    fn ask(&mut self, request: &Value) -> Value {
        writeln!(self.socket.get_mut(), "{request}").unwrap();
        let mut reply = String::new();
        self.socket.read_line(&mut reply).unwrap();
        serde_json::from_str(&reply).unwrap()
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        // Waiting closes its standard input, which ends it.
        self.driver.wait().unwrap();
    }
}

/// The cached build of `version` from the current sources. The cache also keeps older ones.
fn build(folder: &Path, version: &str) -> PathBuf {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("../drivers/java");
    let mut used = files(&sources.join("redisson"));
    used.extend(["pom.xml", "Driver.java"].map(|it| sources.join(it)));
    let is_current = |build: &Path| {
        let copy = |source: &Path| build.join(source.strip_prefix(&sources).unwrap());
        used.iter().all(|it| fs::read(copy(it)).ok() == fs::read(it).ok())
    };
    fs::read_dir(folder.join("cache/lockbench/drivers"))
        .unwrap()
        .map(|it| it.unwrap().path())
        .filter(|it| it.to_string_lossy().contains(&format!("/redisson-{version}-")))
        .find(|it| it.join("built").exists() && is_current(it))
        .unwrap()
}
