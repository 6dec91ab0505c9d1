//! Counts and joins the words of sentences.

use itertools::Itertools as _;

use crate::lang::Lang;

/// The number of words in `text`. Five Chinese characters count as three words.
pub fn words(text: &str) -> usize {
    let is_chinese = |sign: char| ('\u{4e00}'..='\u{9fff}').contains(&sign);
    let separates = |sign: char| sign.is_whitespace() || sign >= '\u{3000}';
    let others = text.split(separates).filter(|word| !word.is_empty()).count();
    others + (3 * text.matches(is_chinese).count()).div_ceil(5)
}

/// `text` without the spaces between two Chinese signs. A template has one after each name, which is
/// only right if that is in Latin letters.
pub fn unspaced(text: &str) -> String {
    let is_wide = |sign: char| sign >= '\u{3000}';
    let join = |left: String, right: &str| {
        let is_tight = left.ends_with(is_wide) && right.starts_with(is_wide);
        left + if is_tight { "" } else { " " } + right
    };
    let mut parts = text.split(' ');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, join)
}

pub fn capitalised(clause: &str) -> String {
    let mut letters = clause.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// `sentence` as it continues another one. A first word in capitals, such as `SLO`, stays.
pub fn uncapitalised(sentence: &str) -> String {
    if sentence.chars().nth(1).is_some_and(char::is_uppercase) {
        return sentence.to_owned();
    }
    let mut letters = sentence.chars();
    letters.next().into_iter().flat_map(char::to_lowercase).chain(letters).collect()
}

/// Joins `items` as in "a, b and c".
pub fn enumeration(items: impl IntoIterator<Item = String>, lang: Lang) -> String {
    let mut items = items.into_iter().collect_vec();
    let last = items.pop().unwrap_or_default();
    if items.is_empty() {
        return last;
    }
    [items.join(lang.pick(", ", "、")), last].join(lang.pick(" and ", "、"))
}

/// Like [`Lang::list`], for owned `items`.
pub fn list(items: impl Iterator<Item = String>, lang: Lang) -> String {
    lang.list(&items.collect_vec().iter().map(String::as_str).collect_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_figures_are_words_in_both_languages() {
        assert_eq!(words("No: redis-lua takes about 2.1 times this."), 7);
        assert_eq!(words("redis-lua、redlock 可承受约 2.1 倍。"), 6);
    }

    #[test]
    fn only_a_latin_name_keeps_its_space() {
        assert_eq!(
            unspaced("全部 4 种锁 出现违规；a（b） 与 c 相同"),
            "全部 4 种锁出现违规；a（b）与 c 相同"
        );
    }
}
