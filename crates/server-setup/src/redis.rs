//! Finds a Redis or Valkey server and builds its command line.

use std::io;
use std::path::PathBuf;

use crate::program::{self, flatten, missing};

/// The names of Redis server executables, in order of preference.
pub const PROGRAMS: [&str; 2] = ["redis-server", "valkey-server"];

/// How to install a Redis server.
pub const REMEDY: &str = "install one: `apt-get install redis-server` (Debian, Ubuntu), `dnf \
    install valkey` (Fedora), or `brew install redis` (macOS)";

/// The first Redis server on PATH.
pub fn find() -> io::Result<PathBuf> {
    program::find(&PROGRAMS)
        .ok_or_else(|| missing("neither redis-server nor valkey-server is on PATH", REMEDY))
}

/// The arguments of a server without persistence. Later `options` override these.
pub fn arguments(port: u16, options: &[(&str, &str)]) -> Vec<String> {
    let port = port.to_string();
    let pairs: [(&str, &str); 14] = [
        ("--port", &port),
        ("--bind", "127.0.0.1"),
        ("--protected-mode", "yes"),
        ("--daemonize", "no"),
        ("--dir", "."),
        ("--save", ""),
        ("--appendonly", "no"),
        ("--maxmemory", "0"),
        ("--maxmemory-policy", "noeviction"),
        ("--tcp-backlog", "511"),
        ("--timeout", "0"),
        ("--loglevel", "notice"),
        ("--slowlog-log-slower-than", "10000"),
        ("--slowlog-max-len", "128"),
    ];
    flatten(pairs.iter().chain(options).copied())
}
