//! From the saved files of a trial to its result.

use std::io;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;

use crate::analysis::across;
use crate::analysis::assemble::assemble_by_host;
use crate::analysis::checker::History;
use crate::analysis::tally::UNCONTENDED;
use crate::check::consistency::{false_grants, imbalance, is_contradiction, strangers};
use crate::check::failures;
use crate::check::faulted;
use crate::check::figures::{Figures, FiguresError};
use crate::check::hdr_log::{self, HdrLogError};
use crate::check::hosts::{self, HostTally};
use crate::check::impact::{self, Loss};
use crate::check::neighbour::NeighbourFacts;
use crate::check::trial_result::{FORMAT, TrialFigures, TrialResult};
use crate::fs::atomic_file;
use crate::fs::regular_file;
use crate::history::HistoryError;
use crate::history::aftermath::Aftermath;
use crate::history::event::{Nanos, flags};
use crate::history::trial::TrialFacts;
use crate::history::verdict::{Finding, Verdict};
use crate::metrics::latency::{Latencies, LatencySet};
use crate::metrics::service::ServiceTally;

/// What is known about a trial besides its histories.
pub const TRIAL_FILE: &str = "trial.json";
/// The state of the register and the lock service after quiescence.
pub const AFTERMATH_FILE: &str = "aftermath.json";
/// What a neighbour of the lock felt; only where the scenario asked for one.
pub const NEIGHBOUR_FILE: &str = "neighbour.json";
/// The result of a trial.
pub const RESULT_FILE: &str = "result.json";
/// The histograms of a trial.
pub const LATENCY_FILE: &str = "latency.hlog";

/// The largest JSON file of a trial that is read, in bytes: takings of millions of orders fit.
const SIZE_MAX: u64 = 1 << 30;
/// Version of `trial.json` that this build reads.
const TRIAL_FORMAT: u32 = 1;

