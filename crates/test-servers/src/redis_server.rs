//! A private Redis server for one test.

use std::path::Path;

use nix::sys::signal::Signal;
use redis::{FromRedisValue, RedisResult};
use tempfile::TempDir;

use crate::folder::new_folder;
use crate::free_port;
use crate::process::Process;
use crate::wait::eventually;

/// A `redis-server` without persistence. It is killed when dropped, or when its test's thread ends.
#[derive(Debug)]
pub struct RedisServer {
    process: Process,
    port: u16,
}

impl RedisServer {
    /// Starts a server with these extra arguments, and waits until it responds.
    pub fn start(arguments: &[&str]) -> Self {
        Self::start_in(new_folder(), arguments)
    }

    /// Starts a Cluster node without slots. Its bus port is allocated too, because the default may
    /// be in use.
    pub fn start_in_cluster_mode() -> Self {
        let bus_port = free_port().to_string();
        Self::start(&["--cluster-enabled", "yes", "--cluster-port", &bus_port])
    }

    /// Like [`RedisServer::start`], but in an existing folder.
    pub fn start_in(folder: TempDir, arguments: &[&str]) -> Self {
        Self::launch(folder, free_port(), arguments)
    }

    /// Starts a server on a port that an earlier server used.
    pub fn start_at(port: u16) -> Self {
        Self::launch(new_folder(), port, &[])
    }

    /// Starts `count` independent servers.
    pub fn start_several(count: usize) -> Vec<Self> {
        // Start them on the test's thread, because a server ends with the thread that started it.
        (0..count).map(|_| Self::start(&[])).collect()
    }

    fn launch(folder: TempDir, port: u16, arguments: &[&str]) -> Self {
        let mut all = server_setup::redis::arguments(port, &[]);
        all.extend(arguments.iter().map(ToString::to_string));
        let mut server = Self {
            process: Process::start(server_setup::redis::find().unwrap(), all, folder),
            port,
        };
        server.wait();
        server
    }

    /// Kills it and starts it again on the same port, in the same folder.
    pub fn restart(&mut self) {
        self.process.restart();
        self.wait();
    }

    fn wait(&mut self) {
        eventually("redis-server answers", || self.process.is_running() && self.answers());
    }

    /// Kills the server, so that connections are refused.
    pub fn stop(&mut self) {
        self.process.stop();
    }

    /// Whether the server is up. Any reply counts: a server that requires a password or is still
    /// loading is also up.
    fn answers(&self) -> bool {
        match try_ask::<String>(&self.url(), &["PING"]) {
            Ok(_) => true,
            Err(error) => error.code().is_some(),
        }
    }

    /// Sends `signal` to its process.
    pub fn signal(&self, signal: Signal) {
        self.process.signal(signal);
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.process.pid()
    }

    /// Its port on 127.0.0.1.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Its working directory.
    pub fn folder(&self) -> &Path {
        self.process.folder()
    }

    /// Its URL without user and password.
    pub fn url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }

    /// Its URL with the credentials `who`, such as `user:password`.
    pub fn url_as(&self, who: &str) -> String {
        format!("redis://{who}@127.0.0.1:{}", self.port)
    }

    /// Runs one command over a connection of its own, which is closed before this returns.
    pub fn ask<T: FromRedisValue>(&self, words: &[&str]) -> T {
        ask(&self.url(), words)
    }

    /// Like `ask`, but returns server and connection errors.
    pub fn try_ask<T: FromRedisValue>(&self, words: &[&str]) -> RedisResult<T> {
        try_ask(&self.url(), words)
    }

    /// Whether there is such a key.
    pub fn exists(&self, key: &str) -> bool {
        self.ask(&["EXISTS", key])
    }

    /// All its keys.
    pub fn keys(&self) -> Vec<String> {
        self.ask(&["KEYS", "*"])
    }

    /// The number of client connections, excluding the one for this query.
    pub fn connections(&self) -> usize {
        self.ask::<String>(&["CLIENT", "LIST"]).lines().count() - 1
    }

    /// Calls of each command since the last [`RedisServer::forget_calls`], such as
    /// `evalsha=1 set=1`, excluding `INFO`, `CONFIG`, `CLIENT` and `PING`, which the test itself
    /// sends.
    pub fn calls(&self) -> String {
        let from_client = |name: &str| {
            !["info", "config", "client", "ping"].iter().any(|own| name.starts_with(own))
        };
        let mut calls: Vec<String> = self
            .command_stats()
            .into_iter()
            .filter(|(name, _)| from_client(name))
            .map(|(name, calls)| format!("{name}={calls}"))
            .collect();
        calls.sort();
        calls.join(" ")
    }

    /// Calls of one command, such as `evalsha` or `script|load`.
    pub fn calls_of(&self, command: &str) -> u64 {
        let stats = self.command_stats();
        stats.iter().find(|(name, _)| name == command).map_or(0, |(_, calls)| *calls)
    }

    fn command_stats(&self) -> Vec<(String, u64)> {
        let info: String = self.ask(&["INFO", "commandstats"]);
        info.lines()
            .filter_map(|line| line.strip_prefix("cmdstat_")?.split_once(":calls="))
            .map(|(name, fields)| {
                (name.to_owned(), fields.split(',').next().unwrap().parse().unwrap())
            })
            .collect()
    }

    /// Resets the command statistics.
    pub fn forget_calls(&self) {
        self.ask::<()>(&["CONFIG", "RESETSTAT"]);
    }
}

/// Runs one command on the server at `url`.
pub fn ask<T: FromRedisValue>(url: &str, words: &[&str]) -> T {
    try_ask(url, words).unwrap()
}

/// Like `ask`, but returns server and connection errors.
pub fn try_ask<T: FromRedisValue>(url: &str, words: &[&str]) -> RedisResult<T> {
    let mut connection = redis::Client::open(url)?.get_connection()?;
    redis::cmd(words[0]).arg(&words[1..]).query(&mut connection)
}
