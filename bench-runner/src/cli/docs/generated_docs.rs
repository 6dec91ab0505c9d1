//! Pages under `docs/` that are generated from the code, so that they stay up to date.

use itertools::Itertools as _;
use results::audit::advice::cause::Cause;
use results::audit::catalogue::all_properties;
use results::audit::property::area_and_name;
use strategies::strategy::Entry;
use text::lang::Lang;
use text::push;

use crate::cli::arguments::Kind;
use crate::cli::docs::families::{FAMILIES, Family};
use crate::cli::docs::glossary::{Word, of, of_strategy};
use crate::cli::docs::markdown::{GENERATED_NOTICE, cell};
use crate::cli::docs::option_lines::OptionLine;
use crate::cli::docs::scenario_page;

/// A page: its path below the root of the repository, and its text.
pub type Page = (&'static str, String);

/// Every generated page.
pub fn pages() -> Vec<Page> {
    vec![
        ("docs/scenario.md", scenario_page::text()),
        ("docs/strategies.md", strategies()),
        ("docs/workloads.md", workloads()),
        ("docs/faults.md", faults()),
        ("docs/audit-properties.md", audit_properties()),
    ]
}

fn audit_properties() -> String {
    let mut text = format!(
        "# Audit properties\n\n{GENERATED_NOTICE}\n\n\
         `lockbench audit` tests these properties, and `--only` selects them by id. \
         *Inherent* marks what a whole class of locks cannot provide, and gives the remedy. \
         The examples are for Redis and Java. The areas `race`, `holder`, `lock-server`, `limiter` and `cache` are those of \
         an [application](applications.md).\n"
    );

    for (area, properties) in &all_properties().chunk_by(|it| area_and_name(it.id).0) {
        let head = "| id | holds if | usual cause | fix |\n|---|---|---|---|";
        push(&mut text, format_args!("\n## {area}\n\n{head}\n"));
        for property in properties {
            let claim = cell(property.claim.of(Lang::En));
            let cause = cell(property.cause.of(Lang::En));
            let fix = property.fix.map(|it| it.of(Lang::En).to_owned());
            let remedy = property.remedy.map(|it| format!("*Inherent.* {}", it.of(Lang::En)));
            let id = property.id;
            let advice = cell(&fix.into_iter().chain(remedy).join(" "));
            push(&mut text, format_args!("| `{id}` | {claim} | {cause} | {advice} |\n"));
        }
    }

    text.push_str(
        "\n## Causes\n\nA report heads each defect with one of these, and \
         [`accept`](reference/audit.md#in-ci) takes its id as `cause`.\n\n| id | heading |\n|---|---|\n",
    );
    for cause in Cause::ALL {
        push(&mut text, format_args!("| `{}` | {} |\n", cause.id(), cell(cause.heading(Lang::En))));
    }
    text
}

/// A page with an index of `words` and a section for each. The index has a column for each of
/// `facts`.
fn catalogue(title: &str, introduction: &str, facts: &[&str], words: &[Word]) -> String {
    let row = |cells: Vec<String>| format!("| {} |\n", cells.join(" | "));
    let heads = ["name", "summary"].iter().chain(facts).map(ToString::to_string).collect_vec();
    let mut text = format!("# {title}\n\n{GENERATED_NOTICE}\n\n{introduction}\n\n");
    text.extend([row(heads.clone()), row(vec!["---".to_owned(); heads.len()])]);

    for word in words {
        let fact = |name: &&str| {
            let mut labelled = word.facts.iter().filter_map(|fact| fact.split_once(": "));
            labelled.find(|(label, _)| label == name).map_or("", |(_, value)| value).to_owned()
        };
        let first = [format!("[`{0}`](#{0})", word.name), cell(&word.summary)];
        text.push_str(&row(first.into_iter().chain(facts.iter().map(fact)).collect()));
    }

    text.extend(words.iter().map(page));
    text
}

fn workloads() -> String {
    let introduction = "A workload is the work under a lock, or the requests to an application.";
    catalogue("Workloads", introduction, &[], &of(Kind::Workloads))
}

fn faults() -> String {
    let is_timing = |option: &OptionLine| ["at", "every", "point"].contains(&&*option.path);
    let mut words = of(Kind::Faults);
    let shared = words.iter().flat_map(|word| &word.options).filter(|option| is_timing(option));
    let shared = shared.unique_by(|option| &option.path).cloned().collect_vec();
    for word in &mut words {
        if word.options.iter().any(|option| option.path == "point") {
            word.facts.push("takes `point`: yes".to_owned());
        }
        word.options.retain(|option| !shared.contains(option));
    }

    let introduction = "Every fault takes [`at` and `every`](#timing), and some a `point`.";
    let text = catalogue("Faults", introduction, &["target", "takes `point`"], &words);
    format!("{text}\n## Timing\n{}", options(&shared))
}

fn strategies() -> String {
    let introduction = "Related strategies have [shared options](#shared-options). \
        `lockbench explain NAME` lists all options of one strategy.";
    let words = strategies::catalog::all().map(strategy).collect_vec();
    let mut text = catalogue("Strategies", introduction, &["needs", "claims"], &words);

    text.push_str("\n## Shared options\n");
    for family in FAMILIES {
        push(&mut text, format_args!("\n### {}\n{}", family.heading, options(&family.options())));
    }
    text
}

/// The section of one strategy. It links to its family's options and to its measured throughput.
fn strategy(entry: &Entry) -> Word {
    let mut word = of_strategy(&Entry { calibration: None, ..entry.clone() });
    word.facts.extend(entry.calibration.map(|it| {
        format!(
            "throughput compared with {}: see [performance](performance.md#libraries)",
            it.original
        )
    }));

    if let Some(family) = Family::of(entry.name) {
        let (sentence, own) = family.split(word.options);
        word.text = format!("{}\n\n{sentence}", word.text.trim());
        word.options = own;
    }
    word
}

fn page(word: &Word) -> String {
    let mut text = format!("\n## {}\n\n{}.\n", word.name, word.summary.trim_end_matches('.'));
    if !word.facts.is_empty() {
        text.push('\n');
        for fact in &word.facts {
            push(&mut text, format_args!("- {fact}\n"));
        }
    }
    if !word.text.trim().is_empty() {
        push(&mut text, format_args!("\n{}\n", word.text.trim()));
    }
    // Skip the generated table if the page has its own.
    if !word.text.contains("| option |") {
        text.push_str(&options(&word.options));
    }
    text
}

fn options(options: &[OptionLine]) -> String {
    if options.is_empty() {
        return String::new();
    }
    let mut text = String::from("\n| option | type | default | meaning |\n|---|---|---|---|\n");
    for option in options {
        push(
            &mut text,
            format_args!(
                "| `{}` | {} | {} | {} |\n",
                option.path,
                cell(&option.form),
                cell(&option.default),
                cell(&option.meaning)
            ),
        );
    }
    text
}
