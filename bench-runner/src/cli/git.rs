//! Calls git in the current directory.

use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use results::run::scenario::Commit;

/// The commit that is checked out; `None` outside a repository, or without git.
pub(super) fn head() -> Option<Commit> {
    let shown = git(&["log", "-1", "--no-show-signature", "--format=%H %s"]).ok()?;
    let (hash, subject) = shown.split_once(' ').unwrap_or((&shown, ""));
    let status = git(&["--no-optional-locks", "status", "--porcelain", "--untracked-files=no"]);
    let modified = status.is_ok_and(|changes| !changes.is_empty());
    Some(Commit { hash: hash.to_owned(), subject: subject.to_owned(), modified })
}

/// The output of git with these `arguments`.
pub(super) fn git(arguments: &[&str]) -> Result<String> {
    let mut git = Command::new("git");
    // A git hook sets these, and they would make git use the user's own index for the worktree.
    git.env_remove("GIT_DIR").env_remove("GIT_INDEX_FILE").env_remove("GIT_WORK_TREE");
    let output = git
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .context("could not run git; install it")?;

    let words = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    let words = if words.is_empty() { output.status.to_string() } else { words };
    ensure!(output.status.success(), "git: {words}");
    Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
}
