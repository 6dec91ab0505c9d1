//! Pages under `docs/` that are generated from the code, so that they stay up to date.

use itertools::Itertools as _;
use results::audit::property::area_and_name;
use results::internal::audit::all_properties;
use results::text::lang::Lang;
use strategies::strategy::Entry;

use crate::cli::arguments::Kind;
use crate::cli::docs::families::{FAMILIES, Family};
use crate::cli::docs::glossary::{Word, of, of_strategy};
use crate::cli::docs::option_lines::OptionLine;
use crate::scenario::syntax::reference::{Form, keys};
use crate::text::push;

/// A page: its path below the root of the repository, and its text.
pub type Page = (&'static str, String);

/// Every generated page.
pub fn pages() -> Vec<Page> {
    vec![
        ("docs/scenario.md", scenario()),
        ("docs/strategies.md", strategies()),
        ("docs/workloads.md", catalogue("Workloads", Kind::Workloads)),
        ("docs/faults.md", catalogue("Faults", Kind::Faults)),
        ("docs/audit-properties.md", audit_properties()),
    ]
}

const GENERATED_NOTICE: &str = "<!-- Generated from the code. \
    Regenerate with `UPDATE=1 cargo test -p bench-runner --test runner_tests docs::`. -->";

fn scenario() -> String {
    let mut text = format!(
        "# The scenario file\n\n\
         {GENERATED_NOTICE}\n\n\
         A scenario is one YAML file. Only `name`, `strategies` and `workloads` are required.\n\
         `lockbench init` creates a commented example, `lockbench plan FILE` previews the run, and `lockbench schema` prints a JSON Schema for editors.\n\n\
         Values need a unit: `250ms`, `1m 30s`, `800/s`. A duration marked *multiple* may also be `1.5x lease` or `2x work`.\n\
         Names, numbers and units have [other accepted spellings](commands.md#accepted-spellings). Ambiguous values such as `yes` and `010` are rejected with a suggested fix. All validation errors are reported together, with file, line and column, before the run starts.\n\n\
         | key | type | default | meaning |\n\
         |---|---|---|---|\n"
    );
    for key in keys() {
        let default = match key.default {
            "" if key.form == Form::Block => "",
            "" => "*required*",
            default => default,
        };
        push(
            &mut text,
            format_args!(
                "| `{}` | {} | {} | {} |\n",
                key.path,
                cell(&key.form.words()),
                cell(default),
                cell(key.meaning)
            ),
        );
    }
    for (heading, kind) in [
        ("Loads", Kind::Loads),
        ("Callers", Kind::Callers),
        ("Guards", Kind::Guards),
        ("Gate metrics", Kind::Gates),
    ] {
        push(&mut text, format_args!("\n## {heading}\n\n"));
        for word in of(kind) {
            push(&mut text, format_args!("- `{}`: {}\n", word.name, word.summary));
            if !word.text.is_empty() {
                push(&mut text, format_args!("  {}\n", word.text.split_whitespace().join(" ")));
            }
        }
    }
    text.push_str(CELLS);
    text
}

const CELLS: &str = "
## Cells

A cell is one combination of the axes `strategies`, `workloads`, `load`, `callers`, `guards`, `faults`, `variants` and each path under `sweep`. Its id lists the values:
`redis-lua.seckill.closed.naive.none.none`. If a name appears more than once in an axis, the differing options are appended: `redis-lua+lease-15ms`.
The variant and swept values come last: `redis-lua.lock-only.closed.naive.none.none.now.workers-16`. Sweeping an option of one strategy,
workload or load adds cells for that entry only.
Inapplicable cells are listed with a reason and skipped: fencing with a lock that has no tokens, `atomic` under a lock, or `no-lock` without a guard
(already covered by `control-none`). A value with no applicable cell is a validation error.

With the guard `none`, every kind of violation counts. With any other guard, overlaps are reported but data anomalies decide the verdict. Leaks, starvation and lost
wake-ups count only if the strategy claims to prevent them.
";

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
            let [claim, cause] = [property.claim, property.cause].map(|it| cell(it.of(Lang::En)));
            let fix = property.fix.map(|it| it.of(Lang::En).to_owned());
            let remedy = property.remedy.map(|it| format!("*Inherent.* {}", it.of(Lang::En)));
            let (id, advice) = (property.id, cell(&fix.into_iter().chain(remedy).join(" ")));
            push(&mut text, format_args!("| `{id}` | {claim} | {cause} | {advice} |\n"));
        }
    }
    text
}

fn catalogue(title: &str, kind: Kind) -> String {
    let mut text = format!("# {title}\n\n{GENERATED_NOTICE}\n");
    text.extend(of(kind).iter().map(page));
    text
}

fn strategies() -> String {
    let mut text = format!(
        "# Strategies\n\n{GENERATED_NOTICE}\n\n\
         Related strategies have [shared options](#shared-options). \
         `lockbench explain NAME` lists all options of one strategy.\n"
    );
    text.extend(strategies::catalog::all().map(strategy));
    text.push_str("\n## Shared options\n");
    for family in FAMILIES {
        push(&mut text, format_args!("\n### {}\n{}", family.heading, options(&family.options())));
    }
    text
}

/// The section of one strategy. It links to its family's options and to its measured throughput.
fn strategy(entry: &Entry) -> String {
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
    page(&word)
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

fn cell(text: &str) -> String {
    text.replace('|', "\\|")
}
