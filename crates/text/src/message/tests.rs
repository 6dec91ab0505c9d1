use std::collections::{BTreeMap, BTreeSet};

use super::catalogue::{SAVED, USAGE};
use super::coded::Value;
use super::template::{Template, templates};
use super::*;

fn all(lang: Lang) -> Vec<Template> {
    let files = [&SAVED, &USAGE].map(|it| if lang == Lang::En { &it.english } else { &it.chinese });
    files.into_iter().flat_map(|file| templates(file)).collect()
}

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
    let english = all(Lang::En);
    let chinese = all(Lang::Zh);
    let english = variables(&english);
    let chinese = variables(&chinese);
    assert_eq!(english.symmetric_difference(&chinese).collect_vec(), Vec::<&(_, _)>::new());
}

#[test]
fn no_translation_is_a_copy_of_the_english() {
    let untranslated = |it: &Template| sample(it).0.is_ascii();
    let copies = all(Lang::Zh).into_iter().filter(untranslated).map(|it| it.code);
    assert_eq!(copies.collect_vec(), Vec::<&str>::new());
}

#[test]
fn every_message_is_recognised_by_its_english_text() {
    let wrong = |template: &Template| {
        let (text, values) = sample(template);
        let separated = template.rest.iter().rev().skip(1).all(|it| !it.1.is_empty());
        let bare = template.head.is_empty() && template.rest.iter().all(|it| it.1.is_empty());
        let expected = Coded { code: template.code.to_owned(), values };
        let has_words = text.contains(char::is_alphabetic);
        let found = WITH_USAGE.message(&text);
        (bare || !separated || text.contains('\n') || has_words && found != Some(expected))
            .then(|| format!("{}: {text:?} is read as {found:?}", template.code))
    };
    assert_eq!(all(Lang::En).iter().filter_map(wrong).collect_vec(), Vec::<String>::new());
}

#[test]
fn joined_and_nested_messages_are_translated_and_other_text_stays() {
    let [one, two] = [1, 2].map(|count| text!("cells", count));
    assert_eq!([&one, &two], ["1 cell", "2 cells"]);
    let english = format!("  my-lock: the driver hung; {two}\nERR no such cells\n");
    let chinese = format!("  my-lock：{}；2 个单元\n", text!(Lang::Zh, "driver-hung"));
    assert_eq!(Lang::Zh.show(&english), chinese + "ERR no such cells\n");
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

/// Errors of servers and libraries that contain the wording of a message.
const FOREIGN: [&str; 13] = [
    "Connection refused: connect",
    "user unknown",
    "user 42",
    "timeout or interrupt",
    "3 or more",
    "see your administrator",
    "timed out",
    "Exception: order 7: user 42",
    "java.lang.InterruptedException: interrupted",
    "ERR unknown command; see https://example.com/help",
    "no route on host db-1",
    "ERR job 3, file 4",
    "retry 2: no response (busy)",
];

#[test]
fn foreign_text_after_a_name_or_in_a_log_stays_and_has_no_code() {
    for foreign in FOREIGN {
        let labelled = format!("my-lock: {foreign}");
        assert_eq!(OF_RUNS.message(&labelled), None, "{labelled}");
        let log = format!("{labelled}\n  {foreign}\nwarning: {foreign}");
        assert_eq!(Lang::Zh.show(&log), log);
    }
}

#[test]
fn a_quoted_error_stays_whole() {
    let longer = [
        "java.io.IOException: unexpected end of file",
        "unexpected end of file",
        "ERR the script does not answer",
        "IOError: could not write /tmp/lock",
    ];
    let server = "redis://127.0.0.1:6379";
    for foreign in FOREIGN.into_iter().chain(longer) {
        for (code, name) in [
            ("request-unexpected", "answer"),
            ("request-refused", "reason"),
            ("request-deadlock", "reason"),
            ("request-unreachable", "why"),
            ("request-unanswered", "why"),
        ] {
            let values = [("server", server), (name, foreign)];
            let values = values.map(|it| (it.0.to_owned(), Value::Text(it.1.to_owned())));
            let expected = Coded { code: code.to_owned(), values: values.into() };
            let [english, chinese] = [Lang::En, Lang::Zh].map(|it| expected.text(it).unwrap());
            assert_eq!(OF_RUNS.message(&english), Some(expected));
            let report = text!("request-errors", request = "acquire", count = 3, why = english);
            let shown = Lang::Zh.show(&format!("my-lock: {report}; the driver hung"));
            let hung = text!(Lang::Zh, "driver-hung");
            assert!(shown.ends_with(&format!("{chinese}；{hung}")), "{shown}");
        }
    }
}

#[test]
fn a_fragment_is_translated_where_lockbench_writes_it() {
    for english in [
        "a.b, trial 1: interrupted",
        "mutual-exclusion: no acquisition",
        "the driver exited with code 1; see 1.log",
        "user 7: 3 sold from a stock of 2",
        "could not reach h:1: the server expects TLS",
    ] {
        let shown = Lang::Zh.show(english).replace("mutual-exclusion", "").replace("1.log", "");
        assert!(
            !shown.as_bytes().windows(2).any(|it| it.iter().all(u8::is_ascii_lowercase)),
            "{shown}"
        );
    }
}
