//! The name that somebody probably meant.

/// The word of `known` that is most like `word`, if any is near enough to be meant.
pub fn nearest<'a>(word: &str, known: &[&'a str]) -> Option<&'a str> {
    let word: String = word.chars().take(80).collect::<String>().to_lowercase();
    let likeness = |candidate: &str| {
        let part = candidate.split('-').any(|part| part.len() > 2 && part == word);
        strsim::jaro_winkler(&word, candidate)
            .max(strsim::normalized_damerau_levenshtein(&word, candidate))
            .max(if part { 0.85 } else { 0.0 })
    };
    known
        .iter()
        .map(|candidate| (likeness(candidate), *candidate))
        .filter(|(likeness, _)| *likeness >= 0.8)
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn far_words_are_not_guessed() {
        assert_eq!(nearest("redis-lau", &["redis-lua", "redlock"]), Some("redis-lua"));
        assert_eq!(nearest("zzz", &["redis-lua", "redlock"]), None);
    }
}
