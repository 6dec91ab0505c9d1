//! Suggests a correction for a misspelled name.

/// Only this many characters of a word are compared.
const LENGTH_MAX: usize = 80;
/// The least similarity, from 0 to 1, at which a name is suggested.
const SIMILARITY_MIN: f64 = 0.8;
/// The least similarity of a name that has the word as one of its hyphenated parts, as `redis-lua`
/// has `lua`.
const SIMILARITY_OF_PART: f64 = 0.85;

/// The entry of `known` that is most similar to `word`, if any is similar enough.
pub fn nearest<'a>(word: &str, known: &[&'a str]) -> Option<&'a str> {
    let word: String = word.chars().take(LENGTH_MAX).collect::<String>().to_lowercase();
    let similarity = |candidate: &str| {
        let is_part = candidate.split('-').any(|part| part.len() > 2 && part == word);
        strsim::jaro_winkler(&word, candidate)
            .max(strsim::normalized_damerau_levenshtein(&word, candidate))
            .max(if is_part { SIMILARITY_OF_PART } else { 0.0 })
    };

    known
        .iter()
        .map(|candidate| (similarity(candidate), *candidate))
        .filter(|(similarity, _)| *similarity >= SIMILARITY_MIN)
        .max_by(|(a, _), (b, _)| a.total_cmp(b))
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn only_similar_names_are_suggested() {
        assert_eq!(nearest("redis-lau", &["redis-lua", "redlock"]), Some("redis-lua"));
        assert_eq!(nearest("zzz", &["redis-lua", "redlock"]), None);
    }
}
