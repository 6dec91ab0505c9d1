//! Groups the keys of locks into families, such as `lock:item:{id}`.
//!
//! Each key has a `shape`. Where several shapes differ only in one place, that place is an id too.

use std::collections::HashMap;

use itertools::Itertools as _;

use crate::capture::habits::Habits;
use crate::capture::line::key_name;
use crate::capture::request::Request;
use crate::capture::selector::Selector;
use crate::capture::shape::{ID, MASK, SEPARATORS, first_word, shape};
use crate::rows::{FastMap, digest};

/// A place is an id if this many fixed names differ only in it.
const FEW: usize = 3;
/// A hash tag often names a lock, so it takes this many.
const TAGS: usize = 8;
/// This many shapes make any place an id, also beside another one.
const MANY: usize = 20;
/// A longer pattern is preferred if it has one in this many of the shapes of the widest.
const NARROWER: usize = 4;
/// From this many shapes on, a new name keeps only its first word.
const SHAPES_MAX: usize = 30_000;
/// An id begins within this many words of a name, and ends within as many or with its part.
const WORDS_MAX: usize = 10;

struct Shape {
    text: String,
    is_selected: bool,
    /// Its first [`FEW`] keys.
    keys: Vec<u64>,
    habits: Habits,
}

/// The shapes of the keys so far.
pub(super) struct Shapes {
    all: Vec<Shape>,
    indices: FastMap<(String, bool), u16>,
    selector: Option<Selector>,
}

pub(super) struct Family {
    /// Its name, as `key` selects it.
    pub(super) pattern: String,
    pub(super) habits: Habits,
}

impl Shapes {
    pub(super) fn new(selector: Option<Selector>) -> Self {
        Self { all: Vec::new(), indices: FastMap::default(), selector }
    }

    /// The index of the shape of the `key` whose name is in `word`.
    pub(super) fn of(&mut self, key: u64, word: &[u8]) -> u16 {
        let name = key_name(word);
        let mut entry = (shape(&name), self.selector.as_mut().is_none_or(|it| it.matches(&name)));
        if self.all.len() >= SHAPES_MAX && !self.indices.contains_key(&entry) {
            entry.0 = first_word(if self.all.len() < 2 * SHAPES_MAX { &entry.0 } else { "" });
        }

        let index = *self.indices.entry(entry).or_insert_with_key(|entry| {
            let (text, is_selected) = entry.clone();
            self.all.push(Shape { text, is_selected, keys: Vec::new(), habits: Habits::default() });
            u16::try_from(self.all.len() - 1).expect("the shapes are limited")
        });
        let keys = &mut self.all[usize::from(index)].keys;
        if keys.len() < FEW && !keys.contains(&key) {
            keys.push(key);
        }
        index
    }

    pub(super) fn habits(&mut self, index: u16) -> &mut Habits {
        &mut self.all[usize::from(index)].habits
    }

    /// The families, once all `tries` are known. Each try gets the index of its own, unless `key`
    /// rules it out: the name of a family selects just that one.
    pub(super) fn group(self, tries: &mut Vec<Request>, key: Option<&str>) -> Vec<Family> {
        let mut is_released = vec![false; self.all.len()];
        for request in tries.iter() {
            is_released[usize::from(request.family)] |= request.hold_us().is_some();
        }
        let patterns = patterns(&self.all, &is_released);
        let mut locks = patterns.iter().zip(&is_released).filter(|it| *it.1);
        let named = key.filter(|key| locks.any(|it| it.0 == key));

        let mut families: Vec<Family> = Vec::new();
        let mut known = HashMap::new();
        let index = |(shape, pattern): (Shape, String)| {
            named.map_or(shape.is_selected, |key| key == pattern).then(|| {
                let index = *known.entry(pattern.clone()).or_insert(families.len());
                if index == families.len() {
                    families.push(Family { pattern, habits: Habits::default() });
                }
                families[index].habits.absorb(shape.habits);
                u16::try_from(index).expect("the shapes are limited")
            })
        };
        let indices = self.all.into_iter().zip(patterns).map(index).collect_vec();
        tries.retain_mut(|it| indices[usize::from(it.family)].map(|own| it.family = own).is_some());
        families
    }
}

/// The pattern of the family of each of `shapes`.
fn patterns(shapes: &[Shape], is_released: &[bool]) -> Vec<String> {
    // Each pattern so far, and whether it stands for several keys.
    let mut all = shapes.iter().map(|it| (it.text.clone(), it.keys.len() >= FEW)).collect_vec();
    while generalise(&mut all) {}

    // Names that vary in several places share no pattern.
    let fixed = all.iter().filter(|(_, varies)| !varies).map(|it| &it.0).unique();
    let fixed = fixed.counts_by(|it| first_word(it));
    let released = all.iter().zip(is_released).filter(|it| *it.1).counts_by(|it| &it.0.0);

    // The name of a marker may be that of any data.
    let shown = |(pattern, varies): &(String, bool)| {
        let word = first_word(pattern);
        let is_hidden = !released.contains_key(pattern) || !varies && fixed[&word] >= MANY;
        if is_hidden { &word } else { pattern }.replace(MASK, ID)
    };
    all.iter().map(shown).collect()
}

/// Makes an id of one place in which several `patterns` differ. Returns whether there was any.
fn generalise(patterns: &mut [(String, bool)]) -> bool {
    // For the digest of each wider pattern: all its members, those with a fixed name, and whether it is in use.
    let mut members: HashMap<u64, (usize, usize, bool)> = HashMap::new();
    for (pattern, varies) in patterns.iter().unique_by(|it| &it.0) {
        for wider in wider(pattern) {
            let is_same = wider == *pattern;
            let (all, fixed, exists) = members.entry(digest(wider.as_bytes())).or_default();
            (*all, *fixed, *exists) = (*all + 1, *fixed + usize::from(!varies), *exists || is_same);
        }
    }

    let mut has_changed = false;
    for (pattern, varies) in patterns {
        let supported = |wider: String| {
            let (all, fixed, exists) = members[&digest(wider.as_bytes())];
            let is_plain = wider.matches(MASK).count() == 1 && wider.len() > 1;
            let needed = if wider.contains("{\0}") { TAGS } else { FEW };
            let takes_fixed = is_plain && (fixed >= needed || exists);
            (all >= MANY || takes_fixed && !*varies || wider == *pattern).then_some((wider, all))
        };
        let candidates = wider(pattern).filter_map(supported).collect_vec();
        let most = candidates.iter().map(|it| it.1).max().unwrap_or(0);
        let common = candidates.into_iter().filter(|it| NARROWER * it.1 >= most);
        if let Some((wider, _)) = common.max_by_key(|it| it.0.len()).filter(|it| it.0 != *pattern) {
            (*pattern, *varies, has_changed) = (wider, true, true);
        }
    }
    has_changed
}

/// `pattern` with an id in place of each run of words within one part.
fn wider(pattern: &str) -> impl Iterator<Item = String> {
    let starts = pattern.match_indices(SEPARATORS).map(|(at, _)| at + 1);
    let starts = std::iter::once(0).chain(starts).filter(|_| !pattern.ends_with('*'));
    starts.take(WORDS_MAX).flat_map(move |start| {
        let part = pattern[start..].split([':', '{', '}']).next().unwrap_or_default();
        let ends = part.match_indices(SEPARATORS).map(|(at, _)| at).take(WORDS_MAX);
        let ends = ends.chain([part.len()]).filter(|end| *end > 0);
        ends.map(move |end| format!("{}{MASK}{}", &pattern[..start], &pattern[start + end..]))
    })
}
