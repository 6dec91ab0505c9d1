//! Validates library versions, which are passed to build tools and used in file names.

use crate::program::{Library, Program};
use crate::strategy::OptionError;

/// Returns the program that runs `library` at `version`. Fails unless `version` is one exact
/// release, rather than a range, a path or a command-line option.
pub(crate) fn library(library: Library, version: &str) -> Result<Program, OptionError> {
    let bare = version.strip_prefix('v').unwrap_or(version);
    let word = |part: &str| !part.is_empty() && part.bytes().all(|it| it.is_ascii_alphanumeric());
    if bare.len() <= 40
        && bare.starts_with(|it: char| it.is_ascii_digit())
        && bare.matches('.').count() >= 2
        && bare.split(['.', '-']).all(word)
    {
        return Ok(Program::Library(library, bare.to_owned()));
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
        for good in ["3.45.1", "v4.13.0", "6.0.0b1", "4.0.0-RC1"] {
            assert!(library(Library::Redisson, good).is_ok(), "{good}");
        }
        for bad in [
            "",
            "LATEST",
            "4.8",
            "[3.0.0,)",
            "1.0.0;id",
            "1.0.0/../x",
            "1..0.0",
            "-1.0.0",
            "1.0.${x}",
            "1.0.0 x",
            "1.0.0\n",
        ] {
            assert!(library(Library::Redisson, bad).is_err(), "{bad}");
        }
    }
}
