//! A comparison as a table, for a terminal or for Markdown.

use std::io;

use itertools::Itertools;
use text::escape::{markdown, plain};
use text::grid::{grid, markdown_grid};
use text::lang::{Lang, tr};
use text::order::Ordered;
use text::quantity::quantity;

use crate::comparison::assessed::{Assessed, AssessedCell, Standing};
use crate::comparison::{Better, CellChange, Change, Comparison, Outcome, Side, gated};
use crate::run::metric::Metric;
use crate::run::queries::serving::{SERVED, SLO_ATTAINMENT};
use crate::run::wording::{DASH, no_data, percent_change};

pub const fn columns(lang: Lang) -> [&'static str; 6] {
    match lang {
        Lang::En => ["metric", "base", "candidate", "change", "95% interval", "result"],
        Lang::Zh => ["指标", "基线", "候选", "变化", "95% 置信区间", "结果"],
    }
}

pub fn legend(comparison: &Comparison, lang: Lang) -> [&'static str; 3] {
    let is_paired =
        comparison.base.run == comparison.candidate.run && comparison.base.variant.is_some();
    [
        if is_paired {
            lang.pick(
                "Base and candidate are medians of the trials; the change is the geometric mean \
                 over pairs of trials, with a t interval and test.",
                "基线与候选均为各轮中位数；变化为各对轮次之比的几何平均，附 t 置信区间和 t 检验。",
            )
        } else {
            lang.pick(
                "Base and candidate are medians of the trials; the change is their ratio, with a \
                 bootstrap interval and a Mann-Whitney test.",
                "基线与候选均为各轮中位数；变化为二者之比，附 bootstrap 置信区间和 Mann-Whitney 检验。",
            )
        },
        lang.pick(
            "Worse or better: significant at 5%, Holm-corrected for the number of cells. Same: not \
             significant, and the interval is within ±10%. Inconclusive: neither is shown.",
            "变差或变好：在 5% 水平上显著（按单元数做 Holm 校正）。\
             持平：不显著，且置信区间在 ±10% 以内。无法判定：两者均未证实。",
        ),
        lang.pick(
            "One more counted violation is worse, whatever the speed.",
            "计入判定的违规只要增加即为变差，与速度无关。",
        ),
    ]
}

/// Writes `comparison` as text for a terminal.
pub fn write_text(comparison: Assessed<'_>, lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
    for line in head(&comparison, lang) {
        writeln!(out, "{}", plain(&line))?;
    }

    for cell in comparison.cells() {
        writeln!(
            out,
            "\n{}\n\n{}",
            plain(&title(&cell)),
            grid(&columns(lang), &rows(cell, lang), 1)
        )?;
        for note in notes(cell, lang) {
            writeln!(out, "{}", plain(&note))?;
        }
    }

    writeln!(out)?;
    for line in legend(&comparison, lang) {
        writeln!(out, "{line}")?;
    }
    writeln!(out, "\n{}", conclusion(comparison, lang))
}

/// Writes `comparison` as Markdown.
pub fn write_markdown(
    comparison: Assessed<'_>,
    lang: Lang,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let mut lines = head(&comparison, lang).into_iter();
    if let Some(first) = lines.next() {
        writeln!(out, "# {}", markdown(&first))?;
    }
    for line in lines {
        writeln!(out, "\n- {}", markdown(&line))?;
    }
    writeln!(out, "\n**{}**", markdown(&conclusion(comparison, lang)))?;

    for cell in comparison.cells() {
        writeln!(
            out,
            "\n## {}\n\n{}\n",
            markdown(&title(&cell)),
            markdown_grid(&columns(lang), &rows(cell, lang))
        )?;
        for note in notes(cell, lang) {
            writeln!(out, "- {}", markdown(&note))?;
        }
    }

    writeln!(out, "\n## {}\n", lang.pick("Definitions", "指标定义"))?;
    for line in legend(&comparison, lang) {
        writeln!(out, "- {}", markdown(line))?;
    }
    Ok(())
}

/// The title, followed by the warnings and caveats.
pub fn head(comparison: &Comparison, lang: Lang) -> Vec<String> {
    let side = |side: &Side| match &side.variant {
        Some(variant) => {
            let run = &side.run;
            tr!(lang, "{variant} of {run}", "{run} 的 {variant}")
        }
        None => side.run.clone(),
    };
    let candidate = side(&comparison.candidate);
    let base = side(&comparison.base);
    let mut lines = vec![tr!(lang, "{candidate} against {base}", "{candidate} 对比 {base}")];

    for warning in &comparison.warnings {
        let warning = lang.show(warning);
        lines.push(tr!(lang, "DO NOT TRUST: {warning}", "不可信：{warning}"));
    }
    for difference in &comparison.differences {
        let difference = lang.show(difference);
        lines.push(tr!(lang, "not comparable: {difference}", "不可比：{difference}"));
    }
    lines.extend(comparison.controls.map(|(least, greatest)| host_change(least, greatest, lang)));
    lines.extend(comparison.unpaired.iter().map(|it| lang.show(it)));
    lines
}

