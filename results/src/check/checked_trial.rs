//! Checks a trial from its saved files, and saves and loads the result.

mod contention;
mod explanation;
mod http;
mod tallies;
mod usage;

use std::io::{self, BufReader};
use std::path::{Path, PathBuf};

use history::HistoryError;
use history::aftermath::Aftermath;
use history::fs::{atomic_file, regular_file};
use history::http::record::RECORD_FILE;
use history::instruments::INSTRUMENTS_FILE;
use history::instruments::samples::SAMPLES_FILE;
use history::paging::scratch::Scratch;
use history::period::{PERIOD_FILE, Staging};
use history::trial::TrialFacts;
use history::verdict::Finding;
use serde::de::DeserializeOwned;
use text::message::Message;
use text::order::Order;

use self::tallies::Tallies;
use crate::analysis::across;
use crate::analysis::assemble::assemble_by_host;
use crate::analysis::checker::History;
use crate::analysis::window::{SLICES_FILE, Window};
use crate::check::account::measured::Measured;
use crate::check::check_errors::{CHECK_ERRORS_FILE, CheckErrors};
use crate::check::collector::{Collected, MetricsError};
use crate::check::consistency::{false_grants, imbalance, unexplained_accesses};
use crate::check::fresh_client::{FRESH_CLIENT_FILE, FreshClient};
use crate::check::hdr_log::{self, HdrLogError};
use crate::check::neighbour::NeighbourFacts;
use crate::check::over_time::terms::{USERS_FILE, UserTerms};
use crate::check::periods::PeriodTally;
use crate::check::trial_result::{FORMAT, TrialMetrics, TrialResult};
use crate::check::{failures, faulted, hosts, impact};
use crate::metrics::latency::LatencySet;
use crate::migrate;
use crate::stats::percentiles::Percentile;

/// The trial's metadata: everything recorded outside its histories.
pub const TRIAL_FILE: &str = "trial.json";
/// The final state of the protected resource and the lock service, after quiescence.
pub const AFTERMATH_FILE: &str = "aftermath.json";
/// The latencies seen by an unrelated client of the lock server (the neighbour probe); present only
/// if the scenario enables it.
pub const NEIGHBOUR_FILE: &str = "neighbour.json";
/// The result of a trial.
pub const RESULT_FILE: &str = "result.json";
/// The histograms of a trial.
pub const LATENCY_FILE: &str = "latency.hlog";

/// The largest JSON file of a trial that is read, in bytes, except for [`AFTERMATH_FILE`].
const SIZE_MAX: u64 = 1 << 30;
/// Version of `trial.json` that this build reads.
const TRIAL_FORMAT: u32 = 1;

