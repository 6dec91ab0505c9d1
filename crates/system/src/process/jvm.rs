//! Reads the heap of a JVM from its `hsperfdata` file, without attaching to it.

use std::fs;
use std::path::{Path, PathBuf};

/// The first bytes of the file.
const MAGIC: [u8; 4] = [0xca, 0xfe, 0xc0, 0xc0];
/// Where the header has the offset of the first entry, and the number of entries.
const FIRST_ENTRY_AT: usize = 24;
const ENTRIES_AT: usize = 28;
/// Where an entry has the offset of its name, its type, and the offset of its value.
const NAME_AT: usize = 4;
const TYPE_AT: usize = 12;
const VALUE_AT: usize = 16;
/// The type of a 64-bit counter.
const LONG: u8 = b'J';

/// The heaps of one or more JVMs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Heap {
    /// The bytes in the survivor spaces and the old generation.
    pub surviving: u64,
    pub collections: u64,
    /// The full collections, and the pauses of concurrent cycles.
    pub old_collections: u64,
}

impl Heap {
    /// Adds the heap of the JVM whose counters are at `path`; `None` if they cannot be read.
    pub(super) fn plus(mut self, path: &Path) -> Option<Self> {
        let file = fs::read(path).ok()?;
        for (name, value) in counters(&file)? {
            match name.strip_prefix("sun.gc.").unwrap_or_default() {
                "generation.0.space.1.used"
                | "generation.0.space.2.used"
                | "generation.1.space.0.used" => self.surviving += value,
                "collector.0.invocations" => self.collections += value,
                "collector.1.invocations" | "collector.2.invocations" => {
                    self.collections += value;
                    self.old_collections += value;
                }
                _ => {}
            }
        }
        Some(self)
    }
}

/// The file with the counters of the JVM `pid`; `None` under `-XX:-UsePerfData`.
pub fn counters_file(pid: i32) -> Option<PathBuf> {
    let maps = fs::read_to_string(format!("/proc/{pid}/maps")).ok()?;
    let paths = maps.lines().filter_map(|line| Some(&line[line.find('/')?..]));
    let name = format!("/{pid}");
    paths
        .filter(|path| path.contains("/hsperfdata_"))
        .find(|it| it.ends_with(&name))
        .map(Into::into)
}

/// The names and values of the counters in `file` that are not negative.
fn counters(file: &[u8]) -> Option<Vec<(&str, u64)>> {
    if !file.starts_with(&MAGIC) {
        return None;
    }
    let number = |bytes: &[u8], at: usize| {
        usize::try_from(u32::from_ne_bytes(*bytes.get(at..)?.first_chunk()?)).ok()
    };

    let mut found = Vec::new();
    let mut entry = file.get(number(file, FIRST_ENTRY_AT)?..)?;
    for _ in 0..number(file, ENTRIES_AT)? {
        if *entry.get(TYPE_AT)? == LONG {
            let name = entry.get(number(entry, NAME_AT)?..)?.split(|byte| *byte == 0).next()?;
            let value = i64::from_ne_bytes(*entry.get(number(entry, VALUE_AT)?..)?.first_chunk()?);
            found.extend(str::from_utf8(name).ok().zip(u64::try_from(value).ok()));
        }
        // An entry starts with its length.
        entry = entry.get(number(entry, 0).filter(|length| *length > 0)?..)?;
    }
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_counter_is_read_and_a_truncated_file_is_rejected() {
        let words =
            |words: &[u32]| words.iter().flat_map(|it| it.to_ne_bytes()).collect::<Vec<_>>();
        let header = [MAGIC.to_vec(), words(&[0, 0, 0, 0, 0, 32, 1])].concat();
        let entry = [words(&[32, 20, 0]), vec![LONG, 0, 0, 0], words(&[24])].concat();
        let file = [header, entry, b"gc\0\0".to_vec(), 7_i64.to_ne_bytes().to_vec()].concat();

        assert_eq!(counters(&file), Some(vec![("gc", 7)]));
        for length in 0..file.len() {
            assert_eq!(counters(&file[..length]), None, "{length}");
        }
    }
}
