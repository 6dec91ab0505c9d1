//! Atomic file writes.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

/// Writes and syncs a temporary file in the same directory, then renames it to `path`. A crash or
/// an error leaves either the old file or the new one.
pub fn write(path: &Path, contents: &[u8]) -> io::Result<()> {
    write_with(path, |file| file.write_all(contents).map(|()| true))
}

/// Like [`write`], for contents that `produce` writes. If it returns `false`, the old file stays.
pub(crate) fn write_with(
    path: &Path,
    produce: impl FnOnce(&mut File) -> io::Result<bool>,
) -> io::Result<()> {
    let directory =
        path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let name = path.file_name().ok_or(io::ErrorKind::InvalidInput)?.display();
    let name = format!(".{name}.{}.tmp", std::process::id());

    // Use `File::create` instead of the default of `tempfile`, so that the umask applies and errors
    // keep their OS code.
    let mut file = tempfile::Builder::new()
        .prefix(&name)
        .rand_bytes(0)
        .make_in(directory, |path| File::create(path))?;
    if !produce(file.as_file_mut())? {
        return Ok(());
    }

    file.as_file().sync_all()?;
    file.persist(path)?;

    // The new name is durable only once its directory has been synced.
    File::open(directory)?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn write_replaces_the_file_and_leaves_no_temporary() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("run.json");
        write(&path, b"old").unwrap();
        write(&path, b"new").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_failure_leaves_the_old_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("taken");
        fs::create_dir(&path).unwrap();
        fs::write(path.join("kept"), b"old").unwrap();
        assert!(write(&path, b"new").is_err());
        assert_eq!(fs::read(path.join("kept")).unwrap(), b"old");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
