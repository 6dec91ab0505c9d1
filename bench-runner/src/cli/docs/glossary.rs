//! The reference entry of every name that a scenario or the command line accepts.

use history::verdict::ViolationKind;
use reports::columns::column_words;
use reports::reporters::REPORTERS;
use results::gate::{explained_as, metric_words};
use serde_json::Value;
use strategies::lock::Modes;
use strategies::probe::Point;
use strategies::strategy::{self, Role};
use text::push;
use trials::faults::fault::{FaultOption, Takes, Target};
use trials::faults::{FAULTS, fault};
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::cli::arguments::Kind;
use crate::cli::docs::option_lines::{OptionLine, options};
use crate::scenario::builtin;
use crate::scenario::faults::REST;

/// The reference entry of one name.
#[derive(Debug, Clone)]
pub(crate) struct Word {
    /// What kind of thing it names.
    pub kind: Kind,
    /// The name.
    pub name: String,
    /// A one-line summary.
    pub summary: String,
    /// Facts in short lines, such as the guarantees that a strategy claims.
    pub facts: Vec<String>,
    /// Prose (Markdown).
    pub text: String,
    /// Its options.
    pub options: Vec<OptionLine>,
}

impl Word {
    /// Whether `name` refers to this entry. A column of the results table also matches with hyphens
    /// in place of spaces, or by one part of a heading that contains `/`.
    fn matches_name(&self, name: &str) -> bool {
        let loose = |text: &str| text.to_lowercase().replace('-', " ");
        let part = |part: &str| part.len() > 1 && loose(part) == loose(name);
        self.name == name
            || self.kind == Kind::Columns && (part(&self.name) || self.name.split('/').any(part))
    }

    /// Renders the entry as plain text for `lockbench explain`.
    pub(crate) fn page(&self) -> String {
        let mut page = format!("{} ({})\n{}\n", self.name, singular(self.kind), self.summary);
        for fact in &self.facts {
            push(&mut page, format_args!("  {fact}\n"));
        }
        if !self.text.trim().is_empty() {
            push(&mut page, format_args!("\n{}\n", self.text.trim()));
        }

        // Skip the generated list if the page has its own table of options.
        if !self.options.is_empty() && !self.text.contains("| option |") {
            page.push_str("\noptions\n");
            let width = self.options.iter().map(|it| it.path.len()).max().unwrap_or_default();
            for option in &self.options {
                let default = if option.default.is_empty() {
                    String::new()
                } else {
                    format!(" [{}]", option.default)
                };
                push(
                    &mut page,
                    format_args!(
                        "  {:width$}  {}{default}  {}\n",
                        option.path, option.form, option.meaning
                    ),
                );
            }
        }
        page
    }
}

const fn singular(kind: Kind) -> &'static str {
    match kind {
        Kind::Strategies => "strategy",
        Kind::Workloads => "workload",
        Kind::Loads => "load",
        Kind::Callers => "caller",
        Kind::Guards => "guard",
        Kind::Faults => "fault",
        Kind::Gates => "gate metric",
        Kind::Columns => "column of the results table",
        Kind::Reports => "report format",
        Kind::Scenarios => "scenario",
    }
}

/// Every entry, in the order of `lockbench list`.
pub(crate) fn all() -> Vec<Word> {
    Kind::ALL.into_iter().flat_map(of).collect()
}

/// The entries called `name`, which may be of several kinds. A percentile is found under its
/// latency metric, and a column under each part of its heading.
pub(crate) fn find(name: &str) -> Vec<Word> {
    let name = match explained_as(name) {
        Some(metric) if !is_word(name) => metric,
        _ => name,
    };
    all().into_iter().filter(|word| word.matches_name(name)).collect()
}

fn is_word(name: &str) -> bool {
    all().iter().any(|word| word.name == name)
}

/// The entries of one kind.
pub(crate) fn of(kind: Kind) -> Vec<Word> {
    match kind {
        Kind::Strategies => strategies::catalog::all().map(of_strategy).collect(),
        Kind::Workloads => workloads::catalog::all()
            .map(|entry| Word {
                kind,
                name: entry.name.to_owned(),
                summary: entry.summary.to_owned(),
                facts: Vec::new(),
                text: entry.page.to_owned(),
                options: options(&(entry.schema)()),
            })
            .collect(),
        Kind::Scenarios => builtin::SCENARIOS
            .iter()
            .flat_map(|(name, text)| summaries(kind, &[(name, builtin::summary(text))]))
            .collect(),
        Kind::Loads => summaries(kind, &LOADS),
        Kind::Callers => Caller::ALL.into_iter().map(of_caller).collect(),
        Kind::Guards => Guard::ALL.iter().map(|guard| of_guard(*guard)).collect(),
        Kind::Faults => summaries(kind, &[("none", "no fault is injected")])
            .into_iter()
            .chain(FAULTS.iter().copied().map(of_fault))
            .collect(),
        Kind::Gates => {
            let metrics = metric_words();
            let metrics = metrics.iter().map(|metric| (metric.name, metric.summary.as_str()));
            let kinds =
                ViolationKind::ALL.into_iter().map(|kind| (kind.name(), kind.requirement()));
            summaries(kind, &metrics.chain(kinds).collect::<Vec<_>>())
        }
        Kind::Columns => {
            let columns = column_words();
            let named: Vec<_> = columns.iter().map(|(name, is)| (name.as_str(), *is)).collect();
            summaries(kind, &named)
        }
        Kind::Reports => {
            let named: Vec<_> = REPORTERS.iter().map(|it| (it.name, it.summary)).collect();
            summaries(kind, &named)
        }
    }
}

