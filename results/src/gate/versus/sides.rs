//! Pairs the cells that a regression rule compares; a cell is one combination of strategy, workload
//! and fault.

use std::collections::BTreeMap;

use text::message::text;

use super::syntax::{Base, Subject, Versus};
use crate::comparison::{Paired, differences, doubt, of, paired};
use crate::run::{CellResult, RunResult};

/// Saved runs by the name used in rules, or the error message if one cannot be read.
pub type Baselines = BTreeMap<String, Result<RunResult, String>>;

/// The most differences between two runs that a message lists.
const DIFFERENCES_SHOWN: usize = 3;

/// The cell under test (the candidate) and the reference cell that it is compared with (the base).
#[derive(Debug, Clone, Copy)]
pub(super) struct Pair<'r> {
    pub(super) base: &'r CellResult,
    pub(super) candidate: &'r CellResult,
}

/// The cells on the two sides of a rule: the base (the reference) and the candidate (under test).
#[derive(Debug)]
pub(super) struct Sides<'r> {
    /// Cells that both sides have.
    pub(super) pairs: Vec<Pair<'r>>,
    /// Cells that only one side has, with the name of the side that lacks them.
    pub(super) unpaired: Vec<(&'r CellResult, &'static str)>,
    /// The number of trials that every cell gets.
    pub(super) planned: usize,
    /// How the baseline's scenario or environment differs from this run, if it does. Only request
    /// and command counts can then be compared.
    pub(super) incomparable: Option<String>,
}

impl<'r> Sides<'r> {
    /// Pairs the cells for `rule`.
    pub(super) fn of(
        rule: &Versus,
        run: &'r RunResult,
        baselines: &'r Baselines,
    ) -> Result<Self, String> {
        ensure_trusted("candidate", run)?;

        let planned = run.scenario.keys.get("trials").and_then(serde_json::Value::as_u64);
        let planned = planned.and_then(|trials| usize::try_from(trials).ok());
        let planned = planned.ok_or_else(|| text!("gate-trials-unknown"))?;

        let mut pairs = Vec::new();
        let mut unpaired = Vec::new();
        let mut add = |base, candidate, whole| {
            let matched: Paired<'r> = paired(base, candidate, whole);
            pairs.extend(
                matched.pairs.into_iter().map(|(base, candidate)| Pair { base, candidate }),
            );
            unpaired.extend(matched.unpaired);
        };

        let mut incomparable = None;
        match &rule.base {
            Base::Variant(base) => {
                for candidate in other_variants(run, base) {
                    add(of(run, Some(base)), of(run, Some(candidate)), false);
                }
            }
            Base::Baseline(name) => {
                let base = baseline(name, run, baselines)?;
                if let Err(why) = ensure_comparable(base, run) {
                    // Counts do not depend on the machine, so they can be compared anyway.
                    if !matches!(rule.subject, Subject::Figure { figure, .. } if figure.is_count())
                    {
                        return Err(text!("gate-baseline-differs", why));
                    }
                    incomparable = Some(why);
                }

                // Cells that `--only` left out of this run are not missing.
                let mut base = of(base, None);
                if let Some(left_out) = &run.left_out {
                    base.retain(|cell| !left_out.cells.contains(&cell.head.id));
                }
                add(base, of(run, None), true);
            }
        }

        pairs.retain(|pair| rule.matches(&pair.candidate.head));
        unpaired.retain(|(cell, _)| rule.matches(&cell.head));
        Ok(Self { pairs, unpaired, planned, incomparable })
    }
}

/// The variants of `run` other than `base`, in order.
fn other_variants<'r>(run: &'r RunResult, base: &str) -> Vec<&'r str> {
    let mut names: Vec<&str> = Vec::new();
    for name in run.cells.iter().filter_map(|cell| cell.head.variant.as_deref()) {
        if name != base && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Looks up the saved run `name`. Fails if it is unreadable, untrusted (its self-checks failed),
/// incomplete, or the current run.
fn baseline<'r>(
    name: &str,
    run: &RunResult,
    baselines: &'r Baselines,
) -> Result<&'r RunResult, String> {
    let base = match baselines.get(name) {
        Some(Ok(base)) => base,
        Some(Err(why)) => return Err(why.clone()),
        None => return Err(text!("gate-baseline-not-read", name)),
    };

    if base.run == run.run {
        return Err(text!("gate-baseline-is-current", name));
    }
    ensure_trusted("base", base)?;
    Ok(base)
}

fn ensure_comparable(base: &RunResult, run: &RunResult) -> Result<(), String> {
    let found = differences(base, run);
    if found.is_empty() { Ok(()) } else { Err(summarise(&found)) }
}

fn summarise(differences: &[String]) -> String {
    match differences.split_at(differences.len().min(DIFFERENCES_SHOWN)) {
        (shown, []) => shown.join("; "),
        (shown, more) => {
            text!("gate-more-differences", what = shown.join("; "), count = more.len())
        }
    }
}

fn ensure_trusted(side: &str, run: &RunResult) -> Result<(), String> {
    doubt((side, run)).map_or(Ok(()), Err)
}