/// A trial that cannot be judged, or whose result cannot be saved or read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum JudgeError {
    /// A file cannot be read or written.
    #[error("{path}")]
    File {
        /// Which.
        path: PathBuf,
        /// What the system says.
        source: io::Error,
    },
    /// A file is larger than any that this build writes.
    #[error("{path} is larger than {SIZE_MAX} bytes")]
    TooLarge {
        /// Which.
        path: PathBuf,
    },
    /// A file is not what it should be.
    #[error("{path}")]
    Malformed {
        /// Which.
        path: PathBuf,
        /// What is wrong with it.
        source: serde_json::Error,
    },
    /// A file of another version.
    #[error("{path} has format {found}, this build reads {expected}")]
    Format {
        /// Which.
        path: PathBuf,
        /// Its version.
        found: u32,
        /// Ours.
        expected: u32,
    },
    /// The histories cannot be read.
    #[error(transparent)]
    History(#[from] HistoryError),
    /// The facts make no sense.
    #[error(transparent)]
    Figures(#[from] FiguresError),
    /// The histograms cannot be read.
    #[error("{path}")]
    Histograms {
        /// Which.
        path: PathBuf,
        /// What is wrong with it.
        source: HdrLogError,
    },
    /// The histograms are not those of the result.
    #[error("the histograms in {path} do not match the trial result")]
    Mismatch {
        /// Which.
        path: PathBuf,
    },
}

/// A judged trial: its result, and the histograms behind its percentiles.
#[derive(Debug, Clone, PartialEq)]
pub struct Judgement {
    /// Findings and figures.
    pub result: TrialResult,
    /// Latencies by tag.
    pub latencies: LatencySet,
}

/// Judges the trial in `directory` from its saved files. Writes nothing.
///
/// # Errors
///
/// [`JudgeError`] if a file is missing or is not what it should be. Violations and truncated histories are no errors.
pub fn judge(directory: &Path) -> Result<Judgement, JudgeError> {
    let facts = read_facts(directory)?;
    let aftermath: Aftermath = read(directory.join(AFTERMATH_FILE))?;
    let mut figures = Figures::new(&facts)?;
    let (mut contradictions, mut contenders) = (0, 0);
    let neighbour = neighbour(directory)?;
    if let Some(neighbour) = &neighbour {
        figures.neighbour(neighbour);
    }
    let lapse = aftermath.admissions.iter().flatten().any(|user| user.lapse);
    figures.series.lapse = lapse;
    let mut service = ServiceTally::new(&facts, lapse);
    let mut losses = Vec::new();
    let mut by_host = HostTally::new(&facts);
    let mut history = assemble_by_host(directory, &facts, aftermath, &mut |operation, host| {
        contradictions += u64::from(is_contradiction(operation));
        if operation.flags & flags::CONTENDER != 0 {
            contenders += u64::from(operation.finished != 0);
            return;
        }
        by_host.count(operation, host);
        figures.operation(operation);
        losses.extend(Loss::of(operation));
        service.count(operation);
    })?;
    let by_host = by_host.finish(&history);
    if let Some(failure) = facts.driver.as_ref().and_then(|it| it.failure.clone()) {
        // Workers outlive a failed driver, so neither their holds nor their writes prove anything.
        history = History { truncated: Some(failure), cut: true, ..History::default() };
    }
    let mut findings = hosts::findings(&facts, &mut history);
    // What decides the verdict comes first, and so do the numbers of its violations.
    findings.sort_by_key(|finding| !facts.counted.contains(&finding.kind));
    let imbalance = imbalance(&facts, &history, figures.finished() + contenders)
        .or_else(|| false_grants(contradictions))
        .or_else(|| strangers(&history));
    figures.findings(&findings);
    let met = history.holds.iter().filter(|hold| hold.contended).count() as u64;
    for finding in &mut findings {
        bound_chances(finding, met);
    }
    let (mut figures, latencies) = without_contenders(&mut history, |it| figures.finish(it));
    figures.service = Some(service.finish(figures.offered));
    failures::explain(&history, &figures, &mut findings);
    figures.impact = impact::measure(&facts, &history, &findings, &losses);
    add_usage(&mut figures, &facts, &history);
    faulted::weigh(&facts, &history, &mut figures, &mut findings);
    figures.hosts = by_host;
    let anomaly = facts.host.anomaly.clone().or_else(|| across::doubt(&history));
    if let Some(anomaly) = &anomaly {
        for finding in &mut findings {
            finding.cast_doubt(anomaly);
        }
    }
    let worked = figures.outcomes.granted > figures.failed_releases.unwrap_or(0);
    figures.uncontended = worked
        && anomaly.is_none()
        && !history.clocks.hides_contention
        && only_uncontended(&facts, &findings);
    let result = TrialResult {
        format: FORMAT,
        partial: facts.partial.clone().or_else(|| history.truncated.clone()),
        run: facts.run,
        cell: facts.cell,
        trial: facts.trial,
        findings,
        figures,
        imbalance,
    };
    Ok(Judgement { result, latencies })
}

/// Adds how the clients used the lock service: requests, leases and waiting time.
fn add_usage(figures: &mut TrialFigures, facts: &TrialFacts, history: &History) {
    let requests =
        facts.agents.iter().try_fold(0, |sum: u64, agent| sum.checked_add(agent.requests?));
    figures.requests = requests.map(|requests| (requests, history.holds.len() as u64));
    figures.leased = history
        .holds
        .first()
        .map(|hold| hold.valid_until() != Nanos::MAX || facts.renewed_lease_ns.is_some());
    figures.waiting_ns = facts.servers_seen.map(|seen| impact::waiting_time(history, seen));
}

fn read_facts(directory: &Path) -> Result<TrialFacts, JudgeError> {
    let path = directory.join(TRIAL_FILE);
    let facts: TrialFacts = read(path.clone())?;
    if facts.format != TRIAL_FORMAT {
        return Err(JudgeError::Format { path, found: facts.format, expected: TRIAL_FORMAT });
    }
    Ok(facts)
}

/// Measures `history` without the acquires that contenders lost, which are not part of the load.
fn without_contenders<T>(history: &mut History, measure: impl FnOnce(&History) -> T) -> T {
    if history.injections.is_empty() {
        return measure(history);
    }
    let load =
        history.waits.iter().filter(|it| it.flags & flags::CONTENDER == 0).copied().collect();
    let all = std::mem::replace(&mut history.waits, load);
    let measured = measure(history);
    history.waits = all;
    measured
}

/// Whether some findings that count are not `valid`, all of them for lack of contention.
fn only_uncontended(facts: &TrialFacts, findings: &[Finding]) -> bool {
    let mut open = findings
        .iter()
        .filter(|it| {
            facts.counted.contains(&it.kind) && it.verdict != Verdict::Valid && !it.untried
        })
        .peekable();
    facts.injections.is_empty()
        && open.peek().is_some()
        && open.all(|it| it.reason.as_ref().is_some_and(|reason| reason.ends_with(UNCONTENDED)))
}

/// Harm is done to a register only where two operations meet, of which there were so many: whatever else was written was no
/// chance for it.
fn bound_chances(finding: &mut Finding, met: u64) {
    if finding.kind.is_damage() {
        finding.exposures = finding.exposures.min(met.max(finding.count));
        if finding.exposures == 0 {
            finding.cast_doubt(&format!("no other client requested a held lock{UNCONTENDED}"));
        }
    }
}

/// What a neighbour felt; `None` if nobody probed.
fn neighbour(directory: &Path) -> Result<Option<NeighbourFacts>, JudgeError> {
    match read(directory.join(NEIGHBOUR_FILE)) {
        Err(JudgeError::File { source, .. }) if source.kind() == io::ErrorKind::NotFound => {
            Ok(None)
        }
        found => found.map(Some),
    }
}

/// Saves `judgement` in `directory` as `latency.hlog` and, last, `result.json`; each is there whole or not at all.
///
/// # Errors
///
/// [`JudgeError::File`] if the disk is full or not ours.
pub fn save(directory: &Path, judgement: &Judgement) -> Result<(), JudgeError> {
    let figures = &judgement.result.figures;
    let (from, to) =
        (figures.window_start_ns, figures.window_start_ns.saturating_add(figures.window_ns));
    let mut log = Vec::new();
    let written = hdr_log::write(&judgement.latencies, from, to, &mut log);
    let path = directory.join(LATENCY_FILE);
    written.and_then(|()| atomic_file::write(&path, &log)).map_err(|s| unreadable(path, s))?;
    let path = directory.join(RESULT_FILE);
    let mut json = serde_json::to_vec(&judgement.result)
        .map_err(|source| JudgeError::Malformed { path: path.clone(), source })?;
    json.push(b'\n');
    atomic_file::write(&path, &json).map_err(|source| unreadable(path, source))
}

/// Reads what [`save`] wrote.
///
/// # Errors
///
/// [`JudgeError`] if a file is missing or is not what it should be.
pub fn load(directory: &Path) -> Result<Judgement, JudgeError> {
    let result = load_result(directory)?;
    let path = directory.join(LATENCY_FILE);
    let log = bytes(&path, hdr_log::SIZE_MAX)?;
    let found = hdr_log::read(&log)
        .map_err(|source| JudgeError::Histograms { path: path.clone(), source })?;
    let mut latencies = LatencySet::default();
    for (tag, histogram) in found {
        let exact = result.figures.latencies.get(&tag.to_string()).copied().unwrap_or_default();
        let samples = Latencies::from_saved(&histogram, exact.clipped, exact.max.map(nanos))
            .filter(|samples| samples.count() == exact.count)
            .ok_or_else(|| JudgeError::Mismatch { path: path.clone() })?;
        latencies.add(tag, &samples);
    }
    Ok(Judgement { result, latencies })
}

/// Reads what [`save`] wrote, without the histograms.
///
/// # Errors
///
/// As [`load`].
pub fn load_result(directory: &Path) -> Result<TrialResult, JudgeError> {
    let path = directory.join(RESULT_FILE);
    let result: TrialResult = read(path.clone())?;
    if result.format != FORMAT {
        return Err(JudgeError::Format { path, found: result.format, expected: FORMAT });
    }
    Ok(result)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "saturates")]
fn nanos(micros: f64) -> Nanos {
    (micros * 1e3).round() as Nanos
}

pub(crate) fn read<T: DeserializeOwned>(path: PathBuf) -> Result<T, JudgeError> {
    let bytes = bytes(&path, SIZE_MAX)?;
    serde_json::from_slice(&bytes).map_err(|source| JudgeError::Malformed { path, source })
}

fn bytes(path: &Path, limit: u64) -> Result<Vec<u8>, JudgeError> {
    let bytes = regular_file::read(path, limit + 1)
        .map_err(|source| unreadable(path.to_owned(), source))?;
    if bytes.len() as u64 > limit {
        return Err(JudgeError::TooLarge { path: path.to_owned() });
    }
    Ok(bytes)
}

fn unreadable(path: PathBuf, source: io::Error) -> JudgeError {
    JudgeError::File { path, source }
}

#[cfg(test)]
mod tests;
