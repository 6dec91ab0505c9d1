//! Validates library versions, which are passed to build tools and used in file names.

use crate::program::{Driver, Package};
use crate::strategy::OptionError;

/// Returns the driver of `package` at `version`. Fails unless `version` is one exact
/// release, rather than a range, a path or a command-line option.
pub(crate) fn library(package: Package, version: &str) -> Result<Driver, OptionError> {
    let bare = version.strip_prefix('v').unwrap_or(version);
    let parts: Vec<&str> = bare.split(['.', '-']).collect();
    let is_word =
        |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let is_number = |part: &&str| part.starts_with(|first: char| first.is_ascii_digit());

    // A part that ends in `x`, as in `3.27.x`, stands for a range.
    if bare.len() <= 40
        && bare.matches('.').count() >= 2
        && parts.iter().take(3).all(is_number)
        && parts.iter().all(|part| is_word(part) && !part.ends_with(['x', 'X']))
    {
        return Ok(Driver::embedded(package, bare));
    }

    Err(OptionError {
        path: "version".to_owned(),
        message: format!("`{version}` is not a version: write one exact release, such as 4.8.0"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_exact_releases_are_accepted() {
        for good in ["3.45.1", "v4.13.0", "6.0.0b1", "4.0.0-RC1", "5.0.0-beta.2"] {
            assert!(library(Package::Redisson, good).is_ok(), "{good}");
        }
        for bad in [
            "",
            "LATEST",
            "4.8",
            "3.27.x",
            "3.X.1",
            "3.27.0.x",
            "3.27.latest",
            "[3.0.0,)",
            "1.0.0;id",
            "1.0.0/../x",
            "1..0.0",
            "-1.0.0",
            "1.0.${x}",
            "1.0.0 x",
            "1.0.0\n",
        ] {
            assert!(library(Package::Redisson, bad).is_err(), "{bad}");
        }
    }
}