/// A trial cannot be checked, or its result cannot be saved or loaded.
#[derive(Debug, thiserror::Error)]
pub enum CheckError {
    /// A file cannot be read or written.
    #[error("{path}")]
    File {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// A file is larger than any that this build writes.
    #[error("{path} is larger than {SIZE_MAX} bytes")]
    TooLarge {
        /// The file.
        path: PathBuf,
    },
    /// A file is not valid JSON of the expected shape.
    #[error("{path}")]
    Malformed {
        /// The file.
        path: PathBuf,
        /// The JSON error.
        source: serde_json::Error,
    },
    /// A file has an unsupported format version.
    #[error("{path} has format {found}, this build reads {expected}")]
    Format {
        /// The file.
        path: PathBuf,
        /// Its version.
        found: u32,
        /// The version that this build reads.
        expected: u32,
    },
    /// The histories cannot be read.
    #[error(transparent)]
    History(#[from] HistoryError),
    /// The trial's metadata is invalid.
    #[error(transparent)]
    Figures(#[from] MetricsError),
    /// The histograms cannot be read.
    #[error("{path}")]
    Histograms {
        /// The file.
        path: PathBuf,
        /// The parse error.
        source: HdrLogError,
    },
    /// The histograms do not match `result.json`.
    #[error("the histograms in {path} do not match the trial result")]
    Mismatch {
        /// The histogram log.
        path: PathBuf,
    },
}

/// A checked trial: its result, and the histograms from which its percentiles were computed.
#[derive(Debug, Clone, PartialEq)]
pub struct CheckedTrial {
    /// Findings and metrics.
    pub result: TrialResult,
    /// Latencies by tag.
    pub latencies: LatencySet,
}

/// Checks and measures the trial saved in `directory`. A long trial needs scratch files there,
/// which are gone afterwards.
///
/// Fails if a file is missing or invalid. Violations and truncated histories are reported in the
/// result, not as errors.
pub fn check_trial(directory: &Path) -> Result<CheckedTrial, CheckError> {
    Scratch::enter(Some(Scratch::new(directory)), || check(directory))
}

fn check(directory: &Path) -> Result<CheckedTrial, CheckError> {
    let facts = read_facts(directory)?;
    let staging = read_optional(directory.join(PERIOD_FILE))?;
    let aftermath = read_aftermath(directory, staging.as_ref())?;
    let lapse = aftermath.admissions.iter().flatten().any(|user| user.lapse);
    let slices = read_optional(directory.join(SLICES_FILE))?.unwrap_or_default();
    let window = Window::of(&facts, &slices);

    let terms: UserTerms = read_optional(directory.join(USERS_FILE))?.unwrap_or_default();
    let mut tallies = Tallies::new(&facts, window, lapse, &terms)?;
    tallies.period = staging.map(|staging| PeriodTally::new(staging, &facts));
    let neighbour: Option<NeighbourFacts> = read_optional(directory.join(NEIGHBOUR_FILE))?;
    if let Some(neighbour) = &neighbour {
        tallies.collector.neighbour(neighbour);
    }

    // Read the histories.
    let mut history = assemble_by_host(directory, &facts, aftermath, &mut |it| tallies.count(it))?;
    let host_loads = tallies.by_host.finish(&history);
    if let Some(failure) = facts.driver.as_ref().and_then(|driver| driver.failure.clone()) {
        // Workers keep running after their driver (the process that holds their locks) has failed,
        // so neither their holds nor their writes prove anything.
        history = History { truncated: Some(failure.into()), cut: true, ..History::default() };
    }

    // Check the lock and the data, and cross-check the trial's own records.
    let mut findings = run_checkers(directory, &facts, &mut history)?;
    let counted = findings.partition_point(|finding| facts.counted.contains(&finding.kind));
    let finished = tallies.collector.finished() + tallies.finished_contenders;
    let imbalance = imbalance(&facts, &history, finished)
        .or_else(|| false_grants(tallies.contradictions))
        .or_else(|| unexplained_accesses(&history));
    for finding in &findings[..counted] {
        tallies.collector.series.violations(finding);
    }
    contention::cap_opportunities(&mut findings, &history);

    // Compute the metrics.
    let Collected { mut metrics, mut latencies, busiest_key, stalls } =
        contention::without_contenders(&mut history, |load| tallies.collector.collect(load));
    metrics.service = Some(tallies.service.finish(metrics.offered));
    metrics.hosts = host_loads;
    if let Some(trial) = history.http_trial.as_deref() {
        http::measure(trial, window, &mut metrics, &mut latencies);
    } else {
        failures::explain(&history, &metrics, &mut findings);
        impact::add(&mut metrics, &facts, &history, &findings, &tallies.losses);
        usage::add(&mut metrics, &facts, &history, window);
    }
    if let Some(period) = tallies.period {
        period.finish(
            &history,
            Percentile::of_slo(terms.slo_percentile.as_deref()),
            &mut metrics,
            &mut latencies,
        );
    }

    // Explain the metrics: where the time went, and what happened when.
    let instruments = &read_optional(directory.join(INSTRUMENTS_FILE))?.unwrap_or_default();
    let samples = &read_optional(directory.join(SAMPLES_FILE))?.unwrap_or_default();
    let trial = Measured {
        facts: &facts,
        history: &history,
        metrics: &metrics,
        instruments,
        samples,
        window,
    };
    let explanation = tallies.explaining.finish(&trial, busiest_key, stalls);
    explanation.add_to(&mut metrics, window);

    // Adjust the findings for what the checkers do not see. The order matters, because each step
    // reads the verdicts and reasons that the earlier ones left.
    faulted::apply(&facts, &history, &mut metrics, &mut findings, counted);
    if history.truncated.is_none() {
        tallies.window.apply(&metrics, &mut findings);
    }
    if let Some(errors) = read_optional::<CheckErrors>(directory.join(CHECK_ERRORS_FILE))? {
        errors.explain(&mut findings);
    }
    apply_clocks(&facts, &history, &mut metrics, &mut findings, counted);

    let result = TrialResult { imbalance, ..result_of(facts, &history, findings, metrics) };
    Ok(CheckedTrial { result, latencies })
}

fn result_of(
    facts: TrialFacts,
    history: &History,
    findings: Vec<Finding>,
    figures: TrialMetrics,
) -> TrialResult {
    TrialResult {
        format: FORMAT,
        partial: facts.partial.or_else(|| history.truncated.clone().map(String::from)),
        run: facts.run,
        cell: facts.cell,
        trial: facts.trial,
        findings,
        figures,
        imbalance: None,
    }
}

/// The findings of a trial: first those that count towards the verdict, then the others.
/// Violations are numbered in this order in reports and for `lockbench history`.
fn run_checkers(
    directory: &Path,
    facts: &TrialFacts,
    history: &mut History,
) -> Result<Vec<Finding>, CheckError> {
    if let Some(record) = read_optional(directory.join(RECORD_FILE))? {
        http::attach(history, record, directory, facts)?;
    }

    let mut findings = hosts::findings(facts, history);
    if let Some(fresh) = read_optional::<FreshClient>(directory.join(FRESH_CLIENT_FILE))? {
        fresh.amend(facts, history, &mut findings);
    }

    findings.order_by_key(|finding| !facts.counted.contains(&finding.kind));
    Ok(findings)
}

/// Withholds `valid` if the clocks were unreliable, and otherwise records whether the trial merely
/// lacked contention. The first `counted` findings decide the verdict.
fn apply_clocks(
    facts: &TrialFacts,
    history: &History,
    metrics: &mut TrialMetrics,
    findings: &mut [Finding],
    counted: usize,
) {
    let anomaly = facts
        .host
        .anomaly
        .clone()
        .map(Message::from)
        .or_else(|| across::unreliable_clocks_reason(history));
    if let Some(anomaly) = &anomaly {
        for finding in findings.iter_mut() {
            finding.cast_doubt(anomaly);
        }
    }

    let worked = metrics.outcomes.granted > metrics.failed_releases.unwrap_or(0);
    metrics.uncontended = worked
        && anomaly.is_none()
        && !history.clocks.hides_contention
        && contention::only_uncontended(facts, &findings[..counted]);
}

/// Reads `trial.json` in `directory`.
pub fn read_facts(directory: &Path) -> Result<TrialFacts, CheckError> {
    let path = directory.join(TRIAL_FILE);
    let mut facts: TrialFacts = read(path.clone())?;
    if facts.format != TRIAL_FORMAT {
        return Err(CheckError::Format { path, found: facts.format, expected: TRIAL_FORMAT });
    }
    if let Some(checks) = read_optional(directory.join(migrate::OPEN_CHECKS_FILE))? {
        migrate::trial_facts(&mut facts, checks);
    }
    Ok(facts)
}

/// Parses the final state as a stream, and without a size limit. The logs of the resource grow with
/// the trial, and their text is several times their size.
fn read_aftermath(directory: &Path, staging: Option<&Staging>) -> Result<Aftermath, CheckError> {
    let path = directory.join(AFTERMATH_FILE);
    let file = regular_file::open(&path).map_err(|source| file_error(path.clone(), source))?;
    let mut aftermath = serde_json::from_reader(BufReader::new(file))
        .map_err(|source| CheckError::Malformed { path, source })?;
    if let Some(Staging::Quota(quota)) = staging {
        quota.apply(&mut aftermath);
    }
    Ok(aftermath)
}

/// Reads a file that only some trials have.
fn read_optional<T: DeserializeOwned>(path: PathBuf) -> Result<Option<T>, CheckError> {
    match read(path) {
        Err(CheckError::File { source, .. }) if source.kind() == io::ErrorKind::NotFound => {
            Ok(None)
        }
        found => found.map(Some),
    }
}

/// Writes `latency.hlog` and then `result.json` to `directory`, each atomically.
pub fn save(directory: &Path, checked: &CheckedTrial) -> Result<(), CheckError> {
    let metrics = &checked.result.figures;
    let from = metrics.window_start_ns;
    let to = metrics.window_start_ns.saturating_add(metrics.window_ns);
    let mut log = Vec::new();
    let written = hdr_log::write(&checked.latencies, from, to, &mut log);
    let path = directory.join(LATENCY_FILE);
    written.and_then(|()| update(&path, &log)).map_err(|source| file_error(path, source))?;

    let path = directory.join(RESULT_FILE);
    let mut json = serde_json::to_vec(&checked.result)
        .map_err(|source| CheckError::Malformed { path: path.clone(), source })?;
    json.push(b'\n');
    update(&path, &json).map_err(|source| file_error(path, source))
}

/// Writes `contents` unless the file has them. Syncing a file can take longer than checking its trial.
fn update(path: &Path, contents: &[u8]) -> io::Result<()> {
    if regular_file::read(path, contents.len() as u64 + 1).is_ok_and(|saved| saved == contents) {
        return Ok(());
    }
    atomic_file::write(path, contents)
}

/// Loads the files written by [`save`]. Fails if one is missing or invalid.
pub fn load(directory: &Path) -> Result<CheckedTrial, CheckError> {
    let result = load_result(directory)?;

    let path = directory.join(LATENCY_FILE);
    let log = read_bytes(&path, hdr_log::SIZE_MAX)?;
    let found = hdr_log::read(&log)
        .map_err(|source| CheckError::Histograms { path: path.clone(), source })?;

    let mut latencies = LatencySet::default();
    for (tag, histogram) in found {
        let exact = result.figures.latencies.get(&tag.to_string()).copied().unwrap_or_default();
        let samples = hdr_log::complete(&histogram, &exact)
            .ok_or_else(|| CheckError::Mismatch { path: path.clone() })?;
        latencies.add(tag, &samples);
    }
    Ok(CheckedTrial { result, latencies })
}

/// Like [`load`], but without the histograms.
pub fn load_result(directory: &Path) -> Result<TrialResult, CheckError> {
    let path = directory.join(RESULT_FILE);
    let mut saved = read(path.clone())?;
    migrate::trial_result(&mut saved);
    let result: TrialResult = serde_json::from_value(saved)
        .map_err(|source| CheckError::Malformed { path: path.clone(), source })?;
    if result.format != FORMAT {
        return Err(CheckError::Format { path, found: result.format, expected: FORMAT });
    }
    Ok(result)
}

/// Reads a JSON file of at most `SIZE_MAX` bytes.
pub(crate) fn read<T: DeserializeOwned>(path: PathBuf) -> Result<T, CheckError> {
    let bytes = read_bytes(&path, SIZE_MAX)?;
    serde_json::from_slice(&bytes).map_err(|source| CheckError::Malformed { path, source })
}

/// Reads a whole file. Fails if it is larger than `limit` bytes.
fn read_bytes(path: &Path, limit: u64) -> Result<Vec<u8>, CheckError> {
    let bytes = regular_file::read(path, limit + 1)
        .map_err(|source| file_error(path.to_owned(), source))?;
    if bytes.len() as u64 > limit {
        return Err(CheckError::TooLarge { path: path.to_owned() });
    }
    Ok(bytes)
}

fn file_error(path: PathBuf, source: io::Error) -> CheckError {
    CheckError::File { path, source }
}

#[cfg(test)]
pub(crate) mod scripted;
#[cfg(test)]
mod tests;
