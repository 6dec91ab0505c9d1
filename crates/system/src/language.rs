//! The language in which this process writes for people.

use std::sync::OnceLock;

use text::lang::Lang;

static CHOSEN: OnceLock<Lang> = OnceLock::new();

/// Sets the language. Only the first call has an effect.
pub fn choose(lang: Lang) {
    CHOSEN.get_or_init(|| lang);
}

/// The chosen language, or English.
pub fn lang() -> Lang {
    CHOSEN.get().copied().unwrap_or_default()
}

/// `english` in the chosen language, if it is help, a usage error or another message.
pub fn show_usage(english: &str) -> String {
    lang().show_usage(english)
}

/// The language of a tag such as `zh-CN` or a locale such as `en_US.UTF-8`, if it is supported.
pub fn of_tag(tag: &str) -> Option<Lang> {
    match tag.split(['-', '_', '.', '@']).next()?.to_ascii_lowercase().as_str() {
        "en" => Some(Lang::En),
        "zh" => Some(Lang::Zh),
        _ => None,
    }
}

/// The language of the locale in the environment. Output is always UTF-8, which a terminal with
/// another character set would garble, so such a locale gets English.
pub fn of_locale(variable: impl Fn(&str) -> Option<String>) -> Lang {
    let mut values = ["LC_ALL", "LC_MESSAGES", "LANG"].into_iter().filter_map(variable);
    let locale = values.find(|it| !it.is_empty()).unwrap_or_default().to_ascii_lowercase();

    // A locale has the form `language_TERRITORY.charset@modifier`.
    let without_modifier = locale.split('@').next();
    let charset = without_modifier.and_then(|it| it.split_once('.')).map(|(_, charset)| charset);
    if !matches!(charset, None | Some("utf-8" | "utf8")) {
        return Lang::default();
    }
    of_tag(&locale).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tag_may_have_a_region_a_script_and_any_case() {
        for tag in ["zh", "ZH", "zh-CN", "zh_CN", "zh_CN.UTF-8", "zh-Hans", "zh-hans-cn"] {
            assert_eq!(of_tag(tag), Some(Lang::Zh), "{tag}");
        }
        assert_eq!(of_tag("en-US"), Some(Lang::En));
        assert_eq!(["", "fr", "zha", "C"].map(of_tag), [None; 4]);
    }

    #[test]
    fn the_first_variable_that_is_not_empty_decides() {
        for (values, expected) in [
            (["", "", ""], Lang::En),
            (["", "", "zh_CN.UTF-8"], Lang::Zh),
            (["", "zh_CN.utf8@pinyin", "en_US.UTF-8"], Lang::Zh),
            (["zh_CN", "C", "C"], Lang::Zh),
            (["C", "zh_CN.UTF-8", "zh_CN.UTF-8"], Lang::En),
            (["", "fr_FR.UTF-8", "zh_CN.UTF-8"], Lang::En),
            (["", "", "zh_CN.GBK"], Lang::En),
        ] {
            let variable = |name: &str| {
                let at = ["LC_ALL", "LC_MESSAGES", "LANG"].iter().position(|it| *it == name)?;
                Some(values[at].to_owned())
            };
            assert_eq!(of_locale(variable), expected, "{values:?}");
        }
    }
}
