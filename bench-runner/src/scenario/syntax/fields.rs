//! Reads a YAML mapping key by key. Any key that is never requested is a validation error.

use text::nearest::nearest;

use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::k6;
use crate::scenario::syntax::yaml::{Node, Pair, Shape};

/// A value and its position in the file.
#[derive(Debug, Clone, PartialEq)]
pub struct Placed<T> {
    /// The value.
    pub value: T,
    /// Its position.
    pub place: Place,
}

/// A block of keys that is being read.
pub(crate) struct Fields<'n> {
    what: &'static str,
    pairs: &'n [Pair],
    /// The keys that were requested, whether or not they are present.
    asked: Vec<&'static str>,
    /// Errors for missing keys, each with the keys that would satisfy it.
    missing: Vec<(Vec<&'static str>, ValidationError)>,
}

impl<'n> Fields<'n> {
    /// An empty block.
    pub(crate) const fn nothing(what: &'static str) -> Self {
        Self { what, pairs: &[], asked: Vec::new(), missing: Vec::new() }
    }

    /// Opens `node`, called `what` in errors. Reports an error unless it is a mapping.
    pub(crate) fn open(
        node: &'n Node,
        what: &'static str,
        errors: &mut Vec<ValidationError>,
    ) -> Option<Self> {
        if let Shape::Map(pairs) = &node.shape {
            return Some(Self { what, pairs, asked: Vec::new(), missing: Vec::new() });
        }
        errors.push(
            ValidationError::at(
                node.place,
                format!("{what} must be a mapping, not {}", node.kind()),
            )
            .remedy("write key: value pairs, or remove it to use the defaults"),
        );
        None
    }

    /// The value of `key`, if present.
    pub(crate) fn take(&mut self, key: &'static str) -> Option<&'n Node> {
        self.take_pair(key).map(|pair| &pair.value)
    }

    /// `key` and its value, if present.
    pub(crate) fn take_pair(&mut self, key: &'static str) -> Option<&'n Pair> {
        if !self.asked.contains(&key) {
            self.asked.push(key);
        }
        self.pairs.iter().find(|pair| pair.key == key)
    }

    /// The value of a required key. Records `error` if it is missing.
    pub(crate) fn need(
        &mut self,
        key: &'static str,
        error: impl FnOnce() -> ValidationError,
    ) -> Option<&'n Node> {
        let node = self.take(key);
        if node.is_none() {
            self.miss(&[key], error());
        }
        node
    }

    /// Records the error that none of `keys` is present. The error is dropped if the block has a
    /// misspelling of one of them, because that is reported as an unknown key.
    pub(crate) fn miss(&mut self, keys: &[&'static str], error: ValidationError) {
        self.missing.push((keys.to_vec(), error));
    }

    /// Reports unknown keys and missing keys.
    pub(crate) fn finish(self, errors: &mut Vec<ValidationError>) {
        let mut meant = Vec::new();
        for pair in self.pairs {
            if self.asked.contains(&pair.key.as_str()) {
                continue;
            }

            let problem = format!("unknown key `{}` in {}", pair.key, self.what);
            let error = ValidationError::at(pair.place, problem);
            if let Some(hint) = k6::hint(self.what, &pair.key) {
                errors.push(error.remedy(hint));
            } else {
                meant.extend(nearest(&pair.key, &self.asked));
                errors.push(error.suggest(&pair.key, &self.asked));
            }
        }

        let missing = self.missing.into_iter();
        let missing = missing.filter(|(keys, _)| !keys.iter().any(|key| meant.contains(key)));
        errors.extend(missing.map(|(_, error)| error));
    }
}

/// The validation error for `name`, which needs a Cargo feature that this build lacks.
pub(crate) fn left_out(place: Place, name: &str, feature: &str) -> ValidationError {
    let message = format!(
        "`{name}` is not in this build, which was compiled without the feature `{feature}`"
    );
    ValidationError::at(place, message).remedy(format!(
        "build lockbench with it: `cargo build --release --features {feature}` (`scripts/setup` \
         installs what that needs)"
    ))
}