/// Describes the change in host speed, as measured by the controls: reference strategies that are
/// the same in every run.
fn host_change(least: f64, greatest: f64, lang: Lang) -> String {
    let least = percent_change(least);
    let greatest = percent_change(greatest);
    tr!(
        lang,
        "the throughput of the controls changed by {least} .. {greatest}: at least that much is due to the machine",
        "对照的吞吐变化了 {least} .. {greatest}：至少这部分变化来自机器"
    )
}

pub fn title(cell: &CellChange) -> String {
    if cell.base == cell.candidate {
        return cell.base.clone();
    }
    format!("{} -> {}", cell.base, cell.candidate)
}

pub fn rows(cell: AssessedCell<'_>, lang: Lang) -> Vec<Vec<String>> {
    let count =
        |count: Option<u64>| count.map_or_else(|| no_data(lang).to_owned(), |c| c.to_string());

    let safety = &cell.violations;
    let mut rows = vec![vec![
        "violations".to_owned(),
        count(safety.base),
        count(safety.candidate),
        String::new(),
        String::new(),
        word(safety.outcome, lang).to_owned(),
    ]];
    rows.extend(in_order(&cell).map(|change| row(cell, change, lang)));
    rows
}

/// The metrics of `cell` in table order: `served` and `slo-attainment` come first.
pub fn in_order(cell: &CellChange) -> impl Iterator<Item = &Change> {
    cell.figures.iter().ordered_by_key(|it| ![SERVED, SLO_ATTAINMENT].contains(&it.figure))
}

fn row(cell: AssessedCell<'_>, change: &Change, lang: Lang) -> Vec<String> {
    let metric = Metric::named(change.figure);
    let value = |value: Option<f64>| match (value, change.outcome) {
        (Some(value), _) => metric.map_or_else(|| value.to_string(), |it| it.show(value)),
        (None, Outcome::NotMeasured) => DASH.to_owned(),
        (None, _) => no_data(lang).to_owned(),
    };
    vec![
        change.figure.to_owned(),
        value(change.base),
        value(change.candidate),
        change.ratio.map_or_default(percent_change),
        change.interval.map_or_default(|(low, high)| {
            format!("{} .. {}", percent_change(low), percent_change(high))
        }),
        result_text(cell, change, lang),
    ]
}

/// The text of the result column. A question mark follows an outcome that was downgraded because
/// the sides are separate runs.
fn result_text(cell: AssessedCell<'_>, change: &Change, lang: Lang) -> String {
    if let Some(looks) = change.looks {
        return format!("{}?", word(looks, lang).to_lowercase());
    }
    match (change.outcome, change.p_adjusted) {
        (Outcome::NotMeasured, _) => DASH.to_owned(),
        (Outcome::Worse, _) if cell.standing(change.figure) == Some(Standing::Tolerated) => {
            lang.pick("worse, tolerated", "变差，可容忍").to_owned()
        }
        (outcome @ (Outcome::Worse | Outcome::Better | Outcome::Same), Some(p)) => {
            let outcome = if cell.is_inconclusive(change) { Outcome::NoData } else { outcome };
            format!("{} ({})", word(outcome, lang), format_p_value(p))
        }
        (outcome, _) => word(outcome, lang).to_owned(),
    }
}

/// Formats a p-value without rounding it to 0.
fn format_p_value(p: f64) -> String {
    if p < 0.001 { "p <0.001".to_owned() } else { format!("p {p:.3}") }
}

