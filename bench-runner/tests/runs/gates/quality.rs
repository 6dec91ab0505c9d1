//! `scripts/gate-quality`, with shortened measurements that test the script and not its results.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use super::ci::root;

/// Runs the part `live` with short trials, and with a candidate that is many times slower.
const SHORT_LIVE_PART: &str = "
import sys
from importlib.machinery import SourceFileLoader
from types import ModuleType

script = ModuleType('script')
script.__file__ = sys.argv[1]
SourceFileLoader('script', sys.argv[1]).exec_module(script)
script.GATED |= {'warmup': '0s', 'measure': '500ms', 'budget': '1s'}
script.COSTLIER_SERVER = {'workloads': [{'lock-only': {'pick': 'own', 'hold': '100ms'}}]}
script.live()
";

/// Runs `script` to its end, with this many `runs` and with all its files in `folder`.
fn run_script(script: &mut Command, folder: &Path, runs: u32) -> Output {
    script
        .env("LOCKBENCH", env!("CARGO_BIN_EXE_lockbench"))
        .env("XDG_CACHE_HOME", folder.join("cache"))
        .env("OUT", folder)
        .env("RUNS", runs.to_string())
        .output()
        .unwrap()
}

#[test]
fn gate_quality_script_counts_detections_and_false_alarms() {
    let folder = tempfile::tempdir().unwrap();
    let mut script = Command::new("python3");
    script.args(["-B", "-c", SHORT_LIVE_PART]).arg(root().join("scripts/gate-quality"));
    let ended = run_script(&mut script, folder.path(), 1);
    assert!(ended.status.success(), "{ended:?}");

    let printed = String::from_utf8(ended.stdout).unwrap();
    assert!(printed.contains("slower: beyond the tolerance in 1 of 1;"), "{printed}");

    // Noise decides the ruling of identical sides, but the total must agree with it.
    let within = usize::from(printed.contains("identical, idle: within,"));
    let total = format!("identical: within the tolerance in {within} of 1;");
    assert!(printed.contains(&total), "{printed}");
}

mod slow {
    use super::*;

    #[test]
    fn gate_quality_script_compares_slices_with_whole_trials() {
        let folder = tempfile::tempdir().unwrap();
        let mut script = Command::new(root().join("scripts/gate-quality"));
        let ended = run_script(script.arg("bias"), folder.path(), 2);
        let printed = String::from_utf8_lossy(&ended.stdout);
        assert_eq!(printed.matches("of the rate of whole trials").count(), 2, "{ended:?}");
        for cell in fs::read_dir(folder.path().join("latest/cells")).unwrap() {
            let cell = cell.unwrap().path();
            assert_eq!(cell.join("1/slices.json").exists(), cell.extension().unwrap() == "sliced");
        }
    }
}
