//! `lockbench gate`: re-evaluates the gates (pass/fail thresholds) of a saved run.

use std::path::Path;

use reports::audit::prose::verdict;
use reports::decision;
use reports::gates::{listing, unenforced_slo};
use results::gate::weakness::weakness;
use results::run::RunResult;
use results::run::left_out::LeftOut;
use results::run::scenario::EffectiveScenario;
use system::exit::Exit;
use system::language::lang;
use system::terminal::print;
use text::escape::plain;
use text::push;
use trials::store::saved_run::SavedRun;

use crate::cli::arguments::GateArgs;
use crate::cli::usage::{Misuse, audit_baseline};
use crate::run::gates::Gates;
use crate::run::judging;
use crate::run::rejudging::completed;

/// Prints the outcome of every gate, and the findings that fail an audit. Exits with code 3,
/// regardless of the gates, if the run's measurements cannot be trusted.
pub(crate) fn run(args: &GateArgs) -> anyhow::Result<Exit> {
    let run = SavedRun::open(&args.run)?;
    let mut result = completed(&run)?;
    let mut gates = Gates::of_run(&run)?;
    ensure_same_run(&run, &result)?;

    if let Some(baseline) = &args.baseline {
        if result.is_audit() {
            result.set_baseline(audit_baseline(Path::new(baseline))?);
        } else if result.choice.is_some() {
            return Err(Misuse(format!(
                "--baseline: {} is a choice, whose answer no baseline decides; omit the flag",
                args.run.display()
            ))
            .into());
        } else {
            gates = gates.against(baseline)?;
            gates.must_have_baselines()?;
        }
    }

    let left_out = result.left_out.clone().filter(|left_out| !left_out.gates.is_empty());
    let has_other_failures = result.is_audit() || !result.environment.load_stops.is_empty();
    if gates.is_empty() && left_out.is_none() && !has_other_failures {
        let remedy = "add `gates` to the scenario, or compare with another run using --baseline";
        return Err(Misuse(format!("{} has no gates: {remedy}", args.run.display())).into());
    }
    gates.apply(&mut result);
    decision::attach(&mut result);

    print(&outcomes(&result, left_out.as_ref()))?;
    Ok(judging::exit(&result))
}

/// The outcome of each gate of `result`, with its warnings and the gates that were `left_out`.
fn outcomes(result: &RunResult, left_out: Option<&LeftOut>) -> String {
    let mut text = String::new();
    let lang = lang();
    if let Some(why) = result.distrust() {
        push(
            &mut text,
            format_args!("{}{}\n", lang.pick("untrusted: ", "不可信："), lang.show(why)),
        );
    }

    let warning = |what: String| format!("{}{}\n", lang.pick("warning: ", "警告："), plain(&what));
    text += &verdict(result, lang);
    for gate in &result.gates {
        text += &listing(result, gate, lang);
        text.extend(weakness(&gate.rule, &result.scenario, lang).map(warning));
    }
    for rule in result.choice.as_ref().iter().flat_map(|choice| &choice.skipped_gates) {
        push(&mut text, format_args!("{} {}\n", lang.pick("no data ", "无数据  "), plain(rule)));
    }
    text.extend(unenforced_slo(result, lang).map(warning));

    if let Some(left_out) = left_out {
        push(&mut text, format_args!("{}\n", plain(&left_out.words(lang))));
    }
    if let Some(notice) = result.unexercised() {
        push(&mut text, format_args!("{}\n", lang.show(&notice)));
    }
    text
}

/// Rejects a directory whose plan.json and run.json come from different runs: the gates of one do
/// not apply to the other.
fn ensure_same_run(run: &SavedRun, result: &RunResult) -> Result<(), Misuse> {
    // Skip the check if either file lacks its scenario; the gates then have no data.
    let scenarios = [run.scenario(), &result.scenario];
    let is_recorded =
        |it: &&EffectiveScenario| it.keys.as_object().is_some_and(|it| !it.is_empty());

    // A run may be resumed with another budget than it was planned with.
    let [planned, measured] = scenarios.map(|it| EffectiveScenario { budget: None, ..it.clone() });
    if !scenarios.iter().all(is_recorded) || planned == measured {
        return Ok(());
    }
    Err(Misuse(format!(
        "{}: plan.json and run.json belong to different runs; copy both from the same directory",
        run.path().display()
    )))
}
