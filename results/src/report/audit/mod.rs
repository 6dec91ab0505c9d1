//! The findings of an audit, ordered and explained for every format.

pub mod conclusion;
#[cfg(test)]
mod tests;
pub(super) mod text;

use itertools::Itertools;

use crate::audit::catalogue::find;
use crate::audit::layout::{self, Row};
use crate::audit::message::{Code, sentences};
use crate::audit::property::{Text, area_and_name};
use crate::audit::{Finding, LOAD, Outcome, advice};
use crate::report::commands;
use crate::run::RunResult;
use crate::run::extension::workload::audit_label;
use crate::text::lang::Lang;

/// The results, in the order in which they matter to the reader.
const OUTCOMES: [Outcome; 5] = [
    Outcome::Defect,
    Outcome::Inconclusive,
    Outcome::Inherent,
    Outcome::Pass,
    Outcome::NotApplicable,
];

/// The findings of one lock, in the order of the properties.
pub(crate) struct Lock {
    /// Its strategy, as its cell names it.
    pub(crate) label: String,
    pub(crate) name: String,
    pub(crate) entries: Vec<Entry>,
}

/// A finding with its explanation.
pub(crate) struct Entry {
    pub(crate) finding: Finding,
    /// The name of its lock.
    pub(crate) lock: String,
    /// Its result in the language of the report.
    pub(crate) label: &'static str,
    /// What its property claims; empty if only a later version knows the property.
    pub(crate) claim: &'static str,
    pub(crate) facts: Vec<Fact>,
    pub(crate) timeline: Vec<Row>,
    /// Its anchor in a page.
    pub(crate) number: usize,
}

/// One labelled part of an explanation.
pub(crate) struct Fact {
    pub(crate) label: &'static str,
    /// Sentences, or one command.
    pub(crate) texts: Vec<String>,
    pub(crate) is_command: bool,
}

/// The locks of `run` in the order of its cells; none if it is not an audit.
pub(crate) fn locks(run: &RunResult, lang: Lang) -> Vec<Lock> {
    if !run.is_audit() {
        return Vec::new();
    }
    let findings = run.audit();
    let planned = run.cells.iter().map(|cell| audit_label(&cell.head)).collect_vec();
    let labels = planned
        .iter()
        .map(String::as_str)
        .chain(findings.iter().map(|it| &*it.strategy))
        .unique()
        .collect_vec();
    let libraries = labels.iter().map(|label| library(run, &findings, label)).collect_vec();
    let lock = |(label, library): (&&str, &Option<String>)| {
        let name = match library {
            Some(name) if libraries.iter().filter(|it| *it == library).count() == 1 => name.clone(),
            Some(name) => format!("{name}, {label}"),
            None => (*label).to_owned(),
        };
        let own = findings.iter().enumerate().filter(|(_, it)| it.strategy == *label);
        let entries = own
            .sorted_by_key(|(_, it)| {
                find(&it.property).map_or(usize::MAX, |(position, _)| position)
            })
            .map(|(number, it)| Entry::new(run, &name, it, number, lang))
            .collect();
        Lock { label: (*label).to_owned(), name, entries }
    };
    labels.iter().zip(&libraries).map(lock).collect()
}

/// What the driver of a user's own lock with this `label` calls itself.
fn library(run: &RunResult, findings: &[Finding], label: &str) -> Option<String> {
    let cell = run.cells.iter().find(|it| it.head.strategy_label() == label)?;
    let of_load = || cell.driver.as_ref().map(|it| format!("{} {}", it.library, it.version));
    let of_checks =
        findings.iter().filter(|it| it.strategy == label).find_map(|it| it.library.clone());
    of_checks
        .or_else(of_load)
        .filter(|it| cell.head.strategy == "external" && !it.trim().is_empty())
}

/// The entries of `locks` that need an explanation: defects, then inconclusive and inherent ones.
/// A pass follows if it has a timeline, which is its proof.
pub(crate) fn notable(locks: &[Lock]) -> impl Iterator<Item = &Entry> {
    let all = OUTCOMES[..4]
        .iter()
        .flat_map(move |result| locks.iter().flat_map(|lock| lock.with(*result)));
    all.filter(|it| it.finding.result != Outcome::Pass || !it.timeline.is_empty())
}

/// The warnings of an audit without those about the machine and the speed of its load.
pub(super) fn warnings(run: &RunResult) -> impl Iterator<Item = &String> {
    let machine = run.environment["warnings"].as_array();
    run.warnings.iter().filter(move |it| !machine.into_iter().flatten().any(|known| known == *it))
}

