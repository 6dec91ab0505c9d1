//! The user's cache directory.

use std::path::PathBuf;

/// `None` if neither `XDG_CACHE_HOME` nor `HOME` is set.
pub(crate) fn directory() -> Option<PathBuf> {
    let set =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    std::path::absolute(
        set("XDG_CACHE_HOME").or_else(|| Some(set("HOME")?.join(".cache")))?.join("lockbench"),
    )
    .ok()
}
