//! Lists, traces and draws the violations of a saved run. A *cell* is one benchmarked combination
//! of strategy, workload and other settings; a *trial* is one repetition of it.

use std::path::Path;

use anyhow::Context;
use history::fs::atomic_file;
use reports::trace::swim_lanes;
use reports::trace::terminal::headline;
use results::check::checked_trial::{self, RESULT_FILE};
use results::check::trial_result::TrialResult;
use system::language::lang;
use system::terminal;
use text::escape::shell;
use text::lang::Lang;
use text::message::text;
use text::push;
use trials::store::saved_run::{SavedRun, SavedTrial};

use crate::cli::arguments::HistoryArgs;
use crate::cli::usage::Misuse;
use crate::cli::which_violation::WhichViolation;

/// A trial with the result of its checks.
struct SavedResult {
    trial: SavedTrial,
    result: TrialResult,
}

/// Prints or draws the violation that `which` selects. Lists the violations instead if `which` is
/// `List`, or if it is `None` and there are several.
///
/// # Errors
///
/// [`Misuse`] if there is no such cell, trial or violation, or the trial's history was deleted.
pub(crate) fn show(
    run: &SavedRun,
    args: &HistoryArgs,
    which: Option<WhichViolation>,
) -> anyhow::Result<()> {
    let trials = load_results(run, args)?;
    let with_violations = trials.iter().filter(|trial| trial.result.violations().next().is_some());
    let with_violations: Vec<&SavedResult> = with_violations.collect();
    let Some(first) = with_violations.first() else { return Err(none_found(run, args).into()) };

    let several = with_violations.len() > 1 || first.result.violations().nth(1).is_some();
    match which {
        Some(WhichViolation::Number(number)) => show_one(run, args, first, number),
        None if !several => show_one(run, args, first, 1),
        _ if args.svg.is_some() => {
            let list = list(args, &with_violations, Lang::En);
            Err(Misuse(format!("select the violation to draw with --violation N:\n{list}")).into())
        }
        _ => Ok(terminal::print(&list(args, &with_violations, lang()))?),
    }
}

/// Loads the trial that `--trial` selects, or else all trials of the cell.
fn load_results(run: &SavedRun, args: &HistoryArgs) -> anyhow::Result<Vec<SavedResult>> {
    let trials = match args.trial {
        Some(trial) => vec![run.trial(&args.cell, trial)?],
        // Load the first trial with `run.trial`, so that an unknown cell is reported as an error.
        None => [run.trial(&args.cell, 1)?]
            .into_iter()
            .chain(run.trials_of(&args.cell)?.into_iter().skip(1))
            .collect(),
    };

    let results = trials.into_iter().map(|trial| {
        if !trial.folder.join(RESULT_FILE).exists() {
            return Err(Misuse(format!(
                "trial {} of `{}` has not been checked yet: lockbench judge {}",
                trial.facts.trial,
                args.cell,
                shell(args.run.display())
            ))
            .into());
        }
        Ok(SavedResult { result: checked_trial::load_result(&trial.folder)?, trial })
    });
    results.collect()
}

/// The error for a selection without violations. It names the cells that have some.
fn none_found(run: &SavedRun, args: &HistoryArgs) -> Misuse {
    let what = match args.trial {
        Some(trial) => format!("trial {trial} of `{}` has no violation", args.cell),
        None => format!("`{}` has no violation", args.cell),
    };

    let others: Vec<String> = run
        .result()
        .map_or_default(|result| result.cells)
        .into_iter()
        .filter(|cell| cell.findings().any(|(_, found)| found.count > 0))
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

/// The violations of `trials` that have saved details, one per line.
fn list(args: &HistoryArgs, trials: &[&SavedResult], lang: Lang) -> String {
    let mut text = text!(lang, "violations-of-cell", cell = args.cell) + "\n";
    for saved in trials {
        let trial = saved.result.trial;
        let counts = counts_by_kind(saved, lang);
        match lang {
            Lang::En => push(&mut text, format_args!("trial {trial}: {counts}\n")),
            Lang::Zh => push(&mut text, format_args!("第 {trial} 轮：{counts}\n")),
        }
        for (number, violation) in saved.result.violations() {
            let words = headline(violation, lang);
            push(&mut text, format_args!("  --violation {number:<2}  {words}\n"));
        }
    }

    let trial = if trials.len() > 1 { " --trial T" } else { "" };
    let run = shell(args.run.display());
    let cell = shell(&args.cell);
    let command = format!("lockbench history {run} {cell}{trial} --violation N");
    text + &text!(lang, "violations-trace-one", command) + "\n"
}

/// The number of violations of each kind in a trial, as one line.
fn counts_by_kind(saved: &SavedResult, lang: Lang) -> String {
    let found = saved.result.findings.iter().filter(|finding| finding.count > 0);
    let counts: Vec<String> = found
        .map(|finding| {
            let counted = saved.trial.facts.counted.contains(&finding.kind);
            let aside = if counted { "" } else { lang.pick(" (not counted)", "（不计入）") };
            format!("{}{}{}{aside}", finding.count, lang.pick(" ", " 次 "), finding.kind.name())
        })
        .collect();
    counts.join(lang.pick(", ", "，"))
}

/// Prints or draws violation `number` of a trial.
fn show_one(
    run: &SavedRun,
    args: &HistoryArgs,
    saved: &SavedResult,
    number: u32,
) -> anyhow::Result<()> {
    let SavedResult { trial, result } = saved;
    let Some(found) = result.violations().find(|(known, _)| *known == number) else {
        let known = result.violations().count();
        return Err(Misuse(format!(
            "trial {} of `{}` has no violation {number}: valid numbers are 1 to {known}, see \
             --violation list",
            result.trial, args.cell
        ))
        .into());
    };

    run.trace(trial, found, |trace| match &args.svg {
        None => {
            let wire = trial.wire(trace)?.map(|it| format!("\n{}", it.text()));
            Ok(terminal::print(
                &(reports::trace::terminal::text(trace) + &wire.unwrap_or_default()),
            )?)
        }
        Some(path) => draw(&swim_lanes::svg(trace), path),
    })?
}

fn draw(picture: &str, path: &Path) -> anyhow::Result<()> {
    if path == Path::new("-") {
        return Ok(terminal::print(picture)?);
    }
    atomic_file::write(path, picture.as_bytes())
        .with_context(|| format!("could not write {}", path.display()))?;
    terminal::note(&format!("{} {}\n", lang().pick("wrote", "已写入"), path.display()));
    Ok(())
}
