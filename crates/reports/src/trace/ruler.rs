//! Formats the times and durations of a trace, and places the ticks of its axis.

use history::event::Nanos;
use text::lang::Lang;

/// The most tick intervals on an axis.
const MARKS_MAX: u64 = 12;

/// The time origin, display unit and language of a trace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ruler {
    zero: Nanos,
    unit: Unit,
    lang: Lang,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Unit {
    Micros,
    Millis,
    Seconds,
}

impl Unit {
    const fn nanos(self) -> Nanos {
        match self {
            Self::Micros => 1_000,
            Self::Millis => 1_000_000,
            Self::Seconds => 1_000_000_000,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Micros => "µs",
            Self::Millis => "ms",
            Self::Seconds => "s",
        }
    }
}

impl Ruler {
    /// Measures from `zero`, in a unit that suits a trace of duration `length`.
    pub const fn new(zero: Nanos, length: Nanos) -> Self {
        let unit = match length {
            0..1_000_000 => Unit::Micros,
            1_000_000..20_000_000_000 => Unit::Millis,
            _ => Unit::Seconds,
        };
        Self { zero, unit, lang: Lang::En }
    }

    /// The same ruler, for a trace in `lang`.
    pub(super) const fn with_lang(self, lang: Lang) -> Self {
        Self { lang, ..self }
    }

    pub(super) const fn lang(&self) -> Lang {
        self.lang
    }

    /// The time origin.
    pub const fn zero(&self) -> Nanos {
        self.zero
    }

    /// Formats a time relative to the origin: `+12.345 ms`.
    pub fn instant(&self, at: Nanos) -> String {
        let length = self.length(at.abs_diff(self.zero));
        let sign = if at < self.zero && length != self.length(0) { '−' } else { '+' };
        format!("{sign}{length}")
    }

    /// Formats a duration: `12.345 ms`.
    pub fn length(&self, length: Nanos) -> String {
        let decimals = if self.unit == Unit::Micros { 1 } else { 3 };
        let amount = length as f64 / self.unit.nanos() as f64;
        format!("{amount:.decimals$} {}", self.unit.name())
    }

    /// The axis ticks at round times between `from` and `to`, with their labels.
    pub fn marks(&self, from: Nanos, to: Nanos) -> Vec<(Nanos, String)> {
        let step = step((to - from).max(1));
        let zero = i128::from(self.zero);
        let unit = self.unit.nanos();

        // Ticks are at multiples of the step from the origin, which may be after `from`.
        let first = (i128::from(from) - zero).div_euclid(i128::from(step)) * i128::from(step);
        let places = (0_u64..).map(|place| first + i128::from(place * step));
        let instants = places.map(|offset| (offset, Nanos::try_from(zero + offset).ok()));
        let inside = instants.take_while(|(_, at)| at.is_none_or(|at| at <= to));
        let shown = inside.filter_map(|(offset, at)| Some((offset, at.filter(|at| *at >= from)?)));

        // Use as few decimals as the step needs.
        let decimals = (0..3).find(|digits| step.is_multiple_of(unit / 10_u64.pow(*digits)));
        let decimals = decimals.unwrap_or(3) as usize;
        shown
            .map(|(offset, at)| {
                let amount = offset.unsigned_abs() as f64 / unit as f64;
                let sign = if offset < 0 { "−" } else { "" };
                (at, format!("{sign}{amount:.decimals$} {}", self.unit.name()))
            })
            .collect()
    }
}

/// The smallest of 1, 2, 5, 10, 20, ... nanoseconds of which no more than [`MARKS_MAX`] fit into
/// `length`.
fn step(length: Nanos) -> Nanos {
    let steps = (0..19).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
    steps.into_iter().find(|step| length / step <= MARKS_MAX).unwrap_or(Nanos::MAX)
}

#[cfg(test)]
mod tests {
    use super::Ruler;

    #[test]
    fn times_are_signed_offsets_from_the_origin() {
        let ruler = Ruler::new(5_000_000, 30_000_000);
        assert_eq!(ruler.instant(17_345_600), "+12.346 ms");
        assert_eq!(ruler.instant(4_500_000), "−0.500 ms");
        assert_eq!(ruler.instant(4_999_900), "+0.000 ms");
    }

    #[test]
    fn ticks_are_round_and_limited() {
        let ruler = Ruler::new(5_000_000, 30_000_000);
        let words: Vec<String> =
            ruler.marks(3_000_000, 30_000_000).into_iter().map(|mark| mark.1).collect();
        assert_eq!(words, ["0 ms", "5 ms", "10 ms", "15 ms", "20 ms", "25 ms"]);
        let words: Vec<String> =
            Ruler::new(1_000, 900).marks(900, 1_300).into_iter().map(|mark| mark.1).collect();
        assert_eq!(words[0], "−0.10 µs");
        assert!(words.len() < 14, "{words:?}");
    }
}
