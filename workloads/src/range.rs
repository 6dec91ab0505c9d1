//! Range checks for numeric options.

use std::ops::RangeInclusive;

use strategies::strategy::OptionError;

/// Fails if the option at `path` is outside `range`.
pub(crate) fn within(
    path: &str,
    number: u64,
    range: RangeInclusive<u64>,
) -> Result<(), OptionError> {
    if range.contains(&number) {
        return Ok(());
    }
    let message = format!("{number} is not between {} and {}", range.start(), range.end());
    invalid(path, message)
}

/// Fails because of the option at `path`.
pub(crate) fn invalid<T>(path: &str, message: impl Into<String>) -> Result<T, OptionError> {
    Err(OptionError { path: path.to_owned(), message: message.into() })
}
