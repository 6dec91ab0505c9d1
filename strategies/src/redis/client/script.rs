//! A Lua script that is sent by its hash.

use std::borrow::Cow;

use redis::Cmd;

/// Initial capacity of a command, enough for a typical `EVALSHA` without reallocating.
const COMMAND_BYTES: usize = 256;

/// A script and its SHA-1, which identifies it in the server's script cache.
#[derive(Debug, Clone)]
pub struct Script {
    source: Cow<'static, str>,
    hash: String,
}

impl Script {
    /// A script from its source.
    pub fn new(source: impl Into<Cow<'static, str>>) -> Self {
        let source = source.into();
        let hash = redis::Script::new(&source).get_hash().to_owned();
        Self { source, hash }
    }

    /// Builds `EVALSHA`, which fails with `NOSCRIPT` if the server has not cached the script.
    pub fn by_hash(&self, keys: &[&str], arguments: &[&str]) -> Cmd {
        command("EVALSHA", &self.hash, keys, arguments)
    }

    /// Builds `EVAL`, which also adds the script to the server's cache.
    pub fn by_source(&self, keys: &[&str], arguments: &[&str]) -> Cmd {
        command("EVAL", &self.source, keys, arguments)
    }

    /// `SCRIPT LOAD`.
    pub fn load(&self) -> Cmd {
        let mut command = redis::cmd("SCRIPT");
        command.arg("LOAD").arg(&*self.source);
        command
    }
}

fn command(name: &'static str, script: &str, keys: &[&str], arguments: &[&str]) -> Cmd {
    let mut command = Cmd::with_capacity(3 + keys.len() + arguments.len(), COMMAND_BYTES);
    command.arg(name).arg(script).arg(keys.len()).arg(keys).arg(arguments);
    command
}
