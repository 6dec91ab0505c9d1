//! The files of a log, and their bytes.

use std::fs::{self, File};
use std::io::{self, IsTerminal as _, Read};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use history::arrivals::query::Files;
use history::fs::regular_file;
use itertools::Itertools as _;
use wildmatch::WildMatch;

/// The names of standard input.
const STDIN: [&str; 2] = ["-", "/dev/stdin"];

/// Whether `name` stands for standard input.
pub fn is_stdin(name: impl AsRef<Path>) -> bool {
    STDIN.iter().any(|it| name.as_ref() == Path::new(it))
}

/// The paths that `files` name, each once.
pub(super) fn paths(files: &Files) -> Vec<PathBuf> {
    let all = files.names().iter().flat_map(|name| expanded(Path::new(name)));
    all.unique_by(|path| fs::canonicalize(path).unwrap_or_else(|_| path.clone())).collect()
}

/// The files that the wildcards in the last part of `path` match, or else `path` itself.
fn expanded(path: &Path) -> Vec<PathBuf> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let folder = path.parent().unwrap_or(path);
    if !name.contains(['*', '?']) || path.exists() {
        return vec![path.to_owned()];
    }

    let wildcard = WildMatch::new(&name);
    let entries = fs::read_dir(Path::new(".").join(folder)).into_iter().flatten().flatten();
    let names = entries.map(|entry| entry.file_name());
    let matching = names.filter(|name| wildcard.matches(&name.to_string_lossy()));
    let found = matching.map(|name| folder.join(name)).filter(|it| it.is_file()).sorted();
    if found.len() == 0 { vec![path.to_owned()] } else { found.collect() }
}

/// Opens `path` at its start.
pub(super) fn open(path: &Path) -> io::Result<Box<dyn Read + Send>> {
    /// A log is read several times, so standard input is copied to a file without a name.
    static COPY: OnceLock<io::Result<File>> = OnceLock::new();

    if !is_stdin(path) {
        return Ok(Box::new(regular_file::open(path)?));
    }
    match COPY.get_or_init(copy_stdin) {
        Ok(file) => Ok(Box::new(Shared { file, offset: 0 })),
        Err(error) => Err(io::Error::new(error.kind(), error.to_string())),
    }
}

fn copy_stdin() -> io::Result<File> {
    if io::stdin().is_terminal() {
        return Err(io::Error::other("standard input is a terminal"));
    }
    let copy = |mut file| io::copy(&mut io::stdin(), &mut file).map(|_| file);
    tempfile::tempfile().and_then(copy).map_err(|error| {
        let folder = std::env::temp_dir();
        let folder = folder.display();
        io::Error::other(format!(
            "its copy needs room in the temporary directory {folder}: {error}"
        ))
    })
}

/// One of several readers of a file.
struct Shared {
    file: &'static File,
    offset: u64,
}

impl Read for Shared {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.file.read_at(buffer, self.offset)?;
        self.offset += length as u64;
        Ok(length)
    }
}
