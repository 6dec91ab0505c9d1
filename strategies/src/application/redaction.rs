//! Decides what lockbench shows and saves of an application's data.
//!
//! Nothing can recognise every personal value, so this is an allow-list. A finding rests on items,
//! users, quantities and the names of keys, and those stay. Any other value gets a label.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError, RwLock};

use crate::net::mask::Mask;
use crate::net::pseudonyms::PREFIX;

/// The label of a value that has no number.
pub const HIDDEN: &str = "<value>";

/// The most values that get a number. It bounds the memory of a long trace to a few megabytes.
const LABELS_MAX: usize = 100_000;

/// The longest word in a name, and the most capitals within it. Both admit the long class names of
/// Java's exceptions, while a random token has a capital at every other letter.
const WORD_MAX: usize = 48;
const HUMPS_MAX: usize = 4;

/// The signs that join the words of a name.
const JOINERS: [char; 5] = ['_', '-', '.', '+', ' '];

/// The numbers that may be shown in some place. The value is the most digits before the point.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Numbers {
    /// Only flags, among data that may belong to a person.
    #[default]
    Flags = 1,
    /// A stock, a balance or a counter. One-time codes and payment PINs have six digits.
    Quantities = 5,
    /// What can only be a time or a count. A day in milliseconds has eight digits.
    Durations = 8,
}

/// Reduces commands, rows and replies to what a finding rests on.
pub struct Redactor {
    mask: Arc<Mask>,
    /// The numbers that lockbench has given to items and to generated users.
    issued: Option<fn() -> Range<u64>>,
    /// The words of the scenario's statements, which are saved with the run anyway.
    vocabulary: RwLock<HashSet<String>>,
    /// The number of each hidden value, by its hash; `None` if labels have no numbers.
    labels: Option<Mutex<HashMap<u64, usize>>>,
    hasher: RandomState,
}

impl std::fmt::Debug for Redactor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Redactor")
    }
}

impl Redactor {
    /// A redactor that gives all values the same label, so that similar errors have the same text.
    pub fn new(mask: Arc<Mask>) -> Self {
        let hasher = RandomState::new();
        Self { mask, issued: None, vocabulary: RwLock::default(), labels: None, hasher }
    }

    /// A redactor that shows the `issued` numbers, and gives equal values the same number, so that
    /// a timeline still tells whose lock a command meets.
    pub fn numbering(mask: Arc<Mask>, issued: fn() -> Range<u64>) -> Self {
        Self { issued: Some(issued), labels: Some(Mutex::default()), ..Self::new(mask) }
    }

    /// The secrets and the users that it replaces before anything else.
    pub fn mask(&self) -> &Mask {
        &self.mask
    }

    /// Shows each word of `statement` from now on, such as a state in `WHERE state = 'PAID'`.
    pub fn allow_words_of(&self, statement: &str) {
        let words = statement.split(|sign: char| !sign.is_alphanumeric() && sign != '_');
        let mut vocabulary = self.vocabulary.write().unwrap_or_else(PoisonError::into_inner);
        vocabulary.extend(words.map(str::to_owned));
    }

    /// The first item that `text` names.
    pub fn item_in<'a>(&self, text: &'a str) -> Option<&'a str> {
        text.split(|sign: char| !sign.is_ascii_digit()).find(|digits| self.is_item(digits))
    }

    /// A value that is stored or sent. It is shown if it is among `numbers`, an item, a user, a word
    /// of the scenario, or a name that ends in an item or a user.
    pub fn value(&self, text: &str, numbers: Numbers) -> String {
        let masked = self.mask.apply(text);
        // A JSON serialiser quotes strings.
        let bare = masked.trim_matches('"');

        let is_constant = ["", "***", "t", "f", "true", "false", "null", "NULL"].contains(&bare);
        if is_constant || is_among(bare, numbers) || self.is_allowed(bare) {
            return masked;
        }
        if self.is_subject_name(bare) {
            return self.words(&masked, char::is_alphanumeric);
        }

        // A trace selects the commands that name its item.
        let label = self.label(bare);
        match self.item_in(bare) {
            Some(item) => format!("{}:{item}>", label.trim_end_matches('>')),
            None => label,
        }
    }

    /// A key, a field or a script. Its plain words, items, users and quantities are shown.
    pub fn name(&self, text: &str) -> String {
        self.words(&self.mask.apply(text), char::is_alphanumeric)
    }

    /// Like [`Self::name`] for an error message, which may be in any language.
    pub fn message(&self, text: &str) -> String {
        self.words(&self.mask.apply(text), |sign| sign.is_ascii_alphanumeric())
    }

    fn is_item(&self, digits: &str) -> bool {
        // The number of a generated user is its index plus one.
        let Some(Range { start, end }) = self.issued.map(|issued| issued()) else { return false };
        digits.parse().is_ok_and(|number| (start..=end).contains(&number))
    }

    fn is_allowed(&self, word: &str) -> bool {
        self.vocabulary.read().unwrap_or_else(PoisonError::into_inner).contains(word)
    }

    /// Whether `masked` is an item, a user, or a name such as `pay:700` that ends in one.
    fn is_subject_name(&self, masked: &str) -> bool {
        let is_in_name = |sign| matches!(sign, 'a'..='z' | '0'..='9') || ":_-./{}<>".contains(sign);
        let name = masked.trim_end_matches('}');
        let last_number = name.rsplit(|sign: char| !sign.is_ascii_digit()).next();

        let ends_in_user = name.ends_with('>') && name.contains(PREFIX);
        masked.chars().all(is_in_name)
            && (ends_in_user || last_number.is_some_and(|digits| self.is_item(digits)))
    }

    /// `masked` with a label for each run of letters and joiners that is not plain.
    fn words(&self, masked: &str, is_letter: fn(char) -> bool) -> String {
        let mut shown = String::new();
        let mut start = 0;
        for (at, sign) in masked.char_indices() {
            let next = at + sign.len_utf8();
            // A card or a phone may be written in groups.
            let joins_digits = masked[..at].ends_with(|before: char| before.is_ascii_digit())
                && masked[next..].starts_with(|after: char| after.is_ascii_digit());
            if is_letter(sign) || "_-.+@%".contains(sign) || sign == ' ' && joins_digits {
                continue;
            }

            let run = &masked[start..at];
            let is_pseudonym =
                sign == '>' && masked[..start].ends_with('<') && run.starts_with(&PREFIX[1..]);
            shown += &if is_pseudonym { run.to_owned() } else { self.run(run) };
            shown.push(sign);
            start = next;
        }
        shown + &self.run(&masked[start..])
    }

    /// One run of letters and joiners, such as `lock_order_13800138000`.
    fn run(&self, run: &str) -> String {
        if is_plain(run) || self.is_allowed(run) {
            return run.to_owned();
        }
        if run.contains(['@', '%']) {
            return self.label(run);
        }
        if let Some(item) = self.item_in(run) {
            return run.split(item).map(|part| self.run(part)).collect::<Vec<_>>().join(item);
        }

        // The words before the first digit say what kind of key this is.
        let first_digit = run.find(|sign: char| sign.is_ascii_digit()).unwrap_or(0);
        let (kind, id) = run.split_at(run[..first_digit].rfind('_').map_or(0, |at| at + 1));
        if is_plain(kind) { format!("{kind}{}", self.label(id)) } else { self.label(run) }
    }

    fn label(&self, value: &str) -> String {
        let Some(labels) = &self.labels else { return HIDDEN.to_owned() };
        let mut labels = labels.lock().unwrap_or_else(PoisonError::into_inner);

        let hash = self.hasher.hash_one(value);
        let next = labels.len() + 1;
        if next <= LABELS_MAX {
            labels.entry(hash).or_insert(next);
        }
        labels.get(&hash).map_or_else(|| HIDDEN.to_owned(), |number| format!("<value-{number}>"))
    }
}

