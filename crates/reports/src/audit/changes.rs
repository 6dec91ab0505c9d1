//! The findings of two audits, side by side.

use std::io;

use askama::Template;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::baseline::{Brief, Pair};
use results::audit::impact::Trigger;
use results::audit::standing::Change;
use results::comparison::doubt;
use results::run::RunResult;
use serde::Serialize;
use text::escape::{markdown, plain};
use text::grid::{grid, markdown_grid};
use text::lang::{Lang, tr};
use text::order::Ordered;

use crate::audit::entry::label;
use crate::html::page;

/// The kinds of change, most important first.
const CHANGES: [Change; 6] =
    [Change::New, Change::Worse, Change::Untested, Change::Fixed, Change::Better, Change::Same];

/// The properties that have a finding in either of two audits, or that only the base tested.
#[derive(Debug, Serialize)]
pub struct AuditComparison {
    findings: Vec<Pair>,
    #[serde(skip)]
    runs: [String; 2],
    #[serde(skip)]
    warnings: Vec<String>,
    /// How many properties both audits have tested.
    #[serde(skip)]
    common: usize,
}

#[derive(Template)]
#[template(path = "audit-comparison.html", whitespace = "minimize")]
struct Page<'c> {
    comparison: &'c AuditComparison,
    lang: Lang,
}

impl AuditComparison {
    /// `None` unless both runs are audits.
    pub fn new(base: &RunResult, candidate: &RunResult) -> Option<Self> {
        if !base.is_audit() || !candidate.is_audit() {
            return None;
        }

        let pairs = base.as_baseline().pairs(&candidate.assessed_audit());
        let results = |pair: &Pair| {
            [&pair.base, &pair.candidate]
                .map(|side| side.as_ref().map_or(Outcome::NotApplicable, |brief| brief.result))
        };
        let tested = pairs.iter().filter(|pair| !results(pair).contains(&Outcome::NotApplicable));
        let common = tested.unique_by(|pair| (&pair.strategy, &pair.property)).count();

        let shown = pairs.into_iter().filter(|pair| {
            pair.change != Change::Same || results(pair).iter().any(|result| result.fails())
        });
        let rank = |pair: &Pair| CHANGES.iter().position(|change| *change == pair.change);
        Some(Self {
            findings: shown.ordered_by_key(rank).collect(),
            runs: [base.run.clone(), candidate.run.clone()],
            warnings: [("base", base), ("candidate", candidate)]
                .into_iter()
                .filter_map(doubt)
                .collect(),
            common,
        })
    }

    /// Whether the candidate is shown to be no worse: it has no new or worse finding, and has
    /// tested what the base did.
    pub fn passes(&self) -> bool {
        !self.is_worse() && self.is_whole()
    }

    fn is_worse(&self) -> bool {
        self.findings.iter().any(|pair| pair.change.is_regression())
    }

    /// Whether both audits are trusted and complete, share a tested property, and the candidate
    /// tested all that the base did.
    fn is_whole(&self) -> bool {
        self.common > 0
            && self.warnings.is_empty()
            && self.findings.iter().all(|pair| pair.change != Change::Untested)
    }

    fn title(&self, lang: Lang) -> String {
        let [base, candidate] = &self.runs;
        tr!(lang, "Audit {candidate} against {base}", "审计 {candidate} 与 {base} 的对比")
    }

    /// The verdict, and then the warnings.
    fn conclusion(&self, lang: Lang) -> Vec<String> {
        let verdict = if self.is_worse() {
            lang.pick("The candidate is worse", "候选变差")
        } else if self.is_whole() {
            lang.pick("The candidate has no new or worse finding", "候选没有新增或加重的问题")
        } else {
            lang.pick(
                "No verdict, because the audits have not tested the same",
                "不作结论，因为两次审计测试的内容不同",
            )
        };

        let counts = CHANGES.into_iter().filter_map(|change| {
            let count = self.findings.iter().filter(|pair| pair.change == change).count();
            let label = change.label(lang);
            (count > 0).then(|| tr!(lang, "{count} {label}", "{count} 项{label}"))
        });
        let common = self.common;
        let counts = counts.chain([tr!(
            lang,
            "properties that both tested: {common}",
            "共同测试的性质：{common} 项"
        )]);
        let counts = counts.collect_vec().join(lang.pick(", ", "，"));

        let sentence = tr!(lang, "{verdict} ({counts}).", "{verdict}（{counts}）。");
        [sentence]
            .into_iter()
            .chain(self.warnings.iter().map(|warning| lang.show(warning)))
            .collect()
    }

    const fn columns(lang: Lang) -> [&'static str; 5] {
        match lang {
            Lang::En => ["property", "strategy", "base", "candidate", "change"],
            Lang::Zh => ["性质", "策略", "基线", "候选", "变化"],
        }
    }

    fn rows(&self, lang: Lang) -> Vec<Vec<String>> {
        let side = |side: &Option<Brief>, change: &Change| match side {
            Some(Brief { result, consequence: Some(consequence), trigger, cause, .. }) => {
                let parts =
                    [Some(consequence.label(lang)), trigger.map(Trigger::name), cause.as_deref()];
                let rating = plain(&parts.into_iter().flatten().join(", "));
                [label(*result, lang), &rating].join(lang.colon())
            }
            Some(brief) => label(brief.result, lang).to_owned(),
            None if matches!(change, Change::Untested) => {
                lang.pick("not tested", "未测试").to_owned()
            }
            None => lang.pick("not found", "未发现").to_owned(),
        };
        let row = |Pair { strategy, property, change, base, candidate }: &Pair| {
            vec![
                plain(property),
                plain(strategy),
                side(base, change),
                side(candidate, change),
                change.label(lang).to_owned(),
            ]
        };
        self.findings.iter().map(row).collect()
    }

    /// Writes the comparison for a terminal.
    pub fn write_text(&self, lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
        writeln!(out, "{}\n", plain(&self.title(lang)))?;
        if !self.findings.is_empty() {
            writeln!(out, "{}\n", grid(&Self::columns(lang), &self.rows(lang), usize::MAX))?;
        }
        self.conclusion(lang).iter().try_for_each(|line| writeln!(out, "{}", plain(line)))
    }

    /// Writes the comparison for a comment or a step summary.
    pub fn write_markdown(&self, lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
        writeln!(out, "# {}\n", markdown(&self.title(lang)))?;
        self.conclusion(lang).iter().try_for_each(|line| writeln!(out, "- {}", markdown(line)))?;
        if !self.findings.is_empty() {
            writeln!(out, "\n{}", markdown_grid(&Self::columns(lang), &self.rows(lang)))?;
        }
        Ok(())
    }

    /// Writes the comparison as one offline page.
    pub fn write_html(&self, lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
        page::write(&Page { comparison: self, lang }, out)
    }
}

impl Page<'_> {
    fn status(&self) -> &'static str {
        match (self.comparison.is_worse(), self.comparison.is_whole()) {
            (true, _) => "violated",
            (false, true) => "valid",
            (false, false) => "unknown",
        }
    }

    /// Each row with its CSS class.
    fn rows(&self) -> Vec<(Vec<String>, &'static str)> {
        let status = |pair: &Pair| match pair.change {
            Change::New | Change::Worse => "violated",
            Change::Untested => "unknown",
            Change::Fixed | Change::Better => "valid",
            Change::Same => "none",
        };
        self.comparison
            .rows(self.lang)
            .into_iter()
            .zip(self.comparison.findings.iter().map(status))
            .collect()
    }
}
