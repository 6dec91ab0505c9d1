//! Formats metric values for display.

use history::verdict::{Verdict, ViolationKind};
use text::lang::Lang;

use crate::run::gate_result::GateOutcome;
use crate::stats::percentiles::{Percentile, Percentiles};

/// Shown for a value that was not measured.
pub const NO_DATA: &str = "no data";
/// Shown for a value that is not applicable.
pub const DASH: &str = "–";
/// Shown for a percentile with too few samples.
pub const FEW: &str = "too few samples";
/// The upper limit of the latency histograms, in microseconds.
pub const LONGEST_US: f64 = 120e6;

/// Formats a duration given in microseconds, choosing the unit.
pub fn duration(micros: f64) -> String {
    // A threshold just below a power of ten is where the format below would round up to it.
    match micros {
        us if us >= LONGEST_US => format!("{:.0}s", us / 1e6),
        us if us >= 999_500.0 => format!("{:.2}s", us / 1e6),
        us if us >= 99_950.0 => format!("{:.0}ms", us / 1e3),
        us if us >= 9_995.0 => format!("{:.1}ms", us / 1e3),
        us if us >= 999.5 => format!("{:.2}ms", us / 1e3),
        us => format!("{us:.0}µs"),
    }
}

/// Formats a time of a window, which is given in microseconds from its start.
pub fn moment(offset_us: u64) -> String {
    format!("{:.1}s", offset_us as f64 / 1e6)
}

/// Formats a percentile of `latency`, or the reason why it is missing.
pub fn point(latency: Option<&Percentiles>, percentile: Percentile) -> String {
    let Some(latency) = latency.filter(|latency| latency.count > 0) else {
        return NO_DATA.to_owned();
    };
    match latency.at(percentile) {
        None => FEW.to_owned(),
        Some(micros) if latency.clipped > 0 && micros >= LONGEST_US => "≥120s".to_owned(),
        Some(micros) => duration(micros),
    }
}

/// Formats a number with about three significant digits.
pub fn number(value: f64) -> String {
    match value.abs() {
        v if v >= 1e7 => format!("{:.2}M", value / 1e6),
        v if v >= 100.0 => format!("{value:.0}"),
        v if v >= 10.0 => format!("{value:.1}"),
        _ => format!("{value:.2}"),
    }
}

/// Formats a multiple with up to three significant digits. It is rounded down, so that it never
/// claims a threshold that it misses.
pub fn multiple(value: f64) -> String {
    let exact = format!("{value:.6e}");
    let Some((digits, exponent)) = exact.split_once('e') else { return exact };
    let kept: String = digits.chars().take("1.23".len()).collect();
    format!("{kept}e{exponent}").parse().unwrap_or(value).to_string()
}

/// Formats a load as its multiple if it has one, and otherwise as its rate.
pub fn load(rate: f64, scale: Option<f64>) -> String {
    scale.map_or_else(|| format!("{}/s", number(rate)), |scale| format!("{}x", multiple(scale)))
}

/// Formats a fraction of 1 as a percentage.
pub fn percentage(share: f64) -> String {
    let percent = share * 100.0;
    match percent {
        p if p == 0.0 || p >= 10.0 => format!("{p:.1}%"),
        p if p >= 0.01 => format!("{p:.2}%"),
        p if p >= 1e-4 => format!("{p:.4}%"),
        p => format!("{p:.0e}%"),
    }
}

/// Formats a fraction of 1 in whole percent, or with a decimal if it is below that.
pub fn whole_percent(share: f64) -> String {
    let digits = usize::from(share > 0.0 && share < 0.01);
    format!("{:.digits$}%", share * 100.0)
}

/// Formats a duration that a user chose, which is given in microseconds, without trailing zeros.
pub fn setting(micros: f64) -> String {
    match micros.round() {
        us @ 1e6.. => format!("{}s", us / 1e6),
        us @ 1e3.. => format!("{}ms", us / 1e3),
        us => format!("{us}µs"),
    }
}

/// Groups violation kinds by reason, as `(comma-separated kinds, reason)`.
pub fn by_reason<R: PartialEq>(
    reasons: impl Iterator<Item = (ViolationKind, R)>,
) -> impl Iterator<Item = (String, R)> {
    let mut groups: Vec<(Vec<&str>, R)> = Vec::new();
    for (kind, reason) in reasons {
        match groups.iter_mut().find(|(_, known)| *known == reason) {
            Some((kinds, _)) => kinds.push(kind.name()),
            None => groups.push((vec![kind.name()], reason)),
        }
    }
    groups.into_iter().map(|(kinds, reason)| (kinds.join(", "), reason))
}

pub const fn verdict(verdict: Option<Verdict>) -> &'static str {
    match verdict {
        Some(Verdict::Valid) => "valid",
        Some(Verdict::Unknown) => "unknown",
        Some(Verdict::Violated) => "violated",
        None => NO_DATA,
    }
}

/// The word for a verdict in `lang`.
pub const fn verdict_in(found: Option<Verdict>, lang: Lang) -> &'static str {
    let chinese = match found {
        Some(Verdict::Valid) => "无违规",
        Some(Verdict::Unknown) => "无法判定",
        Some(Verdict::Violated) => "违规",
        None => return no_data(lang),
    };
    lang.pick(verdict(found), chinese)
}

/// [`NO_DATA`] in `lang`.
pub(crate) const fn no_data(lang: Lang) -> &'static str {
    lang.pick(NO_DATA, "无数据")
}

pub const fn gate(outcome: GateOutcome) -> &'static str {
    match outcome {
        GateOutcome::Pass => "pass",
        GateOutcome::NotTested => "not tested",
        GateOutcome::Fail => "FAIL",
        GateOutcome::NoData => "NO DATA",
    }
}

/// A ratio as a signed change, such as `-16.0%`.
pub fn percent_change(ratio: f64) -> String {
    format!("{:+.1}%", (ratio - 1.0) * 100.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_three_digits() {
        let shown: Vec<String> =
            [0.0, 812.4, 999.6, 1_234.0, 12_345.0, 123_456.0, 1_234_567.0, 130e6]
                .into_iter()
                .map(duration)
                .collect();
        assert_eq!(shown, ["0µs", "812µs", "1.00ms", "1.23ms", "12.3ms", "123ms", "1.23s", "130s"]);
    }

    #[test]
    fn missing_percentile_shows_the_reason() {
        assert_eq!(point(None, Percentile::P99), "no data");
        let few = Percentiles { count: 5, p50: Some(3.0), ..Percentiles::default() };
        assert_eq!(point(Some(&few), Percentile::P99), FEW);
        let long = Percentiles { count: 5, clipped: 4, p50: Some(120e6), ..Percentiles::default() };
        assert_eq!(point(Some(&long), Percentile::P50), "≥120s");
    }

    #[test]
    fn tiny_shares_are_not_rounded_to_zero() {
        assert_eq!(percentage(0.0024), "0.24%");
        assert_eq!(percentage(3e-7), "3e-5%");
        assert_eq!(percentage(0.0), "0.0%");
    }
}
