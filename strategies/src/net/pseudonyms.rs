//! Finds the users of a users file in any text, so that their numbers can take their place.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};

use crate::net::spellings::spellings;

/// What a pseudonym begins with. The number of the user and `>` follow.
pub(crate) const PREFIX: &str = "<user-";

/// A user who is a number below this identifies nobody, and cannot be told from a stock or a count.
const ANONYMOUS_BELOW: u32 = 1_000;

/// What reports show in place of `value`, the user in the row with this `number`. `None` if the
/// value is only a small number, or the number of its row.
pub fn pseudonym(number: u32, value: &str) -> Option<String> {
    let is_anonymous = value.parse().is_ok_and(|id: u32| id < ANONYMOUS_BELOW || id == number);
    (!is_anonymous).then(|| format!("{PREFIX}{number}>"))
}

/// The pseudonym for each form of each user, in lower case.
#[derive(Default)]
pub(crate) struct Pseudonyms(BTreeMap<String, String>);

impl Pseudonyms {
    /// Adds the user in the row with this `number`, in all its spellings.
    pub(crate) fn add(&mut self, number: u32, value: &str) {
        let Some(pseudonym) = pseudonym(number, value) else { return };
        for form in spellings(value) {
            self.0.entry(form.to_ascii_lowercase()).or_insert_with(|| pseudonym.clone());
        }
    }

    /// The byte range and the pseudonym of each user in `text`, sorted by their start. A user never
    /// begins or ends within a run of letters or of digits.
    pub(crate) fn places(&self, text: &str) -> Vec<(Range<usize>, &str)> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let lower = text.to_ascii_lowercase();
        let bounds: Vec<_> = (0..=lower.len()).filter(|at| is_bound(&lower, *at)).collect();

        let longest_from = |(index, &start): (usize, &usize)| {
            let parts = bounds[index + 1..].iter().map(|end| &lower[start..*end]);
            let users = parts
                .take_while(|part| self.has_user_that_begins_with(part))
                .filter_map(|part| Some((start..start + part.len(), self.0.get(part)?.as_str())));
            users.last()
        };
        bounds.iter().enumerate().filter_map(longest_from).collect()
    }

    fn has_user_that_begins_with(&self, part: &str) -> bool {
        let mut following = self.0.range::<str, _>((Bound::Included(part), Bound::Unbounded));
        following.next().is_some_and(|(user, _)| user.starts_with(part))
    }
}

/// Whether the offset `at` of `text` splits neither a character nor a run of letters or of digits.
fn is_bound(text: &str, at: usize) -> bool {
    let Some((before, after)) = text.split_at_checked(at) else { return false };
    let is_within = |kind: fn(&char) -> bool| {
        before.ends_with(|sign| kind(&sign)) && after.starts_with(|sign| kind(&sign))
    };
    !is_within(char::is_ascii_alphabetic) && !is_within(char::is_ascii_digit)
}
