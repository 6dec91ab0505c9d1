//! A trend as text, for a terminal.

use text::escape::plain;
use text::lang::{Lang, tr};
use text::quantity::quantity;

use super::{Series, Trend};
use crate::stats::change_points::P_MAX;

/// Sparkline characters, from the minimum to the maximum of a series.
const HEIGHTS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/// Renders the trend as text: a sparkline and the change points of each cell, then the changes of
/// set-up.
pub fn text(trend: &Trend, lang: Lang) -> String {
    let mut lines = vec![trend.title(lang)];
    for series in &trend.cells {
        lines.extend([String::new(), plain(&series.cell)]);
        lines.extend(cell(trend, series, lang));
    }

    if !trend.breaks.is_empty() {
        let head =
            tr!(lang, "runs not comparable with the previous run:", "与上一次运行不可比的运行：");
        lines.extend([String::new(), head]);
    }
    for change in &trend.breaks {
        lines.push(format!("  {}", plain(&trend.runs[change.run])));
        for difference in &change.differences {
            lines.push(format!("    {}", plain(&lang.show(difference))));
        }
    }

    lines.push(String::new());
    lines.push(tr!(
        lang,
        "a change is a step (E-divisive means) or a slope with p < {P_MAX} in a t-test; \
         if the run is not comparable with the previous one, the different setup may be the cause",
        "变化指 t 检验中 p < {P_MAX} 的阶跃（E-divisive means）或斜率；\
         若该次运行与上一次不可比，变化可能来自配置差异"
    ));
    lines.join("\n") + "\n"
}

/// The result of a job that allows a loss of `allowed` percent, and fails for `why` if that is given.
pub fn result(trend: &Trend, allowed: f64, why: Option<&str>, lang: Lang) -> String {
    if let Some(why) = why {
        let why = plain(&lang.show(why));
        return tr!(lang, "Failed: {why}.", "未通过：{why}。");
    }

    let passed = tr!(
        lang,
        "Passed. No step or drift has left a loss of more than {allowed}%.",
        "通过。没有阶跃或漂移留下超过 {allowed}% 的退化。"
    );
    let hidden = trend.hidden_loss().map(|loss| (loss * 100.0).ceil()).filter(|it| *it > allowed);
    let doubt = hidden.map_or_default(|most| {
        tr!(
            lang,
            " The latest runs cannot exclude a loss of up to {most}%.",
            "最近几次运行无法排除多达 {most}% 的退化。"
        )
    });
    passed + &doubt
}

fn cell(trend: &Trend, series: &Series, lang: Lang) -> Vec<String> {
    let known: Vec<f64> = series.values.iter().flatten().copied().collect();
    let Some((least, greatest)) = range(&known) else {
        return vec![tr!(
            lang,
            "  no data: no run measured it",
            "  无数据：没有任何一次运行测量过该指标"
        )];
    };

    let heights: String =
        series.values.iter().map(|value| height(*value, least, greatest)).collect();
    let low = trend.show(least);
    let high = trend.show(greatest);
    let count = known.len();
    let values = quantity(known.len(), "value");
    let mut lines = vec![tr!(
        lang,
        "  {heights}  {low} to {high}, {values}",
        "  {heights}  {low} 至 {high}，共 {count} 个值"
    )];

    lines.extend(trend.changes(series, lang).iter().map(|change| format!("  {change}")));

    // A load that always saturates its host is measured alike each time.
    let saturated = series.saturated;
    if (1..count).contains(&saturated) {
        lines.push(tr!(
            lang,
            "  the host was saturated in {saturated} of these runs, which can cause a change or hide one",
            "  其中 {saturated} 次运行的主机已饱和，这可能造成或掩盖变化"
        ));
    }
    lines
}

/// The minimum and maximum of `values`; `None` if empty.
pub(super) fn range(values: &[f64]) -> Option<(f64, f64)> {
    let least = values.iter().copied().reduce(f64::min)?;
    Some((least, values.iter().copied().fold(least, f64::max)))
}

fn height(value: Option<f64>, least: f64, greatest: f64) -> char {
    let Some(value) = value else { return ' ' };
    if greatest <= least {
        return HEIGHTS[0];
    }
    let reached = |place: usize| least + (greatest - least) * place as f64 / HEIGHTS.len() as f64;
    let highest = (0..HEIGHTS.len()).rev().find(|place| value >= reached(*place));
    HEIGHTS[highest.unwrap_or_default()]
}
