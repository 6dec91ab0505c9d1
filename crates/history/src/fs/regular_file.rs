//! Reads untrusted paths. Only regular files are opened, because a pipe or a device could block the
//! reader forever.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// Opens `path` for reading. Fails if it is not a regular file.
pub fn open(path: &Path) -> io::Result<File> {
    // Check before opening, because opening a pipe blocks until it has a writer.
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::new(ErrorKind::InvalidInput, "not a regular file"));
    }
    File::open(path)
}

/// Reads at most `limit` bytes of the regular file at `path`.
pub fn read(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    open(path)?.take(limit).read_to_end(&mut content)?;
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_regular_files_are_opened() {
        let folder = tempfile::tempdir().expect("a folder");
        for path in [folder.path(), Path::new("/dev/zero")] {
            assert_eq!(open(path).expect_err("no file").to_string(), "not a regular file");
        }
        let file = folder.path().join("file");
        fs::write(&file, "some text").expect("written");
        assert_eq!(read(&file, 4).expect("read"), b"some");
    }
}
