//! One finding with its explanation.

use results::audit::advice::cause::Advice;
use results::audit::catalogue::find;
use results::audit::impact::Consequence;
use results::audit::lanes::{Picture, picture};
use results::audit::layout::Row;
use results::audit::property::area_and_name;
use results::audit::standing::Change;
use results::audit::{Finding, LOAD, Outcome, advice, layout};
use results::run::RunResult;
use text::audit::{Code, sentences};
use text::lang::{Lang, tr};

use crate::commands;

/// A finding with its explanation.
pub(crate) struct Entry {
    pub(crate) finding: Finding,
    /// The name of its lock.
    pub(crate) lock: String,
    /// Its result in the language of the report.
    pub(crate) label: &'static str,
    /// What its property claims; empty if only a later version knows the property.
    pub(crate) claim: &'static str,
    pub(super) advice: Option<Advice>,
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
    /// Whether the conclusion of the report repeats this fact.
    pub(crate) is_in_conclusion: bool,
}

impl Fact {
    pub(super) fn new(
        label: &'static str,
        texts: impl IntoIterator<Item = impl Into<String>>,
    ) -> Self {
        let texts = texts.into_iter().map(Into::into).collect();
        Self { label, texts, is_command: false, is_in_conclusion: false }
    }
}

pub(super) fn label(result: Outcome, lang: Lang) -> &'static str {
    match result {
        Outcome::Defect => lang.pick("DEFECT", "缺陷"),
        Outcome::Inconclusive => lang.pick("INCONCLUSIVE", "无法判定"),
        Outcome::Inherent => lang.pick("inherent", "固有局限"),
        Outcome::Pass => lang.pick("pass", "通过"),
        Outcome::NotApplicable => lang.pick("not applicable", "不适用"),
    }
}

impl Entry {
    pub(super) fn new(
        run: &RunResult,
        lock: &str,
        finding: &Finding,
        number: usize,
        lang: Lang,
    ) -> Self {
        let mut entry = Self {
            finding: finding.clone(),
            lock: lock.to_owned(),
            label: label(finding.result, lang),
            claim: find(&finding.property).map_or("", |(_, property)| property.claim.of(lang)),
            advice: finding.consequence.and_then(|_| advice::of(finding)),
            facts: Vec::new(),
            timeline: layout::rows(&finding.timeline, lang),
            number,
        };
        entry.facts = entry.explain(run, lang);
        entry.facts.retain(|fact| !fact.texts.is_empty());
        entry
    }

    /// The parts of the explanation that suit the result of the finding. Some may be empty.
    fn explain(&self, run: &RunResult, lang: Lang) -> Vec<Fact> {
        let Self { finding, advice, claim, .. } = self;
        let command =
            |label, command: Option<String>| Fact { is_command: true, ..Fact::new(label, command) };
        let in_conclusion = |fact| Fact { is_in_conclusion: true, ..fact };
        let messages_as = |label| {
            Fact::new(label, finding.messages.chunks(1).map(|message| sentences(message, lang)))
        };

        let observed = messages_as(lang.pick("Observed", "实际"));
        let reason = messages_as(lang.pick("Reason", "原因"));
        let expected = Fact::new(
            lang.pick("Expected", "预期"),
            Some(*claim).filter(|claim| !claim.is_empty()),
        );
        let repeat = command(lang.pick("Repeat", "复现"), finding.command.clone());
        let fix =
            Fact::new(self.fix_label(lang), advice.as_ref().map(|advice| advice.fix.of(lang)));
        let standing = Fact::new(lang.pick("Gate", "门禁"), self.standing(lang));

        match finding.result {
            Outcome::Defect => vec![
                in_conclusion(Fact::new(lang.pick("Consequence", "后果"), self.impact(lang))),
                expected,
                observed,
                in_conclusion(Fact::new(
                    lang.pick("Usual cause", "常见原因"),
                    advice.as_ref().map(|advice| advice.cause.of(lang)),
                )),
                in_conclusion(fix),
                in_conclusion(standing),
                command(lang.pick("Evidence", "查看证据"), evidence(run, finding)),
                repeat,
            ],
            Outcome::Inconclusive => vec![expected, reason, standing, repeat],
            Outcome::Inherent => vec![observed, fix, in_conclusion(standing)],
            Outcome::Pass => vec![observed],
            Outcome::NotApplicable => vec![reason],
        }
    }

    pub(super) fn fix_label(&self, lang: Lang) -> &'static str {
        if self.finding.result == Outcome::Inherent {
            lang.pick("Remedy", "应对方法")
        } else {
            lang.pick("Fix", "修复方法")
        }
    }

    /// The consequence and the trigger of the finding, such as `unsafe (two holders, or damaged
    /// data); needs a crash`.
    pub(crate) fn impact(&self, lang: Lang) -> Option<String> {
        let consequence = self.finding.consequence?;
        let trigger = self.finding.trigger?.label(lang);
        let label = consequence.label(lang);
        let meaning = consequence.meaning(lang);
        Some(tr!(lang, "{label} ({meaning}); {trigger}", "{label}（{meaning}）；{trigger}"))
    }

    /// Why the finding does not fail the audit, or how it differs from the baseline.
    pub(crate) fn standing(&self, lang: Lang) -> Option<String> {
        let regression = || match self.finding.change? {
            Change::New => {
                Some(lang.pick("new since the baseline", "基线中没有，属于新增").to_owned())
            }
            Change::Worse => {
                Some(lang.pick("worse than in the baseline", "比基线更严重").to_owned())
            }
            _ => None,
        };
        self.finding.waiver.as_ref().map(|waiver| waiver.label(lang)).or_else(regression)
    }

    /// The property whose finding kept this one from being tested, if that is all that this finding
    /// reports.
    pub(super) fn obstacle(&self) -> Option<&str> {
        let [message] = &self.finding.messages[..] else { return None };
        match message.code {
            Code::DependsOn | Code::PreconditionFailed => {
                message.values.first().map(String::as_str)
            }
            _ => None,
        }
    }

    /// Whether the lock claims its property, and yet the audit could not test all of it.
    pub(super) fn has_gap(&self) -> bool {
        let gaps =
            [Code::NamesRejected, Code::NoErrorReplies, Code::ClockUnconfirmed, Code::LeaseTooLong];
        self.finding.messages.iter().any(|message| gaps.contains(&message.code))
    }

    pub(crate) fn picture(&self, lang: Lang) -> Option<Picture> {
        let Finding { timeline, holds, consequence, .. } = &self.finding;
        picture(timeline, holds, *consequence == Some(Consequence::Unsafe), lang)
    }

    pub(super) fn area(&self) -> &str {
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
    if finding.property != LOAD {
        return None;
    }
    let cell = run.cells.iter().find(|cell| cell.head.strategy_label() == finding.strategy)?;
    commands::evidence(run, cell)
}
