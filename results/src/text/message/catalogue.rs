//! The embedded Fluent files.

use std::sync::LazyLock;

use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource, FluentValue};

use crate::text::lang::Lang;

macro_rules! embed {
    ($folder:literal) => {
        embed!(
            $folder: "common" "checks" "traces" "gates" "reports" "run" "servers"
            "inputs" "faults" "doctor" "applications"
        )
    };
    ($folder:literal: $($subject:literal)+) => {
        concat!($(include_str!(concat!("../../../messages/", $folder, "/", $subject, ".ftl"))),+)
    };
}

pub(super) static ENGLISH: LazyLock<FluentResource> = LazyLock::new(|| parse(embed!("en")));
pub(super) static CHINESE: LazyLock<FluentResource> = LazyLock::new(|| parse(embed!("zh")));

type Bundle = FluentBundle<&'static FluentResource>;

fn parse(source: &str) -> FluentResource {
    FluentResource::try_new(source.to_owned()).map_err(|it| it.1).expect("the messages are valid")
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
    static EN: LazyLock<Bundle> = LazyLock::new(|| bundle("en", &ENGLISH));
    static ZH: LazyLock<Bundle> = LazyLock::new(|| bundle("zh-CN", &CHINESE));
    let bundle = if lang == Lang::En { &EN } else { &ZH };
    // Only 1 selects a singular. Other numbers stay text, so that Fluent does not reformat them.
    let value = |text: String| if text == "1" { FluentValue::from(1) } else { text.into() };
    let values: FluentArgs<'_> = values.map(|(name, text)| (name, value(text))).collect();
    let mut errors = Vec::new();
    let pattern = bundle.get_message(code)?.value()?;
    let text = bundle.format_pattern(pattern, Some(&values), &mut errors);
    errors.is_empty().then(|| text.into_owned())
}
