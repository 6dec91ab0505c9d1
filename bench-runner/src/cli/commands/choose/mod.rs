//! `lockbench choose`: recommends a lock.

use std::path::Path;

use anyhow::Result;
use results::report::decision;
use results::report::model::View;
use results::run::extension::choice::ChoiceSettings;
use results::run::extension::keyed::Extension as _;
use serde_json::{Value, json};

use crate::cli::arguments::RunOptions;
use crate::cli::arguments::choose::ChooseArgs;
use crate::cli::commands::report;
use crate::cli::commands::run::start;
use crate::cli::flags::Launch;
use crate::cli::usage::{Misuse, adopt_recordings, read_choice};
use crate::exit::Exit;
use crate::plan::Plan;
use crate::planning::choice::HeldTests;
use crate::run::gates::Gates;
use crate::run::judging;
use crate::run::rejudging::completed;
use crate::store::run_directory::difference;
use crate::store::saved_run::SavedRun;

pub(crate) fn run(args: ChooseArgs, quiet: bool, view: View) -> Result<Exit> {
    let ChooseArgs { scenario, out, resume, from, format, server_warmup, details, exec } = args;
    let view = details.of(view);

    let mut held = HeldTests::default();
    if let Some(saved) = resume.as_deref().or(from.as_deref()) {
        let saved = SavedRun::open(saved)?;
        adopt_recordings(saved.path())?;
        held = HeldTests::of(saved.plan());
    }
    let (plan, source) = read_choice(&scenario, held)?;
    if let Some(run) = from {
        return reconsider(&run, &plan, format.as_deref().unwrap_or("text"), view);
    }

    let args = RunOptions { scenario, out, server_warmup, resume, quiet, ..RunOptions::default() };
    start(plan, &source, &args, view, &Launch { exec, ..Launch::default() })
}

/// Prints the answer that the measurements of the saved `run` give to the requirements of `plan`.
/// The run is not changed.
fn reconsider(run: &Path, plan: &Plan, format: &str, view: View) -> Result<Exit> {
    let entry = report::format(format)?;
    let saved = SavedRun::open(run)?;
    let path = saved.path().display();
    if !ChoiceSettings::is_in(&saved.plan()["effective"]) {
        return Err(Misuse(format!("--from: {path} is not a run of `lockbench choose`")).into());
    }
    if let Some(what) = difference("", &measured(saved.plan()), &measured(&json!(plan))) {
        return Err(Misuse(format!(
            "--from: {path} measured another scenario: {what}; change only `gates` and `slo`, or \
             start a new run"
        ))
        .into());
    }

    let mut result = completed(&saved)?;
    if let Some(settings) = ChoiceSettings::of(&plan.effective) {
        ChoiceSettings::set(&mut result.scenario, &settings);
    }
    result.scenario["gates"] = json!(plan.gates);
    Gates::read(plan.gates.iter().map(String::as_str))?.apply(&mut result);
    decision::attach(&mut result);

    report::print_as(entry, &saved, &result, view)?;
    Ok(judging::exit(&result))
}

/// What the saved form of a `plan` measures: the options and the servers of its cells, by their ids.
/// The number and the length of the trials are left out, because the answer states what it has.
fn measured(plan: &Value) -> Value {
    let cells = plan["cells"].as_array().into_iter().flatten().map(|cell| {
        let id = cell["head"]["id"].as_str().unwrap_or_default();
        (id, json!({ "options": cell["head"]["options"], "backends": cell["backends"] }))
    });
    cells.collect()
}
