//! The authentication methods of MySQL and PostgreSQL: each works, or is named.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};

use strategies::sql::connection::connect;
use strategies::strategy::ServerAddress;
use test_servers::{MySqlServer, PostgresServer, eventually};

use super::{PASSWORD, bench, diagnosed, exits, works};
use crate::support::Bench;

fn on_mysql(login: &str, port: u16) -> Bench {
    bench("mysql-get-lock", &format!("mysql: 'mysql://{login}@127.0.0.1:{port}/shop'"), &[])
}

#[test]
fn mysql_plugins_of_the_installed_server() {
    let server = MySqlServer::start(&[]);
    let create = |user: &str, how: &str| {
        server.ask(&format!(
            "SET NAMES utf8mb4; CREATE USER {user} IDENTIFIED {how}; GRANT ALL ON shop.* TO {user}"
        ));
        on_mysql(&format!("{user}:${{PW}}"), server.port())
    };
    works(&create("usual", &format!("BY '{PASSWORD}'")));
    if server.ask("SELECT VERSION()")[0].contains("MariaDB") {
        server.ask("INSTALL SONAME 'auth_ed25519'");
        works(&create("signed", &format!("VIA ed25519 USING PASSWORD('{PASSWORD}')")));
        diagnosed(&on_mysql("signed", server.port()), 3, "correct the user and the password");
        diagnosed(&create("local", "VIA unix_socket"), 3, "unix_socket");
        let both = "VIA ed25519 USING PASSWORD('x') OR mysql_native_password USING PASSWORD('y')";
        diagnosed(&create("twice", both), 3, "a second login, with mysql_native_password");
    } else {
        let hashed = create("hashed", &format!("WITH sha256_password BY '{PASSWORD}'"));
        diagnosed(&hashed, 3, "logs in with sha256_password");
    }
}

/// Greets `client` as a server of this `version` does, and answers each of its packets with the next of `replies`.
fn converse(mut client: TcpStream, version: &str, replies: &[Vec<u8>]) -> io::Result<()> {
    let rest = b"\0\x01\0\0\0scramble\0\x09\x82\x21\x02\0\x08\0\x15\0\0\0\0\0\0\0\0\0\0\
        scramble-end\0mysql_native_password\0";
    let greeting = [b"\x0a", version.as_bytes(), rest].concat();
    let mut header = [0, 0, 0, u8::MAX];
    for (sent, payload) in [&greeting].into_iter().chain(replies).enumerate() {
        if sent > 0 {
            client.read_exact(&mut header)?;
            client.read_exact(&mut vec![
                0;
                usize::from(u16::from_le_bytes([header[0], header[1]]))
            ])?;
        }
        let length = u8::try_from(payload.len()).unwrap();
        client.write_all(&[&[length, 0, 0, header[3].wrapping_add(1)], &payload[..]].concat())?;
    }
    let _ = io::copy(&mut client, &mut io::sink());
    Ok(())
}

/// The port of a server that switches to `plugin`, and then sends `replies`.
fn switching_to(plugin: &str, replies: &[&[u8]]) -> u16 {
    let switch = [b"\xfe", plugin.as_bytes(), b"\0", &[b'n'; 32]].concat();
    let replies: Vec<_> =
        [switch].into_iter().chain(replies.iter().map(|it| it.to_vec())).collect();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let _ = converse(client, "8.0.36", &replies);
        }
    });
    port
}

#[test]
fn mysql_plugins_of_other_servers() {
    let named = |login: &str, port: u16, cause: &str| {
        let output = exits(&on_mysql(login, port), 3, "doctor scenario.yaml");
        assert!(output.contains(cause) && !output.contains("panicked"), "{cause}: {output}");
    };
    for plugin in [
        "sha256_password",
        "mysql_clear_password",
        "mysql_old_password",
        "dialog",
        "auth_gssapi_client",
        "authentication_ldap_sasl_client",
    ] {
        named("u:${PW}", switching_to(plugin, &[]), &format!("logs in with {plugin}"));
    }
    let parsec = switching_to("parsec", &[b"P\0eighteen-byte-salt", b"\xff\x15\x04#28000signed"]);
    named("u:${PW}", parsec, "(signed)");
    named("u", parsec, "parsec needs a password");
    let without_key = switching_to("caching_sha2_password", &[b"\x01\x04", b"\x01"]);
    named("u:${PW}", without_key, "caching_sha2_password needs TLS");
}

#[tokio::test]
async fn only_mariadb_gets_further_logins_after_a_rejected_one() {
    for (version, expected) in [("5.5.5-10.11.6-MariaDB", "login 3"), ("8.0.36", "login 1")] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("mysql://u:p@{}/shop", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            let mut login = 1;
            for client in listener.incoming().flatten() {
                let denied =
                    [&b"\xff\x15\x04#28000"[..], format!("login {login}").as_bytes()].concat();
                login += usize::from(converse(client, version, &[denied]).is_ok());
            }
        });
        let error = connect(&ServerAddress::new(url)).await.err().unwrap();
        assert!(error.to_string().contains(expected), "{version}: {error}");
    }
}

#[test]
fn postgres_methods() {
    let server = PostgresServer::start();
    let ask = |statement: &str| server.ask("postgres", statement);
    let methods =
        [("clear", "password"), ("old", "md5"), ("new", "scram-sha-256"), ("kerberos", "gss")];
    let mut rules = vec!["('host all lockbench all trust')".to_owned()];
    for (user, method) in methods {
        let hash = if method == "md5" { method } else { "scram-sha-256" };
        ask(&format!(
            "SET password_encryption = '{hash}'; CREATE ROLE \"{user}\" LOGIN PASSWORD '{PASSWORD}'"
        ));
        rules.push(format!("('host all {user} all {method}')"));
    }
    ask(&format!("COPY (VALUES {}) TO '{}'", rules.join(", "), ask("SHOW hba_file")[0]));
    let loaded = ask("SELECT pg_conf_load_time()");
    ask("SELECT pg_reload_conf()");
    eventually("the rules apply", || ask("SELECT pg_conf_load_time()") != loaded);
    let with = |login: &str| {
        let url = server.url("postgres").replace("lockbench@", &format!("{login}@"));
        bench("postgres-advisory-lock", &format!("postgres: '{url}'"), &[])
    };
    for (user, _) in &methods[..3] {
        exits(&with(&format!("{user}:${{PW}}")), 0, "doctor scenario.yaml");
        diagnosed(&with(&format!("{user}:other")), 3, "wrong user or password");
    }
    diagnosed(&with("kerberos"), 3, "gss or sspi");
}
