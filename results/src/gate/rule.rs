//! The grammar of gates: `METRIC OP VALUE [where FIELD == VALUE {and FIELD == VALUE}]`. A condition
//! may also have `!=`.

use std::fmt;
use std::ops::RangeInclusive;

use text::multiple::parse_multiple;
use text::nearest::nearest;
use text::{duration, size};

use crate::run::cell::CellHead;
use crate::run::metric::{Metric, Unit, ends_word};

/// The longest rule that is read, in bytes.
const LENGTH_MAX: usize = 1_000;

/// The operator of a condition that excludes cells.
const UNEQUAL: &str = "!=";

/// A threshold on a metric. Its value has the unit of that metric: microseconds for durations, and
/// fractions of 1 for shares.
#[derive(Debug, Clone, PartialEq)]
pub struct Rule {
    pub metric: Metric,
    pub(crate) comparison: Comparison,
    pub(crate) value: f64,
    /// The value as it is written in the rule.
    pub(crate) written: String,
    pub(crate) clause: Clause,
}

/// A `where` clause.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Clause {
    /// The rule applies to the cells that match all of these.
    pub(crate) conditions: Vec<Condition>,
    /// The conditions with `!=`. The rule does not apply to a cell that matches one of these.
    pub(crate) exceptions: Vec<Condition>,
    pub(crate) exposures_min: Option<u64>,
}

/// Whether the cell `head` matches all `conditions`, and none of the `exceptions`.
pub(crate) fn selects(conditions: &[Condition], exceptions: &[Condition], head: &CellHead) -> bool {
    conditions.iter().all(|it| it.matches(head)) && !exceptions.iter().any(|it| it.matches(head))
}

impl Rule {
    /// Whether its value is a multiple of a cell's traffic, as in `capacity >= 3x`.
    pub(crate) fn is_multiple(&self) -> bool {
        parse_multiple(&self.written).is_some()
    }

    /// Whether all `values` pass, or all fail.
    pub(super) fn is_decided_within(&self, values: &RangeInclusive<f64>) -> bool {
        let holds = |value: f64| self.comparison.holds(value, self.value);
        let at_start = holds(*values.start());
        at_start == holds(*values.end())
            && (!values.contains(&self.value) || at_start == holds(self.value))
    }
}

/// How two values are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// `<`
    Below,
    /// `<=`
    AtMost,
    /// `==`
    Equal,
    /// `>=`
    AtLeast,
    /// `>`
    Above,
}

impl Comparison {
    /// The two-character operators come first, so that `<=` is not parsed as `<`.
    const ALL: [Self; 5] = [Self::AtMost, Self::AtLeast, Self::Equal, Self::Below, Self::Above];

    /// The operator as written in a rule.
    pub const fn symbol(self) -> &'static str {
        match self {
            Self::Below => "<",
            Self::AtMost => "<=",
            Self::Equal => "==",
            Self::AtLeast => ">=",
            Self::Above => ">",
        }
    }

    /// Whether `measured` satisfies the comparison with `allowed`.
    pub fn holds(self, measured: f64, allowed: f64) -> bool {
        match self {
            Self::Below => measured < allowed,
            Self::AtMost => measured <= allowed,
            // Counts are compared exactly; both sides come from whole numbers or from the same
            // text.
            Self::Equal => measured.total_cmp(&allowed).is_eq() || measured - allowed == 0.0,
            Self::AtLeast => measured >= allowed,
            Self::Above => measured > allowed,
        }
    }
}

/// A dimension of the test matrix that a condition can filter on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    /// Name of the strategy.
    Strategy,
    /// Name of the workload.
    Workload,
    /// Name of the load.
    Load,
    /// Name of the client behaviour under the lock.
    Caller,
    /// Name of the resource-side protection.
    Guard,
    /// Name of the fault.
    Fault,
    /// Name of the variant; `none` for a cell that has no variant.
    Variant,
}

impl Field {
    const ALL: [Self; 7] = [
        Self::Strategy,
        Self::Workload,
        Self::Load,
        Self::Caller,
        Self::Guard,
        Self::Fault,
        Self::Variant,
    ];

    /// Its name in a rule.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Strategy => "strategy",
            Self::Workload => "workload",
            Self::Load => "load",
            Self::Caller => "caller",
            Self::Guard => "guard",
            Self::Fault => "fault",
            Self::Variant => "variant",
        }
    }

    fn of(self, head: &CellHead) -> &str {
        match self {
            Self::Strategy => &head.strategy,
            Self::Workload => &head.workload,
            Self::Load => &head.load,
            Self::Caller => &head.caller,
            Self::Guard => &head.guard,
            Self::Fault => &head.fault,
            Self::Variant => head.variant.as_deref().unwrap_or("none"),
        }
    }
}

