//! The violations of a saved run: listed, told, drawn.

use std::path::Path;

use anyhow::Context;
use results::check::judgement::{self, RESULT_FILE};
use results::check::trial_result::TrialResult;
use results::fs::atomic_file;
use results::text::escape::shell;
use results::trace::Trace;
use results::trace::swim_lanes;
use results::trace::text as trace_text;

use crate::cli::arguments::HistoryArgs;
use crate::cli::usage::Misuse;
use crate::cli::which_violation::WhichViolation;
use crate::os::terminal;
use crate::store::saved_run::{SavedRun, SavedTrial};
use crate::text::push;

/// A trial with what was found in it.
struct Judged {
    trial: SavedTrial,
    result: TrialResult,
}

/// Prints or draws what `which` asks for: one violation, or the list where it names none and there are several.
///
/// # Errors
///
/// [`Misuse`] if there is no such cell, trial or violation, or its history is gone.
pub fn show(
    run: &SavedRun,
    args: &HistoryArgs,
    which: Option<WhichViolation>,
) -> anyhow::Result<()> {
    let trials = judged(run, args)?;
    let told = trials.iter().filter(|trial| trial.result.violations().next().is_some());
    let told: Vec<&Judged> = told.collect();
    let Some(first) = told.first() else { return Err(none_found(run, args).into()) };
    let several = told.len() > 1 || first.result.violations().nth(1).is_some();
    match which {
        Some(WhichViolation::Number(number)) => tell(run, args, first, number),
        None if !several => tell(run, args, first, 1),
        _ if args.svg.is_some() => {
            let list = list(args, &told);
            Err(Misuse(format!("select the violation to draw with --violation N:\n{list}")).into())
        }
        _ => Ok(terminal::print(&list(args, &told))?),
    }
}

/// The trials that are meant, all of them unless one is named.
fn judged(run: &SavedRun, args: &HistoryArgs) -> anyhow::Result<Vec<Judged>> {
    let trials = match args.trial {
        Some(trial) => vec![run.trial(&args.cell, trial)?],
        // Complains of an unknown cell.
        None => [run.trial(&args.cell, 1)?]
            .into_iter()
            .chain(run.trials_of(&args.cell)?.into_iter().skip(1))
            .collect(),
    };
    let judged = trials.into_iter().map(|trial| {
        if !trial.folder.join(RESULT_FILE).exists() {
            return Err(Misuse(format!(
                "trial {} of `{}` has not been checked yet: lockbench judge {}",
                trial.facts.trial,
                args.cell,
                shell(args.run.display())
            ))
            .into());
        }
        Ok(Judged { result: judgement::load_result(&trial.folder)?, trial })
    });
    judged.collect()
}

/// Where there is nothing to tell: what was found instead, and where violations are.
fn none_found(run: &SavedRun, args: &HistoryArgs) -> Misuse {
    let what = match args.trial {
        Some(trial) => format!("trial {trial} of `{}` has no violation", args.cell),
        None => format!("`{}` has no violation", args.cell),
    };
    let others: Vec<String> = run
        .result()
        .map(|result| result.cells)
        .unwrap_or_default()
        .into_iter()
        .filter(|cell| cell.violations.values().flatten().any(|found| found.count > 0))
        .map(|cell| cell.head.id)
        .collect();
    let remedy = match others.as_slice() {
        [] => "no cell of this run has any".to_owned(),
        others if args.trial.is_some() && others.contains(&args.cell) => {
            "another trial does: omit --trial".to_owned()
        }
        others => format!("cells with violations: {}", others.join(", ")),
    };
    Misuse(format!("{what}; {remedy}"))
}

/// The violations of `trials` that were put into words, one to a line.
fn list(args: &HistoryArgs, trials: &[&Judged]) -> String {
    let mut text = format!("violations of {}\n", args.cell);
    for judged in trials {
        let found = judged.result.findings.iter().filter(|finding| finding.count > 0);
        let counts: Vec<String> = found
            .map(|finding| {
                let counted = judged.trial.facts.counted.contains(&finding.kind);
                let aside = if counted { "" } else { " (not counted)" };
                format!("{} {}{aside}", finding.count, finding.kind.name())
            })
            .collect();
        push(&mut text, format_args!("trial {}: {}\n", judged.result.trial, counts.join(", ")));
        for (number, violation) in judged.result.violations() {
            let words = trace_text::headline(violation);
            push(&mut text, format_args!("  --violation {number:<2}  {words}\n"));
        }
    }
    let trial = if trials.len() > 1 { " --trial T" } else { "" };
    let (run, cell) = (shell(args.run.display()), shell(&args.cell));
    push(
        &mut text,
        format_args!("trace one: lockbench history {run} {cell}{trial} --violation N\n"),
    );
    text
}

/// Prints or draws violation `number` of a trial.
fn tell(run: &SavedRun, args: &HistoryArgs, judged: &Judged, number: u32) -> anyhow::Result<()> {
    let Judged { trial, result } = judged;
    let found = result.violations().find(|(known, _)| *known == number);
    let Some((_, violation)) = found else {
        let known = result.violations().count();
        return Err(Misuse(format!(
            "trial {} of `{}` has no violation {number}: valid numbers are 1 to {known}, see --violation list",
            result.trial, args.cell
        ))
        .into());
    };
    run.trace(trial, number, violation, |trace| match &args.svg {
        None => Ok(terminal::print(&trace_text::text(trace))?),
        Some(path) => draw(trace, path),
    })?
}

fn draw(trace: &Trace<'_>, path: &Path) -> anyhow::Result<()> {
    let picture = swim_lanes::svg(trace);
    if path == Path::new("-") {
        return Ok(terminal::print(&picture)?);
    }
    atomic_file::write(path, picture.as_bytes())
        .with_context(|| format!("could not write {}", path.display()))?;
    terminal::note(&format!("wrote {}\n", path.display()));
    Ok(())
}
