//! Groups the keys of locks into families, such as `lock:item:{id}`.
//!
//! A word of a name is an id if it looks like one, or if many names differ only in it.

use std::collections::{BTreeMap, HashMap};

use itertools::Itertools as _;

use crate::capture::addresses::without_address;
use crate::capture::habits::Habits;
use crate::capture::line::key_name;
use crate::capture::request::{Fate, Request};
use crate::capture::selector::Selector;

const ID: &str = "{id}";
/// The signs between the words of a name.
const SEPARATORS: [char; 8] = [':', '_', '-', '.', '/', '|', '#', ' '];
/// The last word is an id if this many names without another id differ only in it.
const LAST_WORDS_MIN: usize = 3;
/// Any word is an id if this many names differ only in it.
const WORDS_MIN: usize = 20;
/// From this many patterns on, a new name keeps only its first word.
const PATTERNS_MAX: usize = 2_000;
/// The most bytes of a name that a pattern keeps.
const NAME_MAX: usize = 200;
/// This many letters from a to f are the start of a hash.
const HASH_MIN: usize = 8;
/// This many letters before a number are a word, as in `order42`.
const WORD_MIN: usize = 4;

pub(super) struct Family {
    /// Its name, as `key` selects it.
    pub(super) pattern: String,
    pub(super) habits: Habits,
    /// Whether any of its keys was released. The others are markers, and not locks.
    pub(super) is_released: bool,
}

pub(super) struct Families {
    pub(super) all: Vec<Family>,
    indices: HashMap<String, u16>,
    selector: Option<Selector>,
}

impl Families {
    pub(super) fn new(selector: Option<Selector>) -> Self {
        Self { all: Vec::new(), indices: HashMap::new(), selector }
    }

    /// The index of the family of the key in `word`; `None` if it is not selected.
    pub(super) fn of(&mut self, word: &[u8]) -> Option<u16> {
        let name = key_name(word);
        if self.selector.as_mut().is_some_and(|selector| !selector.matches(&name)) {
            return None;
        }

        let mut pattern = masked(&without_address(&name));
        if self.all.len() >= PATTERNS_MAX && !self.indices.contains_key(&pattern) {
            pattern = first_word(&pattern);
        }
        if self.all.len() >= 2 * PATTERNS_MAX && !self.indices.contains_key(&pattern) {
            "*".clone_into(&mut pattern);
        }
        Some(self.index(pattern))
    }

    pub(super) fn habits(&mut self, index: u16) -> &mut Habits {
        &mut self.all[usize::from(index)].habits
    }

    fn index(&mut self, pattern: String) -> u16 {
        *self.indices.entry(pattern).or_insert_with_key(|pattern| {
            let pattern = pattern.clone();
            self.all.push(Family { pattern, habits: Habits::default(), is_released: false });
            u16::try_from(self.all.len() - 1).expect("the patterns are limited")
        })
    }

    /// Joins the families that are one, once all `requests` are known, and sorts those by family.
    pub(super) fn group(&mut self, requests: &mut [Request]) {
        for request in requests.iter() {
            let is_release = request.hold_us().is_some() || request.fate == Fate::Earlier;
            self.all[usize::from(request.family)].is_released |= is_release;
        }

        let mut patterns: Vec<_> = self.all.iter().map(|family| family.pattern.clone()).collect();
        while generalise(&mut patterns) {}
        self.rename(patterns, requests);
        self.rename(widest(&self.all), requests);

        // The name of a marker may be that of any data.
        let shown = |it: &Family| {
            let is_lock = it.is_released || !it.habits.processes.is_empty();
            if is_lock { it.pattern.clone() } else { first_word(&it.pattern) }
        };
        self.rename(self.all.iter().map(shown).collect(), requests);
        requests.sort_unstable_by(|one, other| (one.family, one).cmp(&(other.family, other)));
    }