/// One `FIELD == VALUE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condition {
    /// The dimension of the test matrix to filter on.
    pub field: Field,
    /// The required value.
    pub value: String,
}

/// One term of a `where` clause.
enum Term {
    /// A filter on a dimension of the test matrix.
    Of(Condition),
    /// Such a filter with `!=`.
    Except(Condition),
    /// A minimum number of opportunities for a violation.
    Exposures(u64),
}

impl Condition {
    /// Whether the cell satisfies the condition.
    pub fn matches(&self, head: &CellHead) -> bool {
        self.field.of(head) == self.value
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} == {}", self.field.name(), self.value)
    }
}

/// A syntax error in a rule, with its position and a suggested fix.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}{}", Remedy(.remedy.as_deref()))]
pub struct GateError {
    /// Byte offset into the rule.
    pub offset: usize,
    /// What is wrong.
    pub message: String,
    /// What to write instead.
    pub remedy: Option<String>,
}

struct Remedy<'a>(Option<&'a str>);

impl fmt::Display for Remedy<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.map_or(Ok(()), |remedy| write!(f, "; {remedy}"))
    }
}

pub fn threshold(text: &str) -> Result<Rule, GateError> {
    let mut reader = Reader::open(text)?;
    let metric = reader.metric()?;
    let comparison = reader.comparison()?;

    let start = reader.at;
    let value = if metric == Metric::Capacity
        && let Some(scale) = reader.multiple()
    {
        scale
    } else {
        reader.value(metric.unit())?
    };
    let written = text[start..reader.at].trim().to_owned();

    Ok(Rule { metric, comparison, value, written, clause: reader.clause()? })
}

pub(crate) fn error(
    offset: usize,
    message: impl Into<String>,
    remedy: Option<String>,
) -> GateError {
    GateError { offset, message: message.into(), remedy }
}

