//! The git worktree of `run --base`, which exists for the length of the run.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow};
use system::failure::Misuse;
use system::terminal;
use text::message::text;

use crate::cli::git::git;
pub(super) use crate::planning::base::BASE;

/// A file in the worktree's git directory. It marks the worktree as created by lockbench, and is
/// locked while a run uses it.
const MARKER: &str = "lockbench";

/// A checkout of one commit. Dropping it removes it.
pub(super) struct Worktree {
    pub(super) commit: String,
    _marker: File,
}

impl Worktree {
    pub(super) fn add(reference: &str) -> Result<Self> {
        let misuse = |message: String| Misuse(format!("--base {reference}: {message}"));
        git(&["rev-parse", "--git-dir"]).map_err(|error| {
            misuse(format!("{error:#}; run lockbench in the repository of your lock"))
        })?;
        let name = format!("{reference}^{{commit}}");
        let commit = git(&["rev-parse", "--verify", "--end-of-options", &name]).map_err(|_| {
            misuse("no such commit; fetch it, and in CI raise the checkout's fetch depth".into())
        })?;

        if fs::symlink_metadata(BASE).is_ok() {
            remove_abandoned().map_err(|error| misuse(format!("{error:#}")))?;
        }
        // `--force` reuses the registration of a worktree whose directory was deleted.
        git(&["worktree", "add", "--force", "--detach", "--no-checkout", BASE, &commit])?;

        let locked = || -> Result<File> {
            let marker = File::create(marker()?)?;
            marker.lock()?;
            Ok(marker)
        };
        // If the removal fails too, the error of the marker is the one to report.
        let marker = locked().inspect_err(|_| drop(remove()))?;

        // The user's hooks and filters run only now, so that a failed or killed checkout is
        // removed.
        let worktree = Self { commit, _marker: marker };
        let checkout = ["-C", BASE, "checkout", "--quiet", "--force", "--no-recurse-submodules"];
        git(&checkout).map_err(|error| {
            anyhow!(
                "--base {reference}: the checkout failed ({error:#}); check the repository's \
                 post-checkout hook, and install its filters, such as Git LFS"
            )
        })?;
        Ok(worktree)
    }
}

impl Drop for Worktree {
    fn drop(&mut self) {
        if let Err(error) = remove() {
            terminal::warn(&text!(
                "worktree-not-removed",
                path = BASE,
                error = format!("{error:#}")
            ));
        }
    }
}

/// Removes the worktree of a run that was killed, and nothing else.
fn remove_abandoned() -> Result<()> {
    let is_worktree = !Path::new(BASE).is_symlink() && Path::new(BASE).join(".git").is_file();
    let marker = marker().ok();
    let marker = if is_worktree { marker.and_then(|path| File::open(path).ok()) } else { None };
    let marker = marker.with_context(|| {
        format!("./{BASE} already exists; move it, or run lockbench in another directory")
    })?;

    marker.try_lock().map_err(|_| anyhow!("another run is using ./{BASE}; wait until it ends"))?;
    remove()
}

/// Removes the worktree. That needs `--force` because of the files that the driver's build left.
fn remove() -> Result<()> {
    git(&["worktree", "remove", "--force", &format!("./{BASE}")]).map(drop)
}

fn marker() -> Result<PathBuf> {
    Ok(Path::new(&git(&["-C", BASE, "rev-parse", "--absolute-git-dir"])?).join(MARKER))
}