    /// Gives each family its entry of `patterns`, and joins those that then have the same.
    fn rename(&mut self, patterns: Vec<String>, requests: &mut [Request]) {
        let old = std::mem::take(&mut self.all);
        self.indices.clear();

        let mut indices = Vec::new();
        for (family, pattern) in old.into_iter().zip(patterns) {
            let index = self.index(pattern);
            self.all[usize::from(index)].is_released |= family.is_released;
            self.habits(index).absorb(family.habits);
            indices.push(index);
        }
        for request in requests {
            request.family = indices[usize::from(request.family)];
        }
    }
}

/// `name` with a placeholder from the first id of each part to the end of that part.
fn masked(name: &str) -> String {
    if name.len() > NAME_MAX {
        return first_word(&masked(&name[..name.floor_char_boundary(NAME_MAX)]));
    }

    let mut pattern = String::new();
    for (index, part) in name.split(':').enumerate() {
        pattern.extend((index > 0).then_some(':'));
        for word in part.split_inclusive(SEPARATORS) {
            let letters = word.trim_end_matches(SEPARATORS);
            let stem = letters.trim_end_matches(|sign: char| sign.is_ascii_digit());
            if !part.contains('@') && is_word(letters) {
                pattern.push_str(word);
                continue;
            }
            if !part.contains('@') && is_word(stem) && stem.len() >= WORD_MIN && !is_hex(stem) {
                pattern.push_str(stem);
            }
            pattern.push_str(ID);
            break;
        }
    }
    pattern
}

fn is_word(text: &str) -> bool {
    let is_hash = text.len() >= HASH_MIN && is_hex(text);
    !is_hash && text.chars().all(|sign| sign.is_alphabetic() || matches!(sign, '{' | '}'))
}

fn is_hex(text: &str) -> bool {
    text.chars().all(|sign| sign.is_ascii_hexdigit())
}

/// A pattern that has only the first word of `pattern`, if there are several.
fn first_word(pattern: &str) -> String {
    format!("{}*", pattern.find(SEPARATORS).map_or("", |end| &pattern[..=end]))
}

/// Replaces the words in which many `patterns` differ. Returns whether there were any.
fn generalise(patterns: &mut [String]) -> bool {
    let mut sharing: BTreeMap<String, (usize, Vec<usize>)> = BTreeMap::new();
    for (index, pattern) in patterns.iter().enumerate() {
        let mut start = 0;
        for word in pattern.split(SEPARATORS) {
            let before = &pattern[..start];
            let after = &pattern[start + word.len()..];
            start += word.len() + 1;
            if word.is_empty() || word.contains(ID) || word == "*" {
                continue;
            }

            let is_last = after.is_empty() && !before.is_empty() && !before.contains(ID);
            let needed = if is_last { LAST_WORDS_MIN } else { WORDS_MIN };
            let general = format!("{before}{ID}{after}");
            sharing.entry(general).or_insert((needed, Vec::new())).1.push(index);
        }
    }

    let mut has_changed = false;
    let before = patterns.to_vec();
    for (general, (needed, members)) in sharing {
        if members.iter().map(|index| &before[*index]).unique().count() >= needed {
            for index in members {
                patterns[index].clone_from(&general);
            }
            has_changed = true;
        }
    }
    has_changed
}

/// For each family, the shortest pattern that selects its keys too, because a replay of that has them.
fn widest(families: &[Family]) -> Vec<String> {
    let general =
        families.iter().filter(|it| it.is_released && it.pattern.contains(ID) && it.pattern != ID);
    let general = general.sorted_by_key(|it| it.pattern.len());
    let mut selectors = general.map(|it| (&it.pattern, Selector::name(&it.pattern))).collect_vec();

    let widest = |family: &Family| {
        let mut matching = selectors.iter_mut();
        let found =
            matching.find_map(|(pattern, it)| it.matches(&family.pattern).then_some(*pattern));
        found.unwrap_or(&family.pattern).clone()
    };
    families.iter().map(widest).collect()
}
