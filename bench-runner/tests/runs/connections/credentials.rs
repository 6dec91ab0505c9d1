//! Every backend accepts passwords and addresses in the same forms.

use std::process::Command;

use strategies::net::address::encode;
use test_servers::{PostgresServer, RedisServer, ZooKeeperEnsemble};

use super::{PASSWORD, bench, diagnosed, etcd, exits, works};

fn accepts_every_spelling(strategy: &str, kind: &str, user: &str, server: &str) {
    let with = |address: String| bench(strategy, &format!("{kind}: {address}"), &[]);
    works(&with(format!("'{kind}://{user}:${{PW}}@{server}'")));
    diagnosed(&with(format!("'{user}:{}@{server}'", encode(PASSWORD))), 0, "ok");
    diagnosed(
        &with(format!("{{ address: '{server}', username: {user}, password: '${{PW}}' }}")),
        0,
        "ok",
    );
    diagnosed(&with(format!("'{kind}://{user}:hush%41@{server}'")), 3, "wrong user or password");
}

#[test]
fn redis_accepts_any_password_a_short_user_name_and_every_address_form() {
    let folder = tempfile::tempdir().unwrap();
    let socket = format!("{}/redis.sock", folder.path().display());
    let redis = RedisServer::start(&["--unixsocket", &socket]);
    redis.ask::<()>(&[
        "ACL",
        "SETUSER",
        "u",
        "on",
        &format!(">{PASSWORD}"),
        ">hush,hush",
        "~*",
        "&*",
        "+@all",
    ]);
    let server = format!("127.0.0.1:{}", redis.port());

    accepts_every_spelling("redisson-lock", "redis", "u", &server);

    for address in [
        format!("'u:{PASSWORD}@{server}'"),
        format!("'u:hush,hush@{server}'"),
        format!("'valkey://{server}/2?protocol=resp3'"),
        format!("{{ address: 'unix://{socket}', username: u, password: '${{PW}}' }}"),
    ] {
        let bench = bench("redisson-lock", &format!("redis: {address}"), &[]);
        works(&bench);
        if !address.contains("hush") {
            exits(&bench, 0, "clean runs/latest");
        }
    }

    let variant = format!(
        "variants:\n  a:\n    backends:\n      redis:\n        address: {server}\n        username: u\n        password:\n          {PASSWORD}"
    );
    works(&bench("redis-lua", "", &[&variant]));
}

#[test]
fn postgres_accepts_any_password() {
    let postgres = PostgresServer::start_with_password(PASSWORD);
    accepts_every_spelling(
        "postgres-advisory-lock",
        "postgres",
        "lockbench",
        &format!("127.0.0.1:{}/postgres", postgres.port()),
    );
}

#[test]
fn etcd_accepts_any_password_and_survives_auth_token_expiry() {
    let keys = tempfile::tempdir().unwrap();
    let key = keys.path().join("key");
    std::fs::write(&key, "a signing key").unwrap();
    let etcd = etcd(
        "http",
        &format!(
            "--bcrypt-cost=4 --auth-token=jwt,priv-key={},sign-method=HS256,ttl=2s",
            key.display()
        ),
    );
    let server = format!("127.0.0.1:{}", etcd.port);

    let user = format!("user add u --new-user-password={PASSWORD}");
    for command in [
        "user add root:root",
        &user,
        "role add r",
        "role grant-permission r --prefix readwrite lockbench:",
        "user grant-role u r",
        "auth enable",
    ] {
        let done = Command::new("etcdctl")
            .args(["--endpoints", &server, "--dial-timeout=30s", "--command-timeout=30s"])
            .args(command.split(' '))
            .output()
            .unwrap();
        assert!(done.status.success(), "{done:?}");
    }

    accepts_every_spelling("etcd-mutex", "etcd", "u", &server);
    diagnosed(
        &bench("etcd-mutex", &format!("etcd: http://{server}"), &[]),
        3,
        "authentication required",
    );

    let run = works(&bench("etcd-mutex", &format!("etcd: 'u:${{PW}}@{server}'"), &["measure: 7s"]));
    assert_eq!(run["cells"][0]["outcomes"]["denied"], 0, "a watch went deaf");
}

#[test]
fn zookeeper_accepts_a_connect_string() {
    let ensemble = ZooKeeperEnsemble::single();
    ensemble.create("/lab");
    works(&bench(
        "zookeeper-mutex",
        &format!("zookeeper: '{}/lab'", ensemble.connect_string()),
        &[],
    ));
}
