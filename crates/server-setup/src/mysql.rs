//! Finds the MySQL or MariaDB server, and chooses its user account and arguments.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::program::{self, missing};

/// How to install a server.
const REMEDY: &str = "install it: `apt-get install mariadb-server` (Debian, Ubuntu), `dnf install \
    mariadb-server` (Fedora), or put the `mysqld` of MySQL on PATH";

/// The first arguments of every program: no option files of the system, and a private directory.
/// A starting server deletes all temporary tables in `tmpdir`, including those of other servers.
const LAYOUT: [&str; 3] = ["--no-defaults", "--datadir=./data", "--tmpdir=."];

/// Settings that confine the server to loopback and to its own directory.
const PRIVATE: [&str; 5] = [
    "--bind-address=127.0.0.1",
    "--socket=mysql.sock",
    "--pid-file=mysql.pid",
    "--secure-file-priv=.",
    "--loose-mysqlx=OFF",
];

/// Finds the server executable. Distributions install it outside the PATH of ordinary users.
pub fn find() -> io::Result<PathBuf> {
    let names =
        ["mysqld", "mariadbd", "/usr/sbin/mysqld", "/usr/sbin/mariadbd", "/usr/libexec/mysqld"];
    let found = program::find(&names).and_then(|program| program.canonicalize().ok());
    found.ok_or_else(|| missing("neither mysqld nor mariadbd is on PATH", REMEDY))
}

/// The user and group ids under which to run the server; `None` unless this process is root.
pub fn account() -> io::Result<Option<(u32, u32)>> {
    program::unprivileged_account("MySQL", "mysql")
}

/// The program and the arguments that create the data directory of `server`, with a user `root`
/// that has no password.
pub fn initializer(server: &Path) -> io::Result<(PathBuf, Vec<String>)> {
    let with_layout =
        |flags: &[&str]| LAYOUT.iter().chain(flags).map(|flag| (*flag).to_owned()).collect();

    let version = Command::new(server).arg("--version").output()?.stdout;
    if !String::from_utf8_lossy(&version).contains("MariaDB") {
        return Ok((server.to_owned(), with_layout(&["--initialize-insecure"])));
    }

    // MariaDB has a script for this, in the same installation as its server.
    let base = server.parent().and_then(Path::parent).unwrap_or(server);
    let scripts = ["bin", "scripts"].map(|folder| base.join(folder).join("mariadb-install-db"));
    let script = scripts.into_iter().find(|script| script.is_file());
    let script = script.ok_or_else(|| missing("mariadb-install-db is missing", REMEDY))?;

    // The data need not survive a host crash, and the syncs take most of the time.
    let flags = [
        "--auth-root-authentication-method=normal",
        "--skip-test-db",
        "--skip-name-resolve",
        "--debug-no-sync",
    ];
    Ok((script, with_layout(&flags)))
}

/// The `name=value` settings that affect measurements. Both products get the same durability: one
/// log sync per commit.
pub fn settings(connections: u64) -> Vec<String> {
    let durability = ["innodb_flush_log_at_trx_commit=1", "skip_log_bin"].map(str::to_owned);
    durability.into_iter().chain([format!("max_connections={connections}")]).collect()
}

/// The arguments of a server with these `settings`.
pub fn arguments(port: u16, settings: &[String]) -> Vec<String> {
    let fixed = LAYOUT.into_iter().chain(PRIVATE).map(str::to_owned);
    fixed
        .chain([format!("--port={port}")])
        .chain(settings.iter().map(|setting| format!("--{setting}")))
        .collect()
}