/// A cursor over the text of a rule.
pub(crate) struct Reader<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Reader<'a> {
    /// Starts at the beginning of `text`. Fails if it is too long.
    pub(crate) fn open(text: &'a str) -> Result<Self, GateError> {
        if text.len() > LENGTH_MAX {
            return Err(error(0, "the rule is too long", Some("at most 1000 bytes".to_owned())));
        }
        Ok(Self { text, at: 0 })
    }

    /// Skips whitespace, and returns the text that is left.
    fn rest(&mut self) -> &'a str {
        let rest = &self.text[self.at..];
        let trimmed = rest.trim_start();
        self.at += rest.len() - trimmed.len();
        trimmed
    }

    /// The offset of the next token.
    pub(crate) fn offset(&mut self) -> usize {
        self.rest();
        self.at
    }

    /// The offset and text of the next token, which ends at whitespace or an operator.
    pub(crate) fn word(&mut self) -> Option<(usize, &'a str)> {
        let rest = self.rest();
        let mut length = rest.find(ends_word).unwrap_or(rest.len());
        if length == 0 {
            // The next character is an operator, which is a token by itself.
            length = rest.chars().next()?.len_utf8();
        }

        let offset = self.at;
        self.at += length;
        Some((offset, &rest[..length]))
    }

    pub(crate) fn expect_word(&mut self, what: &str) -> Result<(usize, &'a str), GateError> {
        self.word().ok_or_else(|| error(self.text.len(), format!("{what} is missing"), None))
    }

    fn metric(&mut self) -> Result<Metric, GateError> {
        let (offset, word) = self.expect_word("a metric")?;
        Metric::named(word).ok_or_else(|| {
            let names = Metric::names();
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            let guess = nearest(word, &names)
                .map_or_else(|| "see `lockbench list gates`".to_owned(), did_you_mean);
            error(offset, format!("unknown metric `{word}`"), Some(guess))
        })
    }

    pub(crate) fn comparison(&mut self) -> Result<Comparison, GateError> {
        let rest = self.rest();
        let Some(found) = Comparison::ALL.into_iter().find(|c| rest.starts_with(c.symbol())) else {
            let found = rest.split_whitespace().next().unwrap_or("the end of the rule");
            let message = format!("expected a comparison, found `{found}`");
            let remedy = "write one of <, <=, ==, >=, >".to_owned();
            return Err(error(self.at, message, Some(remedy)));
        };
        self.at += found.symbol().len();
        Ok(found)
    }

    pub(crate) fn value(&mut self, unit: Unit) -> Result<f64, GateError> {
        let (offset, word) = self.expect_word("a value")?;
        let value = match unit {
            Unit::Micros => self.micros(offset),
            Unit::Size => size::parse(word),
            _ => plain_value(word, unit),
        };
        value.ok_or_else(|| {
            error(offset, format!("`{word}` is not {}", described(unit)), Some(remedy(unit)))
        })
    }

    /// Takes the next token if it is a multiple such as `3x`.
    fn multiple(&mut self) -> Option<f64> {
        let (offset, word) = self.word()?;
        let multiple = parse_multiple(word);
        if multiple.is_none() {
            self.at = offset;
        }
        multiple
    }

    /// Parses the duration at `offset` into microseconds. It may span several tokens, as in
    /// `1m 30s`.
    fn micros(&mut self, offset: usize) -> Option<f64> {
        let (nanos, rest) = duration::read(&self.text[offset..])?;
        self.at = self.text.len() - rest.len();
        Some(nanos / 1e3)
    }

    /// Parses the optional `where` clause up to the end of the rule.
    pub(crate) fn clause(&mut self) -> Result<Clause, GateError> {
        let mut clause = Clause::default();
        let mut joint = "where";
        while let Some((offset, word)) = self.word() {
            if word != joint {
                let expected = format!("expected `{joint}` or the end of the rule, found `{word}`");
                return Err(error(offset, expected, None));
            }
            match self.condition()? {
                Term::Of(condition) => clause.conditions.push(condition),
                Term::Except(condition) => clause.exceptions.push(condition),
                Term::Exposures(least) => {
                    clause.exposures_min = clause.exposures_min.max(Some(least));
                }
            }
            joint = "and";
        }
        Ok(clause)
    }

    fn condition(&mut self) -> Result<Term, GateError> {
        let (offset, word) = self.expect_word("a condition")?;
        if word == "exposures" {
            return self.exposures();
        }
        let Some(field) = Field::ALL.into_iter().find(|field| field.name() == word) else {
            let names: Vec<&str> =
                Field::ALL.into_iter().map(Field::name).chain(["exposures"]).collect();
            let remedy = nearest(word, &names)
                .map_or_else(|| format!("one of {}", names.join(", ")), did_you_mean);
            return Err(error(offset, format!("unknown field `{word}`"), Some(remedy)));
        };

        let at = self.at;
        let is_exception = self.rest().starts_with(UNEQUAL);
        if is_exception {
            self.at += UNEQUAL.len();
        } else if self.comparison()? != Comparison::Equal {
            let remedy = format!("write {} == NAME", field.name());
            return Err(error(at, "names can only be compared with == or !=", Some(remedy)));
        }

        let (_, value) = self.expect_word("a name")?;
        let condition = Condition { field, value: value.to_owned() };
        Ok(if is_exception { Term::Except(condition) } else { Term::Of(condition) })
    }

    fn exposures(&mut self) -> Result<Term, GateError> {
        let at = self.at;
        if self.comparison()? != Comparison::AtLeast {
            let remedy = Some("write exposures >= NUMBER".to_owned());
            return Err(error(at, "exposures can only be compared with >=", remedy));
        }

        let (offset, word) = self.expect_word("a number")?;
        let count = word
            .parse::<u64>()
            .map_err(|_| error(offset, format!("`{word}` is not a whole number"), None))?;
        Ok(Term::Exposures(count))
    }
}

/// Parses a single-token value.
fn plain_value(word: &str, unit: Unit) -> Option<f64> {
    let end = word.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(word.len());
    let (digits, suffix) = word.split_at(end);
    let number: f64 = digits.parse().ok().filter(|number: &f64| number.is_finite())?;
    match (unit, suffix) {
        (Unit::Count, "") => (number.fract() == 0.0).then_some(number),
        (Unit::Rate, "" | "/s") | (Unit::Number, "") => Some(number),
        (Unit::Share, "") => (number <= 1.0).then_some(number),
        // A division would round twice, and put 99.9% above 999 of 1,000.
        (Unit::Share, "%") if number <= 100.0 => format!("{digits}e-2").parse().ok(),
        _ => None,
    }
}

const fn described(unit: Unit) -> &'static str {
    match unit {
        Unit::Count => "a whole number",
        Unit::Rate => "a rate",
        Unit::Share => "a percentage or fraction",
        Unit::Micros => "a duration with a unit",
        Unit::Size => "a size with a unit",
        Unit::Number => "a number",
    }
}

fn remedy(unit: Unit) -> String {
    let example = match unit {
        Unit::Count => "0",
        Unit::Rate => "800/s",
        Unit::Share => "95% or 0.95",
        Unit::Micros => "80ms, 1.5s or 200us",
        Unit::Size => "100kB or 1MB",
        Unit::Number => "2.5",
    };
    format!("use a value such as {example}")
}

pub(crate) fn did_you_mean(name: &str) -> String {
    format!("did you mean `{name}`?")
}
