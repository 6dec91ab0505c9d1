//! Runs a command beside one ZooKeeper, one PostgreSQL and one MySQL, which all its test processes
//! share.

use std::io;
use std::process::{Command, ExitCode};

use test_servers::{MySqlServer, PostgresServer, ZooKeeperEnsemble};

fn main() -> io::Result<ExitCode> {
    let mut words = std::env::args_os().skip(1);
    let program = words.next().ok_or_else(|| io::Error::other("name the command to run"))?;

    let zookeeper = ZooKeeperEnsemble::single();
    let postgres = PostgresServer::start();
    let mysql = MySqlServer::start(&["max_connections=1000"]);
    // On MariaDB, the first call installs a plugin. Tests must not race to do that.
    mysql.named_locks();

    let status = Command::new(program)
        .args(words)
        .env("TESTS_ZOOKEEPER_PORT", zookeeper.first().port().to_string())
        .env("TESTS_POSTGRES_PORT", postgres.port().to_string())
        .env("TESTS_MYSQL_PORT", mysql.port().to_string())
        .status()?;
    Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
