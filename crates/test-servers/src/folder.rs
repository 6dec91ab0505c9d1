//! Temporary directories of servers, and clean-up of stale ones.

use std::fs;
use std::path::Path;

use tempfile::TempDir;

/// The prefix of each directory name, followed by the owner's process id.
const NAME: &str = "lockbench-test-";

/// Creates a server directory that is removed when dropped. Also removes the directories of exited
/// processes, because shared servers are never dropped and a test process may be killed.
pub(crate) fn new_folder() -> TempDir {
    let place = std::env::temp_dir();
    for entry in fs::read_dir(&place).unwrap().flatten() {
        if entry.file_name().to_str().and_then(owner).is_some_and(|id| !is_running(id)) {
            // Another process may be removing it too.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
    let name = format!("{NAME}{}-", std::process::id());
    tempfile::Builder::new().prefix(&name).tempdir_in(place).unwrap()
}

/// The process id in a directory name.
fn owner(folder: &str) -> Option<u32> {
    folder.strip_prefix(NAME)?.split_once('-')?.0.parse().ok()
}

fn is_running(pid: u32) -> bool {
    Path::new("/proc").join(pid.to_string()).exists()
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn folders_of_exited_processes_are_removed() {
        let mut program = Command::new("true").spawn().unwrap();
        program.wait().unwrap();
        let left = std::env::temp_dir().join(format!("{NAME}{}-x", program.id()));
        fs::create_dir_all(left.join("data")).unwrap();
        let first = new_folder();
        let another = new_folder();
        assert!(!left.exists());
        assert!(first.path().exists() && another.path().exists());
    }
}