fn label(result: Outcome, lang: Lang) -> &'static str {
    match result {
        Outcome::Defect => lang.pick("DEFECT", "缺陷"),
        Outcome::Inconclusive => lang.pick("INCONCLUSIVE", "无法判定"),
        Outcome::Inherent => lang.pick("inherent", "固有局限"),
        Outcome::Pass => lang.pick("pass", "通过"),
        Outcome::NotApplicable => lang.pick("not applicable", "不适用"),
    }
}

impl Lock {
    pub(crate) fn with(&self, result: Outcome) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |it| it.finding.result == result)
    }

    /// Each area with its entries.
    pub(crate) fn areas(&self) -> impl Iterator<Item = (&str, &[Entry])> {
        self.entries.chunk_by(|a, b| a.area() == b.area()).map(|it| (it[0].area(), it))
    }

    /// Each area with its results in one line, such as `DEFECT: late, delayed; pass: frees`.
    pub(crate) fn overview(&self, lang: Lang) -> impl Iterator<Item = (&str, String)> {
        self.areas().map(move |(area, entries)| {
            let mut parts = OUTCOMES.into_iter().filter_map(|result| {
                let found = entries.iter().filter(|it| it.finding.result == result);
                let names = found.map(Entry::name).join(", ");
                let head = [label(result, lang), lang.pick(": ", "：")].concat();
                (!names.is_empty()).then(|| head + &names)
            });
            (area, parts.join(lang.pick("; ", "；")))
        })
    }
}

impl Entry {
    fn new(run: &RunResult, lock: &str, finding: &Finding, number: usize, lang: Lang) -> Self {
        let property = find(&finding.property).map(|(_, property)| property);
        let claim = property.map_or("", |it| it.claim.of(lang));
        let fact = |en, zh, texts| Fact { label: lang.pick(en, zh), texts, is_command: false };
        let known = |en, zh, text: Option<Text>| {
            fact(en, zh, Vec::from_iter(text.map(|it| it.of(lang).to_owned())))
        };
        let command = |en, zh, command: Option<String>| Fact {
            is_command: true,
            ..fact(en, zh, Vec::from_iter(command))
        };
        let said = |en, zh| {
            fact(en, zh, finding.messages.chunks(1).map(|it| sentences(it, lang)).collect())
        };
        let expected = known("Expected", "预期", property.map(|it| it.claim));
        let repeat = command("Repeat", "复现", finding.command.clone());
        let advice = advice::of(finding);
        let mut facts = match finding.result {
            Outcome::Defect => vec![
                expected,
                said("Observed", "实际"),
                known("Usual cause", "常见原因", advice.as_ref().map(|it| it.cause)),
                known("Fix", "修复方法", advice.map(|it| it.fix)),
                command("Evidence", "查看证据", evidence(run, finding)),
                repeat,
            ],
            Outcome::Inconclusive => vec![expected, said("Reason", "原因"), repeat],
            Outcome::Inherent => vec![
                said("Observed", "实际"),
                known("Remedy", "应对方法", advice.map(|advice| advice.fix)),
            ],
            Outcome::Pass => vec![said("Observed", "实际")],
            Outcome::NotApplicable => vec![said("Reason", "原因")],
        };
        facts.retain(|it| !it.texts.is_empty());
        Self {
            finding: finding.clone(),
            lock: lock.to_owned(),
            label: label(finding.result, lang),
            claim,
            facts,
            timeline: layout::rows(&finding.timeline, lang),
            number,
        }
    }

    /// Whether it only refers to the finding that kept it from being tested.
    fn is_blocked(&self) -> bool {
        let codes = self.finding.messages.iter().map(|it| it.code).collect_vec();
        matches!(codes[..], [Code::DependsOn | Code::PreconditionFailed])
    }

    fn area(&self) -> &str {
        area_and_name(&self.finding.property).0
    }

    /// The name of its property within its area.
    pub(crate) fn name(&self) -> &str {
        area_and_name(&self.finding.property).1
    }

    /// Its result, property and lock.
    pub(crate) fn title(&self) -> String {
        format!("{} {} ({})", self.label, self.finding.property, self.lock)
    }

    /// The sentences of its explanation, without labels.
    pub(crate) fn sentences(&self) -> impl Iterator<Item = &String> {
        self.facts.iter().flat_map(|it| &it.texts)
    }

    /// The CSS class of its result.
    pub(crate) const fn status(&self) -> &'static str {
        match self.finding.result {
            Outcome::Defect => "violated",
            Outcome::Inconclusive => "unknown",
            Outcome::Inherent => "overrun",
            Outcome::Pass => "valid",
            Outcome::NotApplicable => "none",
        }
    }
}

/// The command that shows the first violation behind a finding of the contended load.
fn evidence(run: &RunResult, finding: &Finding) -> Option<String> {
    let mut cells = run.cells.iter().filter(|_| finding.property == LOAD);
    commands::evidence(run, cells.find(|cell| cell.head.strategy_label() == finding.strategy)?)
}
