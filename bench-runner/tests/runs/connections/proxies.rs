//! Real proxies in front of the servers.

use test_servers::{Daemon, PostgresServer, RedisServer, free_port};

use super::{bench, diagnosed, works};

#[test]
fn pgbouncer_in_transaction_mode_over_tcp_and_its_socket() {
    let postgres = PostgresServer::start();
    let sockets = tempfile::tempdir().unwrap();
    std::fs::set_permissions(&sockets, std::os::unix::fs::PermissionsExt::from_mode(0o777))
        .unwrap();
    let sockets = sockets.path().display();
    let config = format!(
        "[databases]\ndb = host=127.0.0.1 port={} dbname=postgres user=lockbench\n[pgbouncer]\nlisten_addr=127.0.0.1\nlisten_port=PORT\nunix_socket_dir={sockets}\nauth_type=any\npool_mode=transaction\n",
        postgres.port()
    );
    let pooler = Daemon::start("pgbouncer config", &config);
    for address in [
        format!("u@127.0.0.1:{}/db", pooler.port),
        format!("/db?host={sockets}&port={}&user=u", pooler.port),
    ] {
        works(&bench(
            "postgres-advisory-lock: { level: transaction }",
            &format!("postgres: 'postgresql://{address}'"),
            &[],
        ));
    }
}

#[test]
fn twemproxy_works_and_unsupported_commands_are_reported() {
    let redis = RedisServer::start(&[]);
    let config = format!(
        "locks:\n  listen: 127.0.0.1:PORT\n  redis: true\n  servers:\n    - 127.0.0.1:{}:1\n",
        redis.port()
    );
    let proxy =
        Daemon::start(&format!("nutcracker -c config -a 127.0.0.1 -s {}", free_port()), &config);
    let backend = format!("redis: {{ address: '127.0.0.1:{}', disposable: true }}", proxy.port);
    let run = works(&bench("redis-lua", &backend, &[]));
    assert!(run["environment"]["servers"]["redis"]["version"].is_null() && redis.keys().is_empty());
    diagnosed(&bench("redisson-lock", &backend, &[]), 3, "SUBSCRIBE");
}