/// Deduplicated notes on what explains the changes, on inconclusive results, and on violation kinds
/// that increased.
pub fn notes(cell: AssessedCell<'_>, lang: Lang) -> Vec<String> {
    let reason = |metric, why: &Option<String>| {
        let remarks = cell.remark(metric).into_iter().flat_map(|remark| &remark.notes);
        let parts = why.iter().chain(remarks).map(|part| lang.show(part)).collect_vec();
        (!parts.is_empty()).then(|| (metric, parts.join(lang.pick("; ", "；"))))
    };
    let metrics = cell.figures.iter().filter_map(|change| reason(change.figure, &change.why));
    let differences = in_order(&cell).filter_map(|change| {
        Some((change.figure, cell.remark(change.figure)?.difference.as_ref()?.show(lang)))
    });
    let violations = reason("violations", &cell.violations.why);
    let reasons = violations.into_iter().chain(differences).chain(metrics).collect_vec();

    // Metrics with the same reason share one note.
    let notes = reasons.iter().map(|(_, why)| why).unique().map(|why| {
        let names = reasons.iter().filter(|(_, own)| own == why).map(|(name, _)| name).join(", ");
        [&*names, why].join(lang.colon())
    });
    let mut notes = notes.collect_vec();

    let outcome = |name| cell.figures.iter().find(|it| it.figure == name).map(|it| it.outcome);
    if cell.replaces_goodput() && outcome("goodput") != outcome(SLO_ATTAINMENT) {
        notes.push(tr!(
            lang,
            "goodput: counts rejected requests as failures; slo-attainment decides",
            "goodput：被拒绝的请求也算作失败；以 slo-attainment 为准"
        ));
    }
    notes
}

const fn word(outcome: Outcome, lang: Lang) -> &'static str {
    match outcome {
        Outcome::NotMeasured => lang.pick("not measured", "未测量"),
        Outcome::Same => lang.pick("same", "持平"),
        Outcome::Better => lang.pick("better", "变好"),
        Outcome::NoData => lang.pick("inconclusive", "无法判定"),
        Outcome::Worse => lang.pick("WORSE", "变差"),
    }
}

/// The one-line conclusion.
pub fn conclusion(comparison: Assessed<'_>, lang: Lang) -> String {
    let cells_with =
        |outcome| comparison.cells().filter(|cell| cell.outcomes().contains(&outcome)).count();
    let looks_worse = |change: &Change| change.looks == Some(Outcome::Worse);
    let doubtful = comparison.cells().filter(|cell| cell.decisive().any(looks_worse)).count();
    let worse = cells_with(Outcome::Worse);
    let better = cells_with(Outcome::Better);
    let unclear = cells_with(Outcome::NoData);
    let cells = quantity(comparison.cells.len(), "cell");
    let all = comparison.cells.len();

    match comparison.outcome() {
        Outcome::Worse => {
            tr!(lang, "worse in {worse} of {cells}", "{all} 个单元中有 {worse} 个变差")
        }
        Outcome::NoData if !comparison.has_figures() => lang
            .pick("inconclusive: no metric was measured", "无法判定：没有测得任何指标")
            .to_owned(),
        Outcome::NoData if unclear == 0 => {
            lang.pick("inconclusive: see the warnings", "无法判定：请查看警告").to_owned()
        }
        Outcome::NoData if doubtful > 0 => tr!(
            lang,
            "inconclusive: what looks worse in {doubtful} of {cells} may be the machine",
            "无法判定：{all} 个单元中有 {doubtful} 个看似变差，但可能是机器所致"
        ),
        Outcome::NoData if better > 0 => tr!(
            lang,
            "inconclusive: {unclear} of {cells} cannot be compared in full; \
             some metrics are better in {better}",
            "无法判定：{all} 个单元中有 {unclear} 个无法完整对比；{better} 个单元的部分指标变好"
        ),
        Outcome::NoData => tr!(
            lang,
            "inconclusive: {unclear} of {cells} cannot be compared in full",
            "无法判定：{all} 个单元中有 {unclear} 个无法完整对比"
        ),
        _ => match unresolved(comparison).join(", ") {
            names if names.is_empty() && comparison.has_rules() => tr!(
                lang,
                "no regression beyond the tolerances in {cells}",
                "{all} 个单元均未检出超出容差的退化"
            ),
            names if names.is_empty() => {
                tr!(lang, "no regression detected in {cells}", "{all} 个单元均未检出退化")
            }
            names => tr!(
                lang,
                "no regression detected in {cells}, but inconclusive for {names}: the trials vary too much to rule one out; add trials",
                "{all} 个单元均未检出退化，但 {names} 无法判定：各轮波动过大，不能排除退化，请增加轮数"
            ),
        },
    }
}

/// The metrics with no significant change whose confidence interval still allows a large
/// regression.
pub fn unresolved(comparison: Assessed<'_>) -> Vec<&'static str> {
    let changes = comparison.cells().flat_map(AssessedCell::decisive);
    let may_hide_regression = changes.filter(|change| {
        let better = gated().find(|it| it.name == change.figure).map(|it| it.better);
        change.may_hide(better.map_or(Better::More, Better::opposite))
    });
    let undecided = comparison.cells().flat_map(AssessedCell::undecided);
    may_hide_regression.chain(undecided).map(|change| change.figure).unique().collect()
}
