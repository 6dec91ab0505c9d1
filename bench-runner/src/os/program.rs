//! Programs that a run needs and does not bring along.

use std::path::PathBuf;

/// The first of `names` that is on PATH.
pub fn find(names: &[&str]) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders: Vec<PathBuf> = std::env::split_paths(&path).collect();
    let anywhere = |name: &&str| {
        folders.iter().map(|folder| folder.join(name)).find(|program| program.is_file())
    };
    names.iter().find_map(anywhere)
}
