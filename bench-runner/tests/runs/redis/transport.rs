//! Servers behind TLS, with a certificate made for the test, and servers with persistence, end to end.

use std::fs;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;
use test_servers::{RedisServer, ZooKeeperEnsemble, free_port};

use crate::support::lists::exactly;
use crate::support::{Bench, Ended, lockbench};

const NEW_KEY: [&str; 5] = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];

fn openssl(folder: &Path, arguments: &[&str]) {
    let made = Command::new("openssl").current_dir(folder).args(arguments).output();
    let made = made.expect("openssl is missing: apt-get install openssl");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
}

/// A folder with a test CA (`ca.crt`) and a certificate that it signed for 127.0.0.1 (`server.crt`).
pub(in crate::runs) fn certificates() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let here = folder.path();
    let request = |words: &[&str]| openssl(here, &[&["req"], &NEW_KEY[..], words].concat());
    request(&["-x509", "-keyout", "ca.key", "-out", "ca.crt", "-days", "2", "-subj", "/CN=a test"]);
    request(&["-keyout", "server.key", "-out", "server.csr", "-subj", "/CN=a server"]);
    fs::write(
        here.join("server.ext"),
        "subjectAltName=IP:127.0.0.1,DNS:locks.test\nbasicConstraints=CA:FALSE\n",
    )
    .unwrap();
    let sign = "x509 -req -in server.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 2 \
        -extfile server.ext -out server.crt";
    openssl(here, &sign.split(' ').collect::<Vec<_>>());
    folder
}

/// Starts a server with a TLS port, and returns it with the address of that port.
fn behind_tls(certificates: &Path) -> (RedisServer, String) {
    let port = free_port().to_string();
    let file = |name: &str| certificates.join(name).to_str().unwrap().to_owned();
    let [authority, certificate, key] = ["ca.crt", "server.crt", "server.key"].map(file);
    let server = RedisServer::start(&[
        "--tls-port",
        &port,
        "--tls-ca-cert-file",
        &authority,
        "--tls-cert-file",
        &certificate,
        "--tls-key-file",
        &key,
        "--tls-auth-clients",
        "no",
    ]);
    (server, format!("127.0.0.1:{port}"))
}

fn scenario(backends: &str) -> String {
    format!(
        "name: transport
strategies: [redis-lua, redisson-lock]
workloads: [seckill: {{ items: 1, stock: 20, work: 1ms }}]
clients: {{ instances: 2, workers: 2 }}
warmup: 0ms
operations: 50
trials: 1
controls: false
backends: {{ {backends} }}
"
    )
}

/// Runs `scenario` with the test CA as the only trusted root.
fn run(certificates: &Path, scenario: &str) -> (Bench, Ended) {
    let bench = Bench::new(scenario);
    let mut command = lockbench();
    command.env("SSL_CERT_FILE", certificates.join("ca.crt")).env_remove("SSL_CERT_DIR");
    let ended = bench.start(&mut command, &[]).ends();
    (bench, ended)
}

#[test]
fn servers_behind_tls_are_measured_like_any_other() {
    let certificates = certificates();
    let here = certificates.path();
    let redis = behind_tls(here);
    let witness = behind_tls(here);
    let backends = format!("redis: rediss://{}, witness: rediss://{}", redis.1, witness.1);
    let (bench, ended) = run(here, &scenario(&backends));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let result = bench.run_json();
    for cell in exactly(2, result["cells"].as_array().unwrap()) {
        assert_eq!(cell["verdict"], "valid", "{cell}");
        assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{cell}");
        assert!(cell["errors"].as_object().unwrap().is_empty(), "{cell}");
    }
    let address = &result["environment"]["servers"]["redis"]["address"];
    assert_eq!(address, &format!("rediss://{}", redis.1), "{result}");
    assert_eq!(result["environment"]["transport"]["protocol"], "tls", "{result}");
    for server in [&redis.0, &witness.0] {
        assert!(server.keys().is_empty(), "{:?}", server.keys());
    }
    let (_bench, ended) = run(here, &format!("{}network: {{ rtt: 1ms }}\n", scenario(&backends)));
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("cannot be reached through a proxy"), "{ended:?}");
}

#[test]
fn untrusted_certificate_is_rejected_unless_the_address_is_insecure() {
    let own = certificates();
    let others = certificates();
    let (_server, address) = behind_tls(own.path());
    let (_bench, ended) = run(others.path(), &scenario(&format!("redis: rediss://{address}")));
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("certificate") && ended.stderr.contains(&address), "{ended:?}");
    let insecure = format!("redis: \"rediss://{address}/#insecure\"");
    let (_bench, ended) = run(others.path(), &scenario(&insecure));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    // With `redis://` instead of `rediss://`, the server closes the connection.
    let (_bench, ended) = run(own.path(), &scenario(&format!("redis: redis://{address}")));
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("rediss://"), "{ended:?}");
}

#[test]
fn an_ensemble_behind_tls_is_measured_if_this_host_trusts_its_certificate() {
    let own = certificates();
    let others = certificates();
    let (ensemble, address) = ZooKeeperEnsemble::behind_tls(own.path());
    ensemble.create("/lab");
    let at = |scheme: &str| {
        let text = scenario(&format!(
            "zookeeper: {{ address: \"{scheme}://me:secret@{address}/lab\", disposable: true }}"
        ));
        text.replace("redis-lua, redisson-lock", "zookeeper-mutex") + "gates: []\n"
    };
    let (bench, ended) = run(own.path(), &at("zookeepers"));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = &bench.run_json()["cells"][0];
    assert_eq!(cell["violations"]["mutual-exclusion"]["verdict"], "valid", "{cell}");
    assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{cell}");
    assert!(cell["errors"].as_object().unwrap().is_empty(), "{cell}");
    assert_eq!(ensemble.children("/lab"), [""; 0]);
    let (_bench, ended) = run(others.path(), &at("zookeepers"));
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("certificate is not trusted"), "{ended:?}");
    let (_bench, ended) = run(own.path(), &at("zookeeper"));
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("zookeepers://"), "{ended:?}");
}

mod slow {
    use super::*;

    #[test]
    fn persistence_mode_is_applied_and_recorded() {
        for (asked, kept) in [("aof-everysec", "aof"), ("aof-always", "aof"), ("none", "none")] {
            let backends = format!("redis: {{ managed: {{ persistence: {asked} }} }}");
            let bench = Bench::new(&scenario(&backends));
            let ended = bench.run(&[]).ends();
            assert_eq!(ended.code, Some(0), "{ended:?}");
            let run = bench.run_json();
            assert_eq!(run["environment"]["servers"]["redis"]["persistence"], kept, "{run}");
            assert_eq!(
                run["scenario"]["backends"]["redis"]["managed"]["persistence"], asked,
                "{run}"
            );
            for cell in exactly(2, run["cells"].as_array().unwrap()) {
                assert_eq!(cell["verdict"], "valid", "{cell}");
            }
        }
    }
}
