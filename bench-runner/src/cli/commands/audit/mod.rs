//! `lockbench audit`: tests each property of a lock.

use std::path::Path;

use anyhow::Result;
use audit::plan::convert;
use reports::model::View;
use results::audit::policy::Policy;
use results::run::scenario::audit::{AuditSettings, Exploration};
use serde_json::json;
use system::exit::Exit;
use system::terminal::print;
use text::message::message;
use text::nearest::nearest;

use crate::cli::arguments::RunOptions;
use crate::cli::arguments::audit::AuditArgs;
use crate::cli::audits::{Draft, draft};
use crate::cli::commands::plan::listed_needs;
use crate::cli::commands::run::start;
use crate::cli::flags::Launch;
use crate::cli::usage::{Misuse, audit_baseline, open, variable};
use crate::scenario::locks_only::{omitted_versions, variant_names};
use crate::scenario::syntax::diagnostic::Source;

pub(crate) fn run(args: AuditArgs, quiet: bool, view: View) -> Result<Exit> {
    let AuditArgs {
        target,
        out,
        variant,
        only,
        baseline,
        fail_on,
        ignore_trigger,
        thorough,
        explore,
        seed,
        needs,
        jobs,
        details,
        exec,
    } = args;
    let view = details.of(view);
    let seed = seed.unwrap_or_else(|| rand::random::<u32>().into());
    let explore = explore.map(|seconds| Exploration { seconds, seed });

    let (source, directory) = read(&target)?;
    let variants = variant_names(&source.text);
    if let Some(name) = variant.as_ref().filter(|name| !variants.contains(name)) {
        let known = if variants.is_empty() { "none".to_owned() } else { variants.join(", ") };
        return Err(
            Misuse(format!("--variant {name}: no such variant; {target} has {known}")).into()
        );
    }
    let Draft { mut plan, accept } = draft(&source, variant.as_deref(), directory, |_| false, &[])?;

    let mut omitted = omitted_versions(&source.text);
    omitted.retain(|name| variant.is_none() || !name.starts_with("variants."));
    if !omitted.is_empty() {
        plan.warnings.push(message!("audit-omitted-versions", names = omitted.join(", ")));
    }

    let baseline = baseline.as_deref().map(audit_baseline).transpose()?;
    let scenario = target.clone().into();
    let policy = Policy { accept, fail_on, ignore_triggers: ignore_trigger, baseline };
    let only = (!only.is_empty()).then(|| only.join(","));
    let settings =
        AuditSettings { target, only, explore, thorough, variant, policy, ..Default::default() };
    convert(&mut plan, &settings)?;
    if needs {
        print(&listed_needs(&plan))?;
        return Ok(Exit::Pass);
    }

    let args = RunOptions { scenario, out, quiet, ..RunOptions::default() };
    start(plan, &source, &args, view, &Launch { jobs, exec, ..Launch::default() })
}

/// The scenario that `target` stands for, and the driver's directory if it is one.
fn read(target: &str) -> Result<(Source, Option<&Path>)> {
    let path = Path::new(target);
    let of_strategy = |strategy| Source {
        file: target.to_owned(),
        text: format!("{}\n", json!({ "name": target, "strategies": [strategy] })),
    };

    let names: Vec<&str> = strategies::catalog::all().map(|it| it.name).collect();
    if names.contains(&target) && target != "app" {
        return Ok((of_strategy(json!(target)), None));
    }

    let file = if path.is_dir() { path.join("scenario.yaml") } else { path.to_owned() };
    if file.exists() {
        return Ok((open(&file, &variable)?.source, path.is_dir().then_some(path)));
    }
    if path.join("run").is_file() {
        return Ok((of_strategy(json!({ "external": { "command": ["./run"] } })), Some(path)));
    }

    let remedy = match nearest(target, &names) {
        _ if path.is_dir() => {
            "it has neither scenario.yaml nor run; see `lockbench driver new`".into()
        }
        Some(name) => format!("did you mean `{name}`?"),
        None => "`lockbench list strategies` shows the strategies".to_owned(),
    };
    Err(Misuse(format!("{target} is not a strategy, a driver's directory or a scenario; {remedy}"))
        .into())
}