/// Whether `text` is one of these `numbers`. The fraction may have the two digits of money, and
/// further zeros; a position on a map has more.
fn is_among(text: &str, numbers: Numbers) -> bool {
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let are_digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());

    // An overdrawn balance is the finding itself, and no card or phone is negative.
    let is_negative = unsigned.len() < text.len() && numbers != Numbers::Flags;
    let digits_max = if is_negative { Numbers::Durations } else { numbers } as usize;
    are_digits(whole)
        && are_digits(fraction)
        && (1..=digits_max).contains(&whole.len())
        && fraction.trim_end_matches('0').len() <= 2
}

/// Whether `run` reads as a name in a program: words that may end in a few digits.
fn is_plain(run: &str) -> bool {
    let is_word = |word: &str| {
        let letters = word.trim_end_matches(|sign: char| sign.is_ascii_digit()).as_bytes();
        let is_hump = |pair: &&[u8]| pair[0].is_ascii_lowercase() && pair[1].is_ascii_uppercase();
        letters.len() <= WORD_MAX
            && letters.iter().all(u8::is_ascii_alphabetic)
            && letters.windows(2).filter(is_hump).count() <= HUMPS_MAX
    };
    run.bytes().filter(u8::is_ascii_digit).count() <= Numbers::Quantities as usize
        && run.split(JOINERS).all(is_word)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn redactor() -> Redactor {
        let mut mask = Mask::new(&["hunter22".to_owned()]);
        mask.add_users(["jane@example.com", "13900139000", "bo", "7"].into_iter());
        let redactor = Redactor::numbering(Arc::new(mask), || 500_000_000..500_000_010);
        redactor.allow_words_of("SELECT id FROM orders WHERE state = 'PAID'");
        redactor
    }

    #[test]
    fn a_value_is_shown_only_if_a_finding_can_rest_on_it() {
        let redactor = redactor();
        for (value, expected) in [
            ("7", "7"),
            ("-1200000.50", "-1200000.50"),
            ("PAID", "PAID"),
            ("500000001", "500000001"),
            ("\"Jane@Example.com\"", "\"<user-1>\""),
            ("pay:500000001:13900139000", "pay:500000001:<user-2>"),
            ("hunter22", "***"),
            ("Jane", "<value-1>"),
            ("902114", "<value-2>"),
            ("31.230416", "<value-3>"),
            (r#"{"item":500000001,"cvv":123}"#, "<value-4:500000001>"),
            ("Jane", "<value-1>"),
        ] {
            assert_eq!(redactor.value(value, Numbers::Quantities), expected);
        }
        assert_eq!(redactor.value("123", Numbers::Flags), "<value-5>");
    }

    #[test]
    fn a_name_keeps_its_words_its_item_and_the_number_of_its_user() {
        let redactor = redactor();
        for (name, expected) in [
            ("lock:v2:{500000001}", "lock:v2:{500000001}"),
            ("book_bo_500000001", "book_<user-3>_500000001"),
            ("profile:jane%40example.com", "profile:<user-1>"),
            ("mail:joe@example.com", "mail:<value-1>"),
            ("sms_code_13800138000", "sms_code_<value-2>"),
            ("session:sess9f8e7d", "session:<value-3>"),
            ("名字:张三", "<value-4>:<value-5>"),
        ] {
            assert_eq!(redactor.name(name), expected);
        }
        assert_eq!(redactor.message("卡 4111 1111 1111 被拒：402"), "卡 <value-6> 被拒：402");
    }
}
