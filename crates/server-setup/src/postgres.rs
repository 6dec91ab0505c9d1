//! Finds the PostgreSQL server, and chooses its user account and arguments.

use std::io;
use std::path::PathBuf;

use crate::program::{self, flatten, missing};

/// Where Debian keeps the programs of each version.
const DEBIAN: &str = "/usr/lib/postgresql";

/// How to install PostgreSQL.
const REMEDY: &str = "install it: `apt-get install postgresql` (Debian, Ubuntu), `dnf install \
    postgresql-server` (Fedora)";

/// The arguments of `initdb`.
pub const LAYOUT: [&str; 6] = [
    "--pgdata=data",
    "--username=lockbench",
    "--auth=trust",
    "--encoding=UTF8",
    "--locale=C",
    "--no-sync",
];

/// Settings that confine the server to loopback and to its own directory.
const PRIVATE: [&str; 3] =
    ["listen_addresses=127.0.0.1", "unix_socket_directories=", "dynamic_shared_memory_type=mmap"];

/// Finds the server executable, which must have `initdb` in the same directory.
pub fn find() -> io::Result<PathBuf> {
    let missing = || missing("postgres is not on PATH", REMEDY);
    let on_path = program::find(&["postgres"]).and_then(|program| program.canonicalize().ok());
    let complete = |program: &PathBuf| program.with_file_name("initdb").is_file();
    on_path.filter(complete).or_else(newest).ok_or_else(missing)
}

/// The newest version in Debian's directory, which is not on PATH.
fn newest() -> Option<PathBuf> {
    let versions = std::fs::read_dir(DEBIAN).ok()?.flatten().filter_map(|folder| {
        let version: u32 = folder.file_name().to_str()?.parse().ok()?;
        let program = folder.path().join("bin/postgres");
        program.is_file().then_some((version, program))
    });
    versions.max().map(|(_, program)| program)
}

/// The user and group ids under which to run PostgreSQL; `None` unless this process is root.
pub fn account() -> io::Result<Option<(u32, u32)>> {
    program::unprivileged_account("PostgreSQL", "postgres")
}

/// The arguments of a server with these `name=value` settings.
pub fn arguments(port: u16, settings: &[String]) -> Vec<String> {
    let port = port.to_string();
    let settings =
        settings.iter().map(String::as_str).chain(PRIVATE).map(|setting| ("-c", setting));
    flatten([("-D", "data"), ("-p", &*port)].into_iter().chain(settings))
}
