//! The user's cache directory.

use std::fs::DirBuilder;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use nix::unistd::{AccessFlags, access, geteuid};

/// The path in the environment variable `name`, if there is one.
pub fn variable(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}

/// The cache directory of lockbench; `None` if neither `XDG_CACHE_HOME` nor `HOME` is set.
pub fn directory() -> Option<PathBuf> {
    let base = variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")))?;
    std::path::absolute(base.join("lockbench")).ok()
}

/// Whether this user may write into the directory `path`, or create it.
pub fn is_writable(path: &Path) -> bool {
    let Some(nearest) = path.ancestors().find(|it| it.exists()) else { return false };
    nearest.is_dir() && access(nearest, AccessFlags::W_OK | AccessFlags::X_OK).is_ok()
}

/// A private directory under `TMPDIR`, for a user whose cache is read-only.
pub fn substitute() -> Result<PathBuf> {
    let path =
        std::path::absolute(std::env::temp_dir().join(format!("lockbench-cache-{}", geteuid())))?;
    // Ignore errors: the directory usually exists already, and it is checked below.
    let _ = DirBuilder::new().mode(0o700).create(&path);

    // Programs are run from this directory, so no other user may own it or write to it.
    let private = path
        .symlink_metadata()
        .is_ok_and(|it| it.is_dir() && it.uid() == geteuid().as_raw() && it.mode() & 0o022 == 0);
    ensure!(
        private,
        "the cache directory is not writable, and {} cannot be used as a private one; set XDG_CACHE_HOME to a writable directory",
        path.display()
    );
    Ok(path)
}
