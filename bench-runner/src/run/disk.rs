//! Disk space for histories: checks that a run fits, and reserves space for its final result.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use bytesize::ByteSize;
use history::trial::TrialFacts;
use nix::sys::statvfs::statvfs;
use plan::{Keep, Plan};
use text::message::{Message, message, text};
use trials::store::run_directory::DEFAULT_OUT;

use crate::planning::estimates;
use crate::planning::matrix::cells::{MOST_PER_SECOND, history_bytes_at_full_speed};

/// The number of bytes to reserve, so that `run.json` can be written even if the disk fills up.
const RESERVED: usize = 4 << 20;

/// The default output directory if it exists, otherwise the current directory.
pub(crate) fn usual_folder() -> &'static Path {
    let runs = Path::new(DEFAULT_OUT);
    if runs.is_dir() { runs } else { Path::new(".") }
}

/// The free bytes on the file system that holds `folder`.
pub(crate) fn free(folder: &Path) -> nix::Result<u64> {
    let disk = statvfs(folder)?;
    Ok(disk.blocks_available() * disk.fragment_size())
}

/// A warning if the histories of `plan` may not fit on the file system that holds `folder`.
pub(crate) fn warning(plan: &Plan, folder: &Path) -> Option<Message> {
    // No warning if the free space is unknown.
    shortage(plan, free(folder).ok()?)
}

/// The most bytes that a run of `plan` takes at once.
fn needed(plan: &Plan) -> u64 {
    let kept = match plan.keep {
        Keep::All => estimates::history_bytes(plan),
        // Only one trial's histories exist at a time, unless there are violations.
        Keep::Violations => 0,
    };
    kept.saturating_add(uncompressed_peak(plan)).saturating_add(RESERVED as u64)
}

fn shortage(plan: &Plan, free: u64) -> Option<Message> {
    let needed = needed(plan);
    let remedy = match plan.keep {
        Keep::All => message!("run-disk-shorten-run"),
        Keep::Violations => message!("run-disk-shorten-window"),
    };
    (needed > free).then(|| {
        message!(
            "run-disk-short",
            needed = ByteSize(needed).display().iec(),
            free = ByteSize(free).display().iec(),
            what = remedy
        )
    })
}

/// Disk space that stays reserved until this is dropped.
#[derive(Debug)]
pub(crate) struct Reserve(PathBuf);

impl Reserve {
    /// Reserves space in `folder`. The error names all the space that `plan` needs.
    pub(crate) fn new(plan: &Plan, folder: &Path) -> anyhow::Result<Self> {
        let reserve = Self(folder.join("reserve"));
        fs::write(&reserve.0, vec![0; RESERVED]).with_context(|| {
            let needed = ByteSize(needed(plan)).display().iec();
            text!("run-disk-no-room", needed, path = folder.display())
        })?;
        Ok(reserve)
    }
}

impl Drop for Reserve {
    fn drop(&mut self) {
        // There is no way to recover from a failure here.
        let _ = fs::remove_file(&self.0);
    }
}

/// Compresses the histories of a checked trial on another thread. If that fails, as on a full disk,
/// the uncompressed files stay readable.
pub(crate) async fn compress(folder: &Path, facts: &TrialFacts) {
    for name in facts.agents.iter().flat_map(|agent| &agent.histories) {
        let path = folder.join(name);
        let _ = tokio::task::spawn_blocking(move || history::compress::compress(&path)).await;
    }
}

/// The disk space that the largest trial needs until its histories are compressed. They are seven
/// times as large until then, and the scratch files of the check take up to four more.
fn uncompressed_peak(plan: &Plan) -> u64 {
    plan.cells.iter().map(|cell| cell.history_bytes).max().unwrap_or_default().saturating_mul(7 + 4)
}

/// Notes on the disk usage that the estimate of `plan` does not include.
pub(crate) fn caveats(plan: &Plan) -> Vec<String> {
    let size = |bytes| ByteSize(bytes).display().iec();
    let cells = plan.cells.iter().filter(|cell| cell.head.applicable);
    let extra_bytes = cells.map(|cell| {
        let at_full_speed = history_bytes_at_full_speed(cell, plan.warmup + plan.measure_of(cell));
        (at_full_speed - cell.history_bytes).saturating_mul(plan.trials_of(cell).into())
    });
    let most = extra_bytes.fold(estimates::history_bytes(plan), u64::saturating_add);

    let mut notes = Vec::new();
    if most > estimates::history_bytes(plan) {
        notes.push(format!(
            "disk: {} if closed-loop operations skip their work (cache hits, rejections), \
             assuming at most {MOST_PER_SECOND}/s",
            size(most)
        ));
    }
    notes.push(format!(
        "disk: plus about {} until a trial is compressed",
        size(uncompressed_peak(plan))
    ));
    notes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planning;
    use crate::scenario::Scenario;

    fn plan(keep: &str) -> Plan {
        let text = format!(
            "name: x\nstrategies: [redis-lua]\nworkloads: [lock-only]\ntrials: 9\nkeep: {keep}\n"
        );
        planning::plan(&Scenario::parse("s.yaml", &text, &|_| None)).expect("a plan")
    }

    #[test]
    fn warns_if_histories_may_not_fit() {
        let all = plan("all");
        let needed = estimates::history_bytes(&all) + uncompressed_peak(&all) + RESERVED as u64;
        assert_eq!(shortage(&all, needed), None);
        let message = shortage(&all, needed - 1).expect("one byte is missing");
        assert!(message.contains("keep: violations"), "{message}");
        let violations = plan("violations");
        let one = uncompressed_peak(&all) + RESERVED as u64;
        assert_eq!(shortage(&violations, one), None, "one trial fits");
        assert!(shortage(&violations, one - 1).is_some());
    }

    #[test]
    fn reserved_space_is_freed_on_drop() {
        let folder = tempfile::tempdir().expect("a folder");
        let reserve = Reserve::new(&plan("all"), folder.path()).expect("there is room");
        let taken = fs::metadata(folder.path().join("reserve")).expect("it is there");
        assert_eq!(taken.len(), RESERVED as u64);
        drop(reserve);
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 0);
    }

    #[test]
    fn a_full_disk_names_the_space_that_the_run_needs() {
        let folder = tempfile::tempdir().expect("a folder");
        std::os::unix::fs::symlink("/dev/full", folder.path().join("reserve")).expect("a link");
        let plan = plan("all");
        let error = Reserve::new(&plan, folder.path()).expect_err("no room").to_string();
        let size = ByteSize(needed(&plan)).display().iec();
        assert!(error.starts_with(&format!("the run needs about {size} in ")), "{error}");
    }
}
