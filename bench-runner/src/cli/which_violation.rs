//! The `--violation` argument of `lockbench history`.

use std::str::FromStr;

/// The value of `--violation`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WhichViolation {
    /// List all violations.
    List,
    /// The violation with this 1-based number within its trial.
    Number(u32),
}

impl FromStr for WhichViolation {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "list" {
            return Ok(Self::List);
        }
        let number = text.parse().ok().filter(|number| *number > 0);
        number.map(Self::Number).ok_or("a number from 1, or `list`")
    }
}
