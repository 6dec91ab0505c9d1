//! `lockbench compare`: two saved runs, or two variants of one, side by side.

use std::path::Path;

use history::paging::parallel;
use reports::audit::changes::AuditComparison;
use reports::html::comparison::write_comparison;
use reports::model::View;
use results::comparison::assessed::Assessed;
use results::comparison::difference::explain;
use results::comparison::{Comparison, Outcome, compare, table};
use results::gate::rulings::align;
use results::run::RunResult;
use serde::Serialize;
use system::exit::Exit;
use system::terminal::print;
use text::lang::Lang;
use text::nearest::nearest;
use trials::store::saved_run::SavedRun;

use crate::cli::arguments::{CompareArgs, CompareFormat};
use crate::cli::usage::Misuse;

/// Prints the comparison. Rejects runs that are not comparable, unless `--anyway` is given.
pub(crate) fn run(args: &CompareArgs, view: View) -> anyhow::Result<Exit> {
    let (base, candidate) =
        parallel::join(|| load(&args.base), || args.candidate.as_deref().map(load));
    let base = base?;
    let candidate = candidate.transpose()?;
    let mut comparison = match (&candidate, args.variants.as_deref()) {
        (Some(candidate), None) => compare((&base, None), (candidate, None)),
        (None, Some([one, other])) => {
            let one = variant(&base, one)?;
            let other = variant(&base, other)?;
            compare((&base, Some(one)), (&base, Some(other)))
        }
        _ => {
            return Err(
                Misuse("specify two runs, or one run and two of its variants".into()).into()
            );
        }
    };

    // Two audits are always comparable: their findings do not depend on the machine, and a change
    // of the lock is the reason to compare them.
    let audits = candidate.as_ref().and_then(|candidate| AuditComparison::new(&base, candidate));
    if !comparison.differences.is_empty() && !args.anyway && audits.is_none() {
        return Err(not_comparable(&comparison).into());
    }

    let candidate = candidate.as_ref().unwrap_or(&base);
    let mut remarks = align(&mut comparison, candidate);
    explain(&comparison, &base, candidate, &mut remarks);
    let comparison = Assessed::new(&comparison, &remarks);
    print(&rendered(comparison, audits.as_ref(), args.format, view.lang)?)?;

    if !comparison.trusted {
        return Ok(Exit::Environment);
    }
    if let Some(audits) = audits {
        return Ok(if audits.passes() { Exit::Pass } else { Exit::Gate });
    }
    Ok(match comparison.outcome() {
        Outcome::Worse | Outcome::NoData => Exit::Gate,
        Outcome::Same | Outcome::Better | Outcome::NotMeasured => Exit::Pass,
    })
}

fn load(path: &Path) -> anyhow::Result<RunResult> {
    SavedRun::open(path)?.result()
}

fn variant<'r>(run: &'r RunResult, name: &str) -> Result<&'r str, Misuse> {
    let mut names: Vec<&str> =
        run.cells.iter().filter_map(|cell| cell.head.variant.as_deref()).collect();
    names.dedup();
    if let Some(found) = names.iter().find(|known| **known == name) {
        return Ok(found);
    }

    let hint = match nearest(name, &names) {
        Some(near) => format!("did you mean `{near}`?"),
        None if names.is_empty() => "it has none".to_owned(),
        None => format!("it has {}", names.join(", ")),
    };
    Err(Misuse(format!("{} has no variant `{name}`; {hint}", run.run)))
}

fn not_comparable(comparison: &Comparison) -> Misuse {
    let mut message = format!(
        "{} and {} are not comparable, so a change cannot be attributed to a single cause:",
        comparison.base.run, comparison.candidate.run
    );
    for difference in &comparison.differences {
        message.push_str("\n  ");
        message.push_str(difference);
    }
    message.push_str(
        "\ncompare variants of one run, or pass --anyway to compare these runs regardless",
    );
    Misuse(message)
}

/// The JSON of two audits has their findings beside the comparison of their loads.
#[derive(Serialize)]
struct Document<'c> {
    #[serde(flatten)]
    cells: Assessed<'c>,
    #[serde(flatten)]
    audits: Option<&'c AuditComparison>,
}

fn rendered(
    cells: Assessed<'_>,
    audits: Option<&AuditComparison>,
    format: CompareFormat,
    lang: Lang,
) -> anyhow::Result<String> {
    let mut out = Vec::new();
    match (format, audits) {
        (CompareFormat::Text, None) => table::write_text(cells, lang, &mut out)?,
        (CompareFormat::Text, Some(audits)) => audits.write_text(lang, &mut out)?,
        (CompareFormat::Markdown, None) => table::write_markdown(cells, lang, &mut out)?,
        (CompareFormat::Markdown, Some(audits)) => audits.write_markdown(lang, &mut out)?,
        (CompareFormat::Html, None) => write_comparison(cells, lang, &mut out)?,
        (CompareFormat::Html, Some(audits)) => audits.write_html(lang, &mut out)?,
        (CompareFormat::Json, _) => {
            let json = serde_json::to_string_pretty(&Document { cells, audits })?;
            out.extend(text::escape::json(&json).bytes());
            out.push(b'\n');
        }
    }
    Ok(String::from_utf8_lossy(&out).into_owned())
}
