//! Reads whole captures.

mod damage;
mod kinds;
mod libraries;
mod names;
mod nesting;
mod polling;
mod states;

use history::arrivals::profile::{LockFamily, Profile};
use history::arrivals::query::Files;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::capture::profile::profile;
use crate::error::LogError;
use crate::{Reading, read};

/// A capture with these `commands`. Each is `MILLISECOND CLIENT WORD…`, and the client is a port or
/// `lua`. Words of one capital letter stand for tokens.
fn capture(commands: &[impl AsRef<str>]) -> String {
    let line = |command: &str| {
        let mut words = command.split(' ');
        let micros = 1_740_830_400_000_000 + 1_000 * words.next().unwrap().parse::<u64>().unwrap();
        let client = words.next().unwrap();
        let host = if client == "lua" { "" } else { "127.0.0.1:" };

        let quoted = words.map(|word| match word.as_bytes() {
            [b'A'..=b'Z'] => format!(" \"{}\"", word.repeat(20)),
            _ => format!(" \"{word}\""),
        });
        let seconds = micros / 1_000_000;
        let fraction = micros % 1_000_000;
        format!("{seconds}.{fraction:06} [0 {host}{client}]{}\n", quoted.collect::<String>())
    };
    let lines = commands.iter().map(|command| line(command.as_ref()));
    ["OK\n".to_owned()].into_iter().chain(lines).collect()
}

fn saved(content: impl AsRef<[u8]>) -> (NamedTempFile, Files) {
    let file = NamedTempFile::new().unwrap();
    std::fs::write(&file, content).unwrap();
    let files = Files::One(file.path().to_str().unwrap().to_owned());
    (file, files)
}

fn try_profile(content: impl AsRef<[u8]>) -> Result<Profile, LogError> {
    profile(&saved(content).1)
}

fn replay(content: &str, mut block: Value) -> Result<Reading, LogError> {
    let (_file, files) = saved(content);
    block["file"] = json!(files);
    read(&serde_json::from_value(block).unwrap())
}

/// The only family of these `commands`.
fn family(commands: &[&str]) -> LockFamily {
    let mut families = try_profile(capture(commands)).unwrap().families;
    assert_eq!(families.len(), 1, "{families:?}");
    families.remove(0)
}
