//! One validation error, and its place in the scenario.

use text::nearest::nearest;

/// A range of bytes in the text of a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Place {
    /// First byte.
    pub start: usize,
    /// One past the last byte.
    pub end: usize,
}

/// One problem in a scenario.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ValidationError {
    /// The position of the problem; `None` if it concerns the file as a whole.
    pub place: Option<Place>,
    /// What is wrong: a lower-case fragment that names the thing.
    pub message: String,
    /// What to write instead.
    pub remedy: Option<String>,
}

impl ValidationError {
    /// An error about `place`.
    pub fn at(place: Place, message: impl Into<String>) -> Self {
        Self { place: Some(place), message: message.into(), remedy: None }
    }

    /// An error about the file as a whole.
    pub fn of_file(message: impl Into<String>) -> Self {
        Self { place: None, message: message.into(), remedy: None }
    }

    /// Adds a suggested fix.
    #[must_use]
    pub fn remedy(mut self, remedy: impl Into<String>) -> Self {
        self.remedy = Some(remedy.into());
        self
    }

    /// Suggests the name in `known` that is closest to `word`, or lists them all if none is close.
    #[must_use]
    pub fn suggest(self, word: &str, known: &[&str]) -> Self {
        match nearest(word, known) {
            Some(near) => self.remedy(format!("did you mean `{near}`?")),
            None if known.is_empty() => self.remedy("there is none in this build"),
            None => self.remedy(format!("expected one of: {}", known.join(", "))),
        }
    }
}
