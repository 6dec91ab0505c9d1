//! The connection strings of other SQL clients, on real servers.

use strategies::net::address::encode;
use test_servers::{MySqlServer, PostgresServer};

use super::{PASSWORD, bench, diagnosed, exits, works};
use crate::runs::redis::transport::certificates;

#[test]
fn mysql_logs_in_with_a_jdbc_url_and_a_go_dsn() {
    let server = MySqlServer::start(&[]);
    server.ask(&format!(
        "SET NAMES utf8mb4; CREATE USER app IDENTIFIED BY '{PASSWORD}'; GRANT ALL ON shop.* TO app"
    ));
    let at = |address: &str| bench("mysql-row-lock", &format!("mysql: '{address}'"), &[]);
    let host = format!("127.0.0.1:{}", server.port());
    let jdbc = format!("jdbc:mysql://{host}/shop?serverTimezone=UTC&user=app&password=");
    for address in [
        format!("{jdbc}{}&useSSL=false", encode(PASSWORD)),
        format!("app:{PASSWORD}@tcp({host})/shop?serverTimezone=UTC"),
    ] {
        let warnings = works(&at(&address))["warnings"].to_string();
        assert!(warnings.contains("only another client: serverTimezone"), "{warnings}");
    }
    exits(&at(&format!("{jdbc}${{PW}}")), 0, "doctor scenario.yaml");
}

#[test]
fn mysql_uses_tls_as_another_client_would() {
    let files = certificates();
    let server = MySqlServer::with_tls(files.path());
    server.ask("CREATE USER secure REQUIRE SSL; GRANT ALL ON shop.* TO secure");
    let host = format!("127.0.0.1:{}", server.port());
    let ca = files.path().join("ca.crt");
    let mysql = format!("jdbc:mysql://{host}/shop?user=secure");
    let mariadb = format!("jdbc:mariadb://{host}/shop?user=secure");
    for (address, code, cause) in [
        (format!("{mysql}&useSSL=false"), 3, "sslmode"),
        (format!("{mysql}&useSSL=true&requireSSL=true"), 0, "ok"),
        (format!("{mysql}&verifyServerCertificate=true"), 3, "not trusted"),
        (format!("{mariadb}&useSSL=true"), 3, "not trusted"),
        (format!("{mariadb}&sslMode=verify-full&serverSslCert={}", ca.display()), 0, "ok"),
        (format!("secure@tcp({host})/shop?tls=skip-verify"), 0, "ok"),
        (format!("secure@tcp({host})/shop?tls=true"), 3, "not trusted"),
    ] {
        diagnosed(&bench("mysql-row-lock", &format!("mysql: '{address}'"), &[]), code, cause);
    }
}

#[test]
fn postgres_logs_in_and_uses_the_schema_of_a_jdbc_url() {
    let server = PostgresServer::start_with_password(PASSWORD);
    let port = server.port();
    let password = encode(PASSWORD);
    // A table can be created only in the schema that the address names.
    server.ask(&format!("postgres?password={password}"), "CREATE SCHEMA shop; DROP SCHEMA public");
    let at = |address: &str| bench("postgres-row-lock", &format!("postgres: '{address}'"), &[]);
    works(&at(&format!(
        "jdbc:postgresql://127.0.0.1:{port}/postgres?user=lockbench&password={password}\
         &currentSchema=shop&stringtype=unspecified"
    )));
    works(&at(&format!(
        "host=127.0.0.1 port={port} user=lockbench password={PASSWORD} dbname=postgres \
         search_path=shop sslmode=disable TimeZone=Asia/Shanghai"
    )));
}
