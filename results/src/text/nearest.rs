//! Suggests a correction for a misspelled name.

/// The entry of `known` that is most similar to `word`, if any is similar enough.
pub fn nearest<'a>(word: &str, known: &[&'a str]) -> Option<&'a str> {
    let word: String = word.chars().take(80).collect::<String>().to_lowercase();
    let similarity = |candidate: &str| {
        let part = candidate.split('-').any(|part| part.len() > 2 && part == word);
        strsim::jaro_winkler(&word, candidate)
            .max(strsim::normalized_damerau_levenshtein(&word, candidate))
            .max(if part { 0.85 } else { 0.0 })
    };
    known
        .iter()
        .map(|candidate| (similarity(candidate), *candidate))
        .filter(|(similarity, _)| *similarity >= 0.8)
        .max_by(|a, b| a.0.total_cmp(&b.0))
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
