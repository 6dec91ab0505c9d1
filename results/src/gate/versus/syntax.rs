//! The grammar of rules against a base: `SUBJECT versus BASE [where FIELD == VALUE {and FIELD ==
//! VALUE}]`. SUBJECT is `violations` or `METRIC ±N%`, and BASE is `variant NAME` or `baseline RUN`.

use std::fmt;

use text::nearest::nearest;

use crate::comparison::{Better, Figure, comparable};
use crate::gate::rule::{Clause, Condition, GateError, Reader, did_you_mean, error, selects};
use crate::run::cell::CellHead;
use crate::run::metric::Metric;
use crate::run::queries::rule_kind::has_base;

/// What is compared with the base.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Subject {
    /// Violations of the kinds that decide a cell's verdict.
    Violations,
    /// A metric, with a tolerance.
    Figure {
        /// The metric.
        figure: &'static Figure,
        /// The tolerated change, in percent of the base: -5 allows a decrease of 5%.
        allowance: f64,
    },
}

/// What a run is compared with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Base {
    /// The cells of this variant of the same run.
    Variant(String),
    /// A saved run, by its folder or its name.
    Baseline(String),
}

/// A rule that compares a run with a base.
#[derive(Debug, Clone, PartialEq)]
pub struct Versus {
    /// What is compared.
    pub subject: Subject,
    /// What it is compared with.
    pub base: Base,
    /// The rule applies to the candidate cells that match all of these.
    pub conditions: Vec<Condition>,
    /// The conditions with `!=`. The rule does not apply to a cell that matches one of these.
    pub exceptions: Vec<Condition>,
}

impl Versus {
    /// Whether the cell `head` satisfies all conditions of the rule.
    pub fn matches(&self, head: &CellHead) -> bool {
        selects(&self.conditions, &self.exceptions, head)
    }

    /// A copy that compares with the saved run `baseline`; `None` if the base is a variant.
    pub fn against(&self, baseline: &str) -> Option<Self> {
        let Base::Baseline(_) = self.base else { return None };
        Some(Self { base: Base::Baseline(baseline.to_owned()), ..self.clone() })
    }
}

/// Whether `text` contains the word `versus`, and so should be parsed as such a rule.
pub fn is_meant(text: &str) -> bool {
    has_base(text)
}

/// Parses a `versus` rule, and fails at the first syntax error.
pub(crate) fn parse(text: &str) -> Result<Versus, GateError> {
    let mut reader = Reader::open(text)?;

    let (offset, name) = reader.expect_word("the metric to compare")?;
    let subject = match comparable().find(|figure| figure.name == name) {
        Some(figure) => Subject::Figure { figure, allowance: allowance(figure, &mut reader)? },
        None if name == "violations" => Subject::Violations,
        None => return Err(unknown(offset, name)),
    };

    let (offset, word) = reader.expect_word("`versus`")?;
    if word != "versus" {
        return Err(error(offset, format!("expected `versus`, found `{word}`"), None));
    }
    let base = base(&mut reader)?;

    let Clause { conditions, exceptions, exposures_min } = reader.clause()?;
    if exposures_min.is_some() {
        let remedy = Some("move the condition to a rule without `versus`".to_owned());
        return Err(error(text.len(), "exposures cannot be used in a `versus` rule", remedy));
    }
    Ok(Versus { subject, base, conditions, exceptions })
}

fn unknown(offset: usize, name: &str) -> GateError {
    let names: Vec<&str> = comparable().map(|figure| figure.name).chain(["violations"]).collect();
    let remedy = if let Some(Metric::Growth(_)) = Metric::named(name) {
        "a sound base does not grow, so give growth a limit without `versus`".to_owned()
    } else {
        nearest(name, &names)
            .map_or_else(|| format!("expected one of: {}", names.join(", ")), did_you_mean)
    };
    error(offset, format!("`{name}` cannot be compared with a base"), Some(remedy))
}

/// Parses a tolerance such as `-5%`. Its sign must be that of a regression of `figure`.
fn allowance(figure: &Figure, reader: &mut Reader<'_>) -> Result<f64, GateError> {
    let (sign, example) = match figure.better {
        Better::More => ('-', "-5%"),
        Better::Less => ('+', "+10%"),
    };

    let (offset, word) = reader.expect_word("the allowed change")?;

    let number = word.strip_suffix('%').filter(|number| number.starts_with(sign));
    let number = number.and_then(|number| number.parse().ok()).filter(|n: &f64| n.is_finite());
    let allowance = number.filter(|allowance| figure.better == Better::Less || *allowance > -100.0);
    allowance.ok_or_else(|| {
        let message = format!("`{word}` is not a valid regression tolerance for {}", figure.name);
        error(offset, message, Some(format!("write {} {example}", figure.name)))
    })
}

fn base(reader: &mut Reader<'_>) -> Result<Base, GateError> {
    let (offset, word) = reader.expect_word("`variant` or `baseline`")?;
    let (_, name) = reader.expect_word("the name of the base")?;
    match word {
        "variant" => Ok(Base::Variant(name.to_owned())),
        "baseline" => Ok(Base::Baseline(name.to_owned())),
        _ => {
            let remedy = "write versus variant NAME or versus baseline RUN".to_owned();
            Err(error(offset, format!("unknown base type `{word}`"), Some(remedy)))
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violations => f.write_str("violations"),
            Self::Figure { figure, allowance } => write!(f, "{} {allowance:+}%", figure.name),
        }
    }
}

impl fmt::Display for Versus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} versus ", self.subject)?;
        match &self.base {
            Base::Variant(name) => write!(f, "variant {name}")?,
            Base::Baseline(run) => write!(f, "baseline {run}")?,
        }
        for (place, condition) in self.conditions.iter().enumerate() {
            write!(f, " {} {condition}", if place == 0 { "where" } else { "and" })?;
        }
        for (place, Condition { field, value }) in (self.conditions.len()..).zip(&self.exceptions) {
            write!(f, " {} {} != {value}", if place == 0 { "where" } else { "and" }, field.name())?;
        }
        Ok(())
    }
}
