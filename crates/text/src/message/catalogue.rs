//! The embedded Fluent files.

use std::sync::LazyLock;

use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource, FluentValue};

use crate::lang::Lang;

/// Builds a [`Catalogue`] from the files with these names. The first rule joins the files of one
/// language, and the second calls it for both.
macro_rules! embed {
    ($folder:literal: $($subject:literal)+) => {
        LazyLock::new(|| {
            parse(concat!($(include_str!(concat!("../../messages/", $folder, "/", $subject, ".ftl"))),+))
        })
    };
    ($($subject:literal)+) => {
        Catalogue { english: embed!("en": $($subject)+), chinese: embed!("zh": $($subject)+) }
    };
}

/// Messages in both languages.
pub(super) struct Catalogue {
    pub(super) english: LazyLock<FluentResource>,
    pub(super) chinese: LazyLock<FluentResource>,
}

/// The messages that a run may save.
pub(super) static SAVED: Catalogue = embed!(
    "common" "checks" "traces" "gates" "reports" "run" "servers" "inputs" "faults" "doctor"
    "applications" "logs"
);

/// Help, validation errors and other text that is printed but never saved. This catalogue is parsed
/// only when such text has to be translated.
pub(super) static USAGE: Catalogue = embed!(
    "usage/backends" "usage/commands" "usage/gates" "usage/help" "usage/options" "usage/parts"
    "usage/planning" "usage/syntax" "usage/logs"
);

/// The prefix of every code in [`USAGE`].
pub(super) const USAGE_CODES: &str = "usage-";

type Bundle = FluentBundle<&'static FluentResource>;

fn parse(source: &str) -> FluentResource {
    FluentResource::try_new(source.to_owned())
        .map_err(|(_, errors)| errors)
        .expect("the messages are valid")
}

fn bundle(locale: &str, messages: &'static FluentResource) -> Bundle {
    let mut bundle = Bundle::new_concurrent(locale.parse().into_iter().collect());
    // Terminals would show the marks that isolate a value's writing direction.
    bundle.set_use_isolating(false);
    bundle.add_resource(messages).expect("each code is defined once");
    bundle
}

/// Formats the message `code`; `None` if it is unknown or a value is missing.
pub(super) fn render<'a>(
    lang: Lang,
    code: &str,
    values: impl Iterator<Item = (&'a str, String)>,
) -> Option<String> {
    static EN: LazyLock<Bundle> = LazyLock::new(|| bundle("en", &SAVED.english));
    static ZH: LazyLock<Bundle> = LazyLock::new(|| bundle("zh-CN", &SAVED.chinese));
    static ZH_USAGE: LazyLock<Bundle> = LazyLock::new(|| bundle("zh-CN", &USAGE.chinese));

    let bundle = match lang {
        Lang::En => &EN,
        Lang::Zh if code.starts_with(USAGE_CODES) => &ZH_USAGE,
        Lang::Zh => &ZH,
    };

    // Only 1 selects a singular. Other numbers stay text, so that Fluent does not reformat them.
    let value = |text: String| if text == "1" { FluentValue::from(1) } else { text.into() };
    let values: FluentArgs<'_> = values.map(|(name, text)| (name, value(text))).collect();

    let mut errors = Vec::new();
    let pattern = bundle.get_message(code)?.value()?;
    let text = bundle.format_pattern(pattern, Some(&values), &mut errors);
    errors.is_empty().then(|| text.into_owned())
}