/// The text that describes the type of a fault's duration options.
const MULTIPLE: &str = "duration, or multiple of the lease or of the work";

const LOADS: [(&str, &str); 7] = [
    (
        "closed",
        "closed-loop load: each worker starts its next operation after the previous one ends and the `think` time passes; `spread: jitter` varies think time from 0.5x to 1.5x, and `exponential` draws it from an exponential distribution",
    ),
    (
        "constant",
        "open-loop load at a fixed rate, independent of response times; arrivals are uniform or poisson",
    ),
    (
        "ramp",
        "open-loop load that changes linearly from `from` to `to` over the measured window; the warm-up runs at `from`",
    ),
    (
        "spike",
        "open-loop load that jumps from the `base` rate to `peak` (or `times` the base), starting `at` into the measured window (default 0s) and lasting `for`",
    ),
    (
        "steps",
        "open-loop load that steps through `rates`, holding every rate for `each`; the first also applies during warm-up, and the last continues to the end. The report has a row for each",
    ),
    (
        "replay",
        "open-loop load with the arrivals, keys and work of a log, multiplied by `scale`; its window is the default of `measure`, and nothing arrives during warm-up",
    ),
    (
        "crowd",
        "open-loop load in which each of `users` arrives once, at a random time `within` the start of the measured window; it ends when all have their answer, or at `measure`",
    ),
];

/// Entries that have only a name and a summary.
fn summaries(kind: Kind, pairs: &[(&str, &str)]) -> Vec<Word> {
    pairs
        .iter()
        .map(|(name, summary)| Word {
            kind,
            name: (*name).to_owned(),
            summary: (*summary).to_owned(),
            facts: Vec::new(),
            text: String::new(),
            options: Vec::new(),
        })
        .collect()
}

fn of_caller(caller: Caller) -> Word {
    let word = summaries(Kind::Callers, &[(caller.name(), caller.summary())]).remove(0);
    match caller.page() {
        Some(page) => Word { text: page.to_owned(), ..word },
        None => word,
    }
}

fn of_guard(guard: Guard) -> Word {
    let summary = match guard {
        Guard::None => "the resource accepts every write",
        Guard::Fence => "each access carries the fencing token, and older tokens are rejected",
        Guard::Cas => {
            "compare-and-set: a write is rejected if the value has changed since it was read"
        }
        Guard::Atomic => "the check and the update are one atomic step; for no-lock only",
    };
    summaries(Kind::Guards, &[(guard.name(), summary)]).remove(0)
}

fn of_fault(entry: &fault::Entry) -> Word {
    let hits = match entry.target {
        Target::Client => "one random agent",
        Target::Process => "the server under test (managed)",
        Target::Data => "the data of the server under test (managed or disposable)",
        Target::Scripts => "the script cache of the server under test (managed or disposable)",
        Target::Link => "proxied links between clients and a server",
        Target::Replicas => "a replicated Redis or a Redis Cluster (managed)",
        Target::Slots => "a Redis Cluster (managed)",
        Target::Sentinels => "a replicated Redis with sentinels (managed)",
        Target::Clock => "the wall clock of the server under test (managed) or of one agent",
        Target::Ensemble => "servers under test that elect a leader (managed)",
        Target::Leader => {
            "the leader or master of managed servers, or a minority of independent ones"
        }
        Target::Session => "one agent's sessions with managed servers",
    };

    Word {
        kind: Kind::Faults,
        name: entry.name.to_owned(),
        summary: entry.summary.to_owned(),
        facts: vec![format!("target: {hits}")],
        text: entry.page.to_owned(),
        options: fault_options(entry),
    }
}

