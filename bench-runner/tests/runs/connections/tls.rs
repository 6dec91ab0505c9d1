//! The `tls` block on servers that require a client certificate, and the diagnosis of each mistake.

use std::path::Path;

use strategies::strategy::BackendKind;
use test_servers::{Daemon, PostgresServer, RedisServer, ZooKeeperEnsemble};

use super::causes::error_of_agent;
use super::{bench, diagnosed, etcd, works};
use crate::runs::redis::transport::certificates;

/// The certificate is for 127.0.0.1 and locks.test, but not for localhost.
fn mutual(files: &Path, strategy: &str, kind: &str, address: &str) {
    let files = files.display();
    let address = address.replace("127.0.0.1", "localhost");
    let ca = format!("ca: {files}/ca.crt");
    let own = format!("cert: {files}/server.crt, key: {files}/server.key");
    let name = "server-name: locks.test";
    let with = |tls: &[&str]| {
        bench(
            strategy,
            &format!(
                "{kind}: {{ address: '{address}', disposable: true, tls: {{ {} }} }}",
                tls.join(", ")
            ),
            &[],
        )
    };

    let run = works(&with(&[&ca, &own, name]));
    let transport = &run["environment"]["transport"]["protocol"];
    assert_eq!(transport, &format!("tls to {kind}, tcp to the others"));

    diagnosed(&with(&[&own, name]), 3, "certificate is not trusted");
    // A load host may trust other certificates than the controller.
    let (backend, url) = match kind {
        "redis" => (BackendKind::Redis, format!("rediss://{address}")),
        "etcd" => (BackendKind::Etcd, format!("etcds://{address}")),
        "zookeeper" => (BackendKind::ZooKeeper, format!("zookeepers://{address}")),
        _ => (BackendKind::Postgres, format!("{address}?sslmode=require")),
    };
    let error = error_of_agent(strategy, backend, &url);
    assert!(error.contains("certificate is not trusted"), "{error}");

    diagnosed(&with(&[&ca, &own]), 3, "server-name");
    diagnosed(&with(&[&ca, name]), 3, "client certificate");
    diagnosed(&with(&["ca: missing.pem"]), 2, "not a readable PEM file");
    diagnosed(
        &bench(strategy, &format!("{kind}: '{address}'"), &[]),
        3,
        if kind == "postgres" { "sslmode" } else { "expects TLS" },
    );
}

#[test]
fn redis_and_sentinel_work_with_mutual_tls() {
    let files = certificates();
    let at = files.path().display();
    let config = format!(
        "bind 127.0.0.1\nport 0\ntls-port PORT\ntls-replication yes\ntls-ca-cert-file {at}/ca.crt\ntls-cert-file {at}/server.crt\ntls-key-file {at}/server.key\n"
    );
    let redis = Daemon::start("redis-server config", &config);
    mutual(files.path(), "redisson-lock", "redis", &format!("127.0.0.1:{}", redis.port));
    let sentinel = Daemon::start(
        "redis-server config --sentinel",
        &format!("{config}sentinel monitor shop 127.0.0.1 {} 1", redis.port),
    );
    let backend = format!(
        "redis-replicated: {{ sentinels: '127.0.0.1:{}', master: shop, tls: {{ ca: {at}/ca.crt, cert: {at}/server.crt, key: {at}/server.key }} }}",
        sentinel.port
    );
    works(&bench("redisson-lock: { backend: redis-replicated }", &backend, &[]));
    let plain = RedisServer::start(&[]);
    diagnosed(
        &bench("redis-lua", &format!("redis: rediss://127.0.0.1:{}", plain.port()), &[]),
        3,
        "does not use TLS",
    );
}

#[test]
fn etcd_works_with_mutual_tls() {
    let files = certificates();
    let etcd = etcd(
        "https",
        &format!(
            "--client-cert-auth --trusted-ca-file={0}/ca.crt --cert-file={0}/server.crt --key-file={0}/server.key",
            files.path().display()
        ),
    );
    mutual(files.path(), "etcd-mutex", "etcd", &format!("127.0.0.1:{}", etcd.port));
}

#[test]
fn postgres_also_accepts_libpq_tls_options() {
    let files = certificates();
    let postgres = PostgresServer::behind_tls(files.path());
    let url = postgres.url("postgres").replace("127.0.0.1", "localhost");
    mutual(files.path(), "postgres-advisory-lock", "postgres", &url);
    for (mode, code, cause) in [
        ("verify-ca", 0, "ok"),
        ("verify-full", 3, "server-name"),
        ("verify-ca&gssencmode=require", 2, "gssencmode"),
        ("always", 2, "sslmode"),
    ] {
        let backend = format!(
            "postgres: '{url}?sslrootcert={0}/ca.crt&sslcert={0}/server.crt&sslkey={0}/server.key&sslmode={mode}'",
            files.path().display()
        );
        diagnosed(&bench("postgres-advisory-lock", &backend, &[]), code, cause);
    }
}

mod slow {
    use super::*;

    #[test]
    fn zookeeper_works_with_mutual_tls() {
        let files = certificates();
        let (_ensemble, address) = ZooKeeperEnsemble::with_tls(files.path(), "need");
        mutual(files.path(), "zookeeper-mutex", "zookeeper", &address);
    }
}
