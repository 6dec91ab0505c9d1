//! Finds external programs that a run needs.

use std::io;
use std::path::{Path, PathBuf};

use nix::unistd::{User, geteuid};

/// The first of `names` that is an executable on PATH, or the copy that `scripts/setup` made of it.
pub fn find(names: &[&str]) -> Option<PathBuf> {
    let program = names.iter().find_map(|name| which::which(name).ok())?;
    Some(copy_of(&program).unwrap_or(program))
}

/// The unconfined copy of `program`, if there is one. `AppArmor` confines a server in `/usr/sbin`
/// to the files of the system's service. A copy whose size differs is left from before an upgrade,
/// and is ignored.
fn copy_of(program: &Path) -> Option<PathBuf> {
    let program = program.canonicalize().ok()?;
    let copies = program.parent()?.parent()?.join("local/lib/lockbench/sbin");
    let copy = copies.join(program.file_name()?);
    (copy.metadata().ok()?.len() == program.metadata().ok()?.len()).then_some(copy)
}

pub(crate) fn missing(problem: &str, remedy: &str) -> io::Error {
    io::Error::other(format!("{problem}; {remedy}"))
}

/// The user and group ids under which root runs a `product` that refuses to run as root: those of
/// `service_user`, or else of `nobody`. `None` unless this process is root.
pub(crate) fn unprivileged_account(
    product: &str,
    service_user: &str,
) -> io::Result<Option<(u32, u32)>> {
    if !geteuid().is_root() {
        return Ok(None);
    }

    let known = [service_user, "nobody"].iter().find_map(|name| User::from_name(name).ok()?);
    let user = known.ok_or_else(|| {
        missing(
            &format!("{product} refuses to run as root, and there is no user `nobody`"),
            "run lockbench as an ordinary user",
        )
    })?;
    Ok(Some((user.uid.as_raw(), user.gid.as_raw())))
}

/// Flattens pairs of option and value into one list of arguments.
pub(crate) fn flatten<'a>(options: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<String> {
    options.into_iter().flat_map(|(name, value)| [name.to_owned(), value.to_owned()]).collect()
}