/// The options that time a fault, followed by its own.
fn fault_options(entry: &fault::Entry) -> Vec<OptionLine> {
    let option = |path: &str, form: &str, default: &str, meaning: &str| OptionLine {
        path: path.to_owned(),
        form: form.to_owned(),
        default: default.to_owned(),
        meaning: meaning.to_owned(),
    };

    let mut options = vec![
        option(
            "at",
            MULTIPLE,
            "1s",
            "time from the start of the measured window to the first injection",
        ),
        option("every", MULTIPLE, "", "interval between injections; injected once if omitted"),
    ];
    if let Some(usual) = entry.lasts {
        let meaning = "duration of each injection; rest: until the measured window ends";
        options.push(option("for", &format!("{MULTIPLE}, or {REST}"), usual, meaning));
    }
    if entry.points {
        let points: Vec<&str> = Point::ALL.iter().map(|point| point.name()).collect();
        let meaning = "injection point: from its scheduled start, the fault waits for the first \
            client of any agent to reach this point";
        options.push(option("point", &points.join(" | "), "", meaning));
    }

    for FaultOption { name, takes, default, goes_with, meaning } in entry.options {
        let form = match takes {
            Takes::Word(words) => words.join(" | "),
            Takes::Length => MULTIPLE.to_owned(),
            Takes::Text => "word".to_owned(),
        };
        let with = goes_with.map_or_else(String::new, |(other, words)| {
            format!("; only with `{other}: {}`", words.join("` or `"))
        });
        options.push(option(name, &form, default, &format!("{meaning}{with}")));
    }
    options
}

pub(super) fn of_strategy(entry: &strategy::Entry) -> Word {
    let role = match entry.role {
        Role::Lock => "a lock under test",
        Role::NoLock => "the workload without a lock; needs the guard cas or atomic",
        Role::Control { guilty: true } => "a control: must show violations",
        Role::Control { guilty: false } => "a control: must pass",
    };
    let needs: Vec<&str> = entry.needs.iter().map(|need| need.name()).collect();
    let needs = if needs.is_empty() { "no server".to_owned() } else { needs.join(", ") };

    let mut facts = vec![format!("role: {role}"), format!("needs: {needs}")];
    facts.push(format!("claims: {}", claims(entry)));
    facts.extend(modes(entry));
    if entry.one_process {
        facts.push("works only within one process".into());
    }
    facts.extend(entry.calibration.map(|it| format!("compared with the upstream client: {it}")));

    Word {
        kind: Kind::Strategies,
        name: entry.name.to_owned(),
        summary: entry.summary.to_owned(),
        facts,
        text: entry.page.to_owned(),
        options: options(&(entry.schema)()),
    }
}

/// Describes the supported lock modes; `None` if the lock is exclusive only.
fn modes(entry: &strategy::Entry) -> Option<String> {
    let modes = (entry.build)(&Value::Null).ok()?.modes();
    let named = [
        (modes.exclusive, "alone"),
        (modes.shared, "shared (read)"),
        (modes.permits, "semaphore permit"),
    ];
    let had: Vec<&str> = named.into_iter().filter(|(had, _)| *had).map(|(_, way)| way).collect();
    (modes != Modes::EXCLUSIVE).then(|| format!("modes: {}", had.join(", ")))
}

fn claims(entry: &strategy::Entry) -> String {
    let claims = entry.claims;
    let named = [
        (claims.mutual_exclusion, "mutual exclusion"),
        (claims.no_leak, "no leak"),
        (claims.fifo, "first in, first out"),
        (claims.no_starvation, "no starvation"),
        (claims.wake_up, "wake-up"),
        (claims.tokens, "fencing tokens"),
    ];
    let claimed: Vec<&str> =
        named.into_iter().filter(|(claimed, _)| *claimed).map(|(_, name)| name).collect();
    if claimed.is_empty() { "nothing".to_owned() } else { claimed.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn explain_lists_every_option_of_a_strategy() {
        for entry in strategies::catalog::all() {
            let page = of_strategy(entry).page();
            let schema = (entry.schema)();
            for name in schema["properties"].as_object().into_iter().flat_map(|it| it.keys()) {
                assert!(page.contains(&format!("\n  {name} ")), "{}: {name}", entry.name);
            }
        }
    }

    #[test]
    fn session_options_default_to_the_lease() {
        let mut count = 0;
        for entry in strategies::catalog::all() {
            // `external` and `app` have no default command.
            let built = (entry.build)(&Value::Null).or_else(|_| {
                (entry.build)(&serde_json::json!({ "command": ["true", "{{port}}"] }))
            });
            let Some(name) = built.unwrap().session_option() else { continue };
            let option = of_strategy(entry).options.into_iter().find(|it| it.path == name);
            assert_eq!(option.unwrap().default, "the scenario's lease", "{}", entry.name);
            assert_eq!((entry.schema)()["properties"][name].get("default"), None, "{}", entry.name);
            count += 1;
        }
        assert!(count >= 7, "{count}");
    }
}
