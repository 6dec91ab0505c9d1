//! Finds external programs that a run needs.

use std::io;
use std::path::PathBuf;

/// The first of `names` that is an executable on PATH.
pub fn find(names: &[&str]) -> Option<PathBuf> {
    names.iter().find_map(|name| which::which(name).ok())
}

pub(crate) fn missing(problem: &str, remedy: &str) -> io::Error {
    io::Error::other(format!("{problem}; {remedy}"))
}

/// Flattens pairs of option and value into one list of arguments.
pub(crate) fn flatten<'a>(options: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<String> {
    options.into_iter().flat_map(|(name, value)| [name.to_owned(), value.to_owned()]).collect()
}
