//! Files that nobody vouches for. Only regular ones are opened: a pipe or a device would keep its reader for ever.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// Opens the file at `path`.
///
/// # Errors
///
/// What the system says, or that something else than a regular file is there.
pub fn open(path: &Path) -> io::Result<File> {
    // Looked at before it is opened: opening a pipe waits for somebody at its other end.
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::new(ErrorKind::InvalidInput, "not a regular file"));
    }
    File::open(path)
}

/// Reads no more than `most` bytes of the file at `path`.
///
/// # Errors
///
/// As [`open`], and what the system says while it is read.
pub fn read(path: &Path, most: u64) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    open(path)?.take(most).read_to_end(&mut content)?;
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_no_file_is_not_waited_for() {
        let folder = tempfile::tempdir().expect("a folder");
        for path in [folder.path(), Path::new("/dev/zero")] {
            assert_eq!(open(path).expect_err("no file").to_string(), "not a regular file");
        }
        let file = folder.path().join("file");
        fs::write(&file, "some text").expect("written");
        assert_eq!(read(&file, 4).expect("read"), b"some");
    }
}
