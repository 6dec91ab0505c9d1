//! Reads a block of keys: each key is asked for by name, and what nobody asked for is a complaint.

use results::text::nearest::nearest;

use crate::scenario::syntax::diagnostic::{Complaint, Place};
use crate::scenario::syntax::yaml::{Node, Pair, Shape};

/// A value and where it stands.
#[derive(Debug, Clone, PartialEq)]
pub struct Placed<T> {
    /// The value.
    pub value: T,
    /// Where it stands.
    pub place: Place,
}

/// A block of keys that is being read.
pub struct Fields<'n> {
    what: &'static str,
    pairs: &'n [Pair],
    asked: Vec<&'static str>,
    /// Complaints about what is not there, with the keys that would have said it.
    missing: Vec<(Vec<&'static str>, Complaint)>,
}

impl<'n> Fields<'n> {
    /// A block in which nothing stands.
    pub const fn nothing(what: &'static str) -> Self {
        Self { what, pairs: &[], asked: Vec::new(), missing: Vec::new() }
    }

    /// Opens `node`, which goes by the name `what`; complains unless it is a block of keys.
    pub fn open(
        node: &'n Node,
        what: &'static str,
        complaints: &mut Vec<Complaint>,
    ) -> Option<Self> {
        if let Shape::Map(pairs) = &node.shape {
            return Some(Self { what, pairs, asked: Vec::new(), missing: Vec::new() });
        }
        complaints.push(
            Complaint::at(node.place, format!("{what} must be a mapping, not {}", node.kind()))
                .remedy("write key: value pairs, or remove it to use the defaults"),
        );
        None
    }

    /// The value of `key`, if it stands there.
    pub fn take(&mut self, key: &'static str) -> Option<&'n Node> {
        self.take_pair(key).map(|pair| &pair.value)
    }

    /// `key` and its value, if it stands there.
    pub fn take_pair(&mut self, key: &'static str) -> Option<&'n Pair> {
        if !self.asked.contains(&key) {
            self.asked.push(key);
        }
        self.pairs.iter().find(|pair| pair.key == key)
    }

    /// The value of a key that must be there; `complaint` is the one that it is not.
    pub fn need(
        &mut self,
        key: &'static str,
        complaint: impl FnOnce() -> Complaint,
    ) -> Option<&'n Node> {
        let node = self.take(key);
        if node.is_none() {
            self.miss(&[key], complaint());
        }
        node
    }

    /// Notes the `complaint` that none of `keys` is there. It is dropped if one of them is only misspelt, which has a complaint
    /// of its own.
    pub fn miss(&mut self, keys: &[&'static str], complaint: Complaint) {
        self.missing.push((keys.to_vec(), complaint));
    }

    /// Complains about every key that nobody asked for, and about those that are missing.
    pub fn finish(self, complaints: &mut Vec<Complaint>) {
        let mut meant = Vec::new();
        for pair in self.pairs {
            if !self.asked.contains(&pair.key.as_str()) {
                meant.extend(nearest(&pair.key, &self.asked));
                complaints.push(
                    Complaint::at(
                        pair.place,
                        format!("unknown key `{}` in {}", pair.key, self.what),
                    )
                    .suggest(&pair.key, &self.asked),
                );
            }
        }
        let missing = self.missing.into_iter();
        let missing = missing.filter(|(keys, _)| !keys.iter().any(|key| meant.contains(key)));
        complaints.extend(missing.map(|(_, complaint)| complaint));
    }
}

/// The complaint about something that a build has only with this feature of cargo.
pub fn left_out(place: Place, name: &str, feature: &str) -> Complaint {
    let message = format!(
        "`{name}` is not in this build, which was compiled without the feature `{feature}`"
    );
    Complaint::at(place, message).remedy(format!(
        "build lockbench with it: `cargo build --release --features {feature}` (`scripts/setup` installs what that needs)"
    ))
}
