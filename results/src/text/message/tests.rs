use std::collections::{BTreeMap, BTreeSet};

use super::catalogue::{CHINESE, ENGLISH};
use super::recognise::{Template, templates};
use super::*;

fn variables(all: &[Template]) -> BTreeSet<(&str, BTreeSet<&str>)> {
    all.iter().map(|it| (it.code, it.rest.iter().map(|part| part.0).collect())).collect()
}

/// The text of `template` with a different number for each value.
fn sample(template: &Template) -> (String, BTreeMap<String, Value>) {
    let number = |name: &str| name.bytes().map(usize::from).sum::<usize>().to_string();
    let parts = template.rest.iter().map(|(name, after)| number(name) + after);
    let values = template.rest.iter().map(|it| (it.0.to_owned(), Value::Text(number(it.0))));
    (template.head.clone() + &parts.collect::<String>(), values.collect())
}

#[test]
fn every_message_has_a_translation_with_the_same_values() {
    let (english, chinese) = (templates(&ENGLISH), templates(&CHINESE));
    let (english, chinese) = (variables(&english), variables(&chinese));
    assert_eq!(english.symmetric_difference(&chinese).collect_vec(), Vec::<&(_, _)>::new());
}

#[test]
fn no_translation_is_a_copy_of_the_english() {
    let untranslated = |it: &Template| sample(it).0.is_ascii();
    let copies = templates(&CHINESE).into_iter().filter(untranslated).map(|it| it.code);
    assert_eq!(copies.collect_vec(), Vec::<&str>::new());
}

#[test]
fn every_message_is_recognised_by_its_english_text() {
    let wrong = |template: &Template| {
        let (text, values) = sample(template);
        let separated = template.rest.iter().rev().skip(1).all(|it| !it.1.is_empty());
        let bare = template.head.is_empty() && template.rest.iter().all(|it| it.1.is_empty());
        let expected = Message { code: template.code.to_owned(), values };
        let has_words = text.contains(char::is_alphabetic);
        let found = Message::of(&text);
        (bare || !separated || text.contains('\n') || has_words && found != Some(expected))
            .then(|| format!("{}: {text:?} is read as {found:?}", template.code))
    };
    assert_eq!(templates(&ENGLISH).iter().filter_map(wrong).collect_vec(), Vec::<String>::new());
}

#[test]
fn joined_and_nested_messages_are_translated_and_other_text_stays() {
    let [one, two] = [1, 2].map(|count| text!("cells", count));
    assert_eq!([&one, &two], ["1 cell", "2 cells"]);
    let english = format!("  my-lock: {one}; {two}\nERR no such cells\n");
    assert_eq!(Lang::Zh.show(&english), "  my-lock：1 个单元；2 个单元\nERR no such cells\n");
    assert_eq!(Lang::En.show(&english), english);
    assert_eq!(text!(Lang::Zh, "labelled", name = one, what = two), "1 cell：2 个单元");
}

#[test]
fn values_are_not_reformatted() {
    for count in ["007", "1.50", "1e5", "{$count}"] {
        assert_eq!(text!("cells", count), format!("{count} cells"));
    }
}

#[test]
fn a_text_with_very_many_separators_keeps_its_content() {
    let english = "2 cells; a: ".repeat(300);
    assert_eq!(Lang::Zh.show(&english).matches('2').count(), 300);
}
