//! Checks that `HdrHistogram`'s own log processor reads the same latencies from a trial's log.

use std::fs::File;
use std::path::Path;
use std::process::Command;

use history::event::Outcome;
use results::check::hdr_log;
use results::metrics::latency::{LatencyKind, LatencySet, Tag};

/// The Maven coordinates of the tools.
const TOOLS: &str = "org.hdrhistogram:HdrHistogram:2.2.2";
const ARCHIVE: &str = "HdrHistogram-2.2.2.jar";
const PROCESSOR: &str = "org.HdrHistogram.HistogramLogProcessor";
const REMEDY: &str = "run scripts/setup tests, which checks Java and Maven";

/// Runs `program`, asserts that it succeeds, and returns its standard output.
fn stdout_of(program: &mut Command) -> String {
    let output = program.output().unwrap_or_else(|error| panic!("{program:?}: {error}: {REMEDY}"));
    let words = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{program:?}: {words}{output:?}");
    words
}

/// A command that runs the log processor, downloaded to `folder`, on `log`.
fn processor(folder: &Path, log: &Path) -> Command {
    let mut command = Command::new("java");
    command.arg("-cp").arg(folder.join(ARCHIVE)).arg(PROCESSOR).arg("-i").arg(log);
    command
}

/// The value that the tools give for `quantile`, microseconds.
fn value(distribution: &str, quantile: f64) -> f64 {
    let mut rows = distribution.lines().filter_map(|line| {
        let mut cells = line.split(',').map(str::parse);
        Some((cells.next()?.ok()?, cells.next()?.ok()?))
    });
    let (value, _) = rows.find(|(_, reached): &(f64, f64)| *reached >= quantile).unwrap();
    value
}

#[test]
fn the_tools_of_hdr_histogram_read_the_same_percentiles() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    stdout_of(
        Command::new("mvn")
            .args(["--quiet", "--batch-mode"])
            .arg("org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy")
            .arg(format!("-Dartifact={TOOLS}"))
            .arg(format!("-DoutputDirectory={}", folder.display())),
    );

    let mut latencies = LatencySet::default();
    let granted = Tag::new(LatencyKind::Response, Outcome::Granted);
    for sample in 1..=10_000 {
        latencies.record(granted, sample * 70_001);
        latencies.record(Tag::whole(LatencyKind::HandOver), sample * 1_000);
    }
    let log = folder.join("latency.hlog");
    hdr_log::write(&latencies, 5_000_000_000, 7_500_000_000, &mut File::create(&log).unwrap())
        .unwrap();

    let tags = stdout_of(processor(folder, &log).arg("-listtags"));
    assert!(tags.contains("response.granted") && tags.contains("hand-over"), "{tags}");

    let micros = ["-csv", "-outputValueUnitRatio", "1000", "-tag", "response.granted", "-o"];
    stdout_of(processor(folder, &log).args(micros).arg(folder.join("read")));
    let distribution = std::fs::read_to_string(folder.join("read.hgrm")).unwrap();

    let computed = latencies.percentiles(granted).unwrap();
    for (quantile, computed) in
        [(0.5, computed.p50), (0.9, computed.p90), (0.99, computed.p99), (1.0, computed.max)]
    {
        let from_tools = value(&distribution, quantile);
        let computed = computed.unwrap();
        assert!(
            (from_tools / computed - 1.0).abs() < 2e-3,
            "{quantile}: {from_tools} beside {computed}"
        );
    }
}
