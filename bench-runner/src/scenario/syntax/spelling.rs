//! Normalises common spellings of names, numbers, rates and durations. Each function returns `None`
//! if it has no replacement for its input.

/// The one of `known` that differs from `word` only in letter case and word separators.
pub(crate) fn name<'k>(word: &str, mut known: impl Iterator<Item = &'k str>) -> Option<&'k str> {
    if !word.starts_with(char::is_alphabetic) {
        return None;
    }

    let fold = |text: &str| text.replace(['-', '_', ' '], "").to_lowercase();
    let word = fold(word);
    known.find(|it| fold(it) == word)
}

/// Converts `1_000`, `1,000`, `1e3`, `1.5k`, `2M` or `1万` to plain digits.
pub(crate) fn number(text: &str) -> Option<String> {
    let suffixes = [('k', 3), ('K', 3), ('w', 4), ('W', 4), ('万', 4), ('M', 6)];
    let (digits, power) = suffixes
        .iter()
        .find_map(|(sign, power)| Some((text.strip_suffix(*sign)?.trim_end(), *power)))
        .unwrap_or((text, 0));

    // Leave ambiguous numbers alone: a leading zero may mean octal, and a comma that does not group
    // thousands may be a decimal point.
    let decimal = digits.starts_with(|it| matches!(it, '1'..='9')) || digits.starts_with("0.");
    if !decimal || digits.split(',').skip(1).any(|group| group.len() != 3) {
        return None;
    }

    let digits = digits.replace(['_', ','], "");
    if power == 0 && !digits.contains(['e', 'E']) {
        return (digits != text && digits.parse::<f64>().is_ok()).then_some(digits);
    }
    let value: f64 = if power == 0 { digits } else { format!("{digits}e{power}") }.parse().ok()?;
    (value < 1e15).then(|| value.to_string())
}

/// Converts `1000rps`, `10k/s` or `60 per minute` to `N/s`, `N/m` or `N/h`.
pub(crate) fn rate(text: &str) -> Option<String> {
    fn strip<'t>(text: &'t str, words: &[&str]) -> Option<&'t str> {
        let lower = text.to_ascii_lowercase();
        words.iter().find_map(|word| Some(text[..lower.strip_suffix(word)?.len()].trim_end()))
    }

    let (count, unit) = text
        .split_once('/')
        .or_else(|| text.split_once(" per "))
        .or_else(|| Some((strip(text, &["rps", "qps", "tps"])?, "sec")))
        .or_else(|| Some((strip(text, &["rpm"])?, "minute")))?;
    let count = count.trim();
    let unit = unit.trim();

    let short = match &*unit.to_lowercase() {
        "s" | "sec" | "second" | "秒" => "s",
        "m" | "min" | "minute" | "分钟" => "m",
        "h" | "hr" | "hour" | "小时" => "h",
        _ => return None,
    };
    let bare = strip(count, &["requests", "reqs", "req", "ops", "op", "次"]).unwrap_or(count);
    let digits = number(bare).unwrap_or_else(|| bare.to_owned());

    // Keep a spelling that is already valid. The values of a `sweep` appear in the ids of results,
    // so rewriting one would change an id that saved runs use.
    let valid = digits == count && (unit == short || unit == "min") && text.contains('/');
    (!valid && digits.parse::<f64>().is_ok()).then(|| format!("{digits}/{short}"))
}

/// Converts a duration such as `500MS`, `1_000ms` or `2秒` to standard units. `1M` could mean a
/// minute or a month, so it is left for validation to reject.
pub(crate) fn duration(text: &str) -> Option<String> {
    let units = [
        ("毫秒", "ms"),
        ("微秒", "us"),
        ("秒", "s"),
        ("分钟", "m"),
        ("小时", "h"),
        ("×", "x"),
        ("_", ""),
    ];

    let readable = text.starts_with(|it: char| it.is_ascii_digit())
        && !text.split(|it: char| !it.is_alphabetic()).any(|unit| unit == "M");
    readable.then(|| {
        units.iter().fold(text.to_ascii_lowercase(), |text, (from, to)| text.replace(from, to))
    })
}
