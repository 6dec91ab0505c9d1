//! A file size limit (`ulimit -f`) acts like a full disk, and kills no process.

use std::process::Command;

use crate::support::single::{run, scenario};
use crate::support::{Bench, Ended};

/// Runs lockbench with `arguments`, and with files limited to `kib`.
fn limited(bench: &Bench, kib: u32, arguments: &str) -> Ended {
    let script = format!("ulimit -f {kib}; exec \"$0\" {arguments}");
    let mut bash = Command::new("bash");
    bash.args(["-c", &script, env!("CARGO_BIN_EXE_lockbench")]);
    bench.spawn(&mut bash).ends()
}

const FAST: [&str; 4] = [
    "strategies: [local-mutex]",
    "workloads: [lock-only: { keys: 4, hold: 0ms }]",
    "clients: { instances: 1, workers: 4 }",
    "gates: []",
];

#[test]
fn a_history_or_result_that_reaches_the_limit_is_reported() {
    let lines = [&FAST[..], &["operations: 30000", "measure: 2m"]].concat();
    let bench = Bench::new(&scenario(&lines));

    // A run first reserves 4 MiB for its result.
    for (kib, what) in [(512, "the run needs about"), (4_200, "stopped recording")] {
        let ended = limited(&bench, kib, "run scenario.yaml");
        assert!(ended.code == Some(4) && ended.stderr.contains("File too large"), "{ended:?}");
        assert!(ended.stderr.contains(what), "{ended:?}");
    }
    let ended = limited(&bench, 1, "judge runs/latest");
    assert!(ended.code == Some(3) && ended.stderr.contains("File too large"), "{ended:?}");
}

mod slow {
    use super::{FAST, limited, run};

    #[test]
    fn a_check_whose_scratch_files_reach_the_limit_continues_in_memory() {
        let (bench, cell) = run(0, &[&FAST[..], &["operations: 550000", "measure: 2m"]].concat());
        assert!(cell["outcomes"]["granted"].as_u64() > Some(500_000), "too few for scratch files");
        let ended = limited(&bench, 20_000, "judge runs/latest");
        assert_eq!(ended.code, Some(0), "{ended:?}");
        assert_eq!(bench.cells(1)[0], cell);
    }
}
