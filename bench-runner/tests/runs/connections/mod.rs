//! External servers as people run them: with TLS, passwords and proxies, and as Sentinel or Cluster.

mod causes;
mod ceilings;
mod credentials;
mod limits;
mod logins;
mod managed;
mod mysql;
mod pasted;
mod proxies;
mod settings;
mod shared;
mod tls;
mod topologies;

use serde_json::Value;

use crate::support::lists::non_empty;
use crate::support::single::scenario;
use crate::support::{Bench, Ended, files, lockbench};

/// The password, passed in the environment variable `PW`. It has every character that is special in
/// a URL, and a valid percent escape.
const PASSWORD: &str = "hush/a+b=#?@:%41,密";

fn bench(strategies: &str, backends: &str, more: &[&str]) -> Bench {
    let strategies = format!("strategies: [{strategies}]");
    let backends = format!("backends: {{ {backends} }}");
    Bench::new(&scenario(
        &[&[&strategies, &backends, "lock: { lease: 5s, acquire-timeout: 3s }"], more].concat(),
    ))
}

/// Runs `command`, asserts its exit code and that it prints no password, and returns all output.
fn exits(bench: &Bench, code: i32, command: &str) -> String {
    let Ended { code: actual, stdout, stderr } =
        bench.spawn(lockbench().env("PW", PASSWORD).args(command.split(' '))).ends();
    let output = stdout + &stderr;
    assert!(actual == Some(code) && !output.contains("hush"), "{actual:?}: {output}");
    output
}

/// Asserts that a run is valid, has no errors and saves no password. Returns its run.json.
fn works(bench: &Bench) -> Value {
    exits(bench, 0, "run scenario.yaml");
    let run = bench.run_json();
    for cell in non_empty(run["cells"].as_array().unwrap()) {
        assert!(
            cell["verdict"] == "valid" && cell["errors"].as_object().unwrap().is_empty(),
            "{} {}",
            cell["verdict"],
            cell["request_errors"]
        );
    }
    for file in files(&bench.latest()) {
        assert!(
            !String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains("hush"),
            "{}",
            file.display()
        );
    }
    run
}

/// Asserts that `lockbench doctor` exits with `code` and names `cause`.
fn diagnosed(bench: &Bench, code: i32, cause: &str) {
    let output = exits(bench, code, "doctor scenario.yaml");
    assert!(output.contains(cause), "no `{cause}` in {output}");
}

fn etcd(scheme: &str, flags: &str) -> test_servers::Daemon {
    let peer = test_servers::free_port();
    let url = format!("{scheme}://127.0.0.1:PORT");
    test_servers::Daemon::start(
        &format!(
            "etcd --listen-peer-urls=http://127.0.0.1:{peer} --listen-client-urls={url} --advertise-client-urls={url} {flags}"
        ),
        "",
    )
}
