//! The findings and traces of the golden histories contain no English prose in Chinese.

use history::verdict::ViolationKind;
use results::check::advice::remedies;
use text::lang::Lang;

use super::*;

/// Terms and units that Chinese text writes in Latin letters.
const TERMS: [&str; 6] = ["worker", "agent", "fencing", "token", "ms", "jsonl"];

/// The words of `text` that are neither terms nor code, nor among the names in `data`.
fn english<'a>(text: &'a str, data: &str) -> Vec<&'a str> {
    let separates = |it: char| !(it.is_ascii_alphabetic() || it == '-' || it == '_');
    let prose = text.split('`').step_by(2).flat_map(|it| it.split(separates));
    let known = |word: &str| {
        TERMS.contains(&word)
            || ViolationKind::ALL.iter().any(|kind| kind.name() == word)
            || data.split(separates).any(|name| name == word)
    };
    prose.map(|word| word.trim_matches('-')).filter(|word| word.len() > 1 && !known(word)).collect()
}

/// The name of the history `name`, and the names in its protected resource.
fn data(name: &str) -> String {
    format!("{name} {}", serde_json::to_string(&golden(name).aftermath).unwrap())
}

#[test]
fn every_violation_and_reason_is_translated() {
    let mut untranslated = Vec::new();
    for name in names() {
        let golden = golden(&name);
        let data = data(&name);
        let facts = facts::of(&[&name], golden.workers);
        let history = assemble(&directory(), &facts, golden.aftermath, &mut |_| {}).unwrap();
        for finding in all_findings(&golden.checks, &history) {
            let texts = finding.violations.into_iter().map(|it| it.what).chain(finding.reason);
            let texts = texts.map(|it| Lang::Zh.show(&it));
            untranslated.extend(texts.filter(|it| !english(it, &data).is_empty()));
        }
    }
    assert_eq!(untranslated, Vec::<String>::new());
}

#[test]
fn every_trace_is_translated_as_text_and_as_a_diagram() {
    for name in names() {
        let mut facts = facts::of(&[&name], 2);
        facts.checks = golden(&name).checks;
        for violation in &checked(&name).1 {
            let subject = Subject {
                run: "r",
                cell: "c",
                trial: 1,
                window_start: 0,
                number: 1,
                counted: false,
                violation,
                replay: None,
            };
            let trace =
                Trace::read(subject, &directory(), &facts, LeaseTerm::Endless, Lang::Zh).unwrap();
            let svg = swim_lanes::svg(&trace).replace(&trace.command(), "");
            let (_, drawn) = svg.split_once("</style>").unwrap();
            let labels = drawn.split(['<', '>']).step_by(2).collect::<Vec<_>>().join(" ");
            let text = trace_text::text(&trace) + &labels;
            assert_eq!(english(&text, &data(&name)), Vec::<&str>::new(), "{text}");
        }
    }
}

#[test]
fn every_requirement_and_remedy_is_translated() {
    let faults = ["partition", "kill-client", "slow-client", "delay", "failover"];
    let requirements = ViolationKind::ALL.map(ViolationKind::requirement);
    for text in faults.into_iter().flat_map(remedies).chain(requirements) {
        assert_eq!(english(&Lang::Zh.show(text), ""), Vec::<&str>::new());
    }
}

#[test]
fn a_proof_follows_the_whole_description() {
    let english = "key 1 was granted to operation 2 of worker 3 while operation 4 of worker 5 still owned it on another server; proved by clock offset bounds";
    assert_eq!(
        Lang::Zh.show(english),
        "键 1 被授予 worker 3 的操作 2，而 worker 5 的操作 4 仍在另一台服务器上持有它；依据：时钟偏移区间"
    );
}

#[test]
fn the_name_of_a_resource_is_translated() {
    let shown = Lang::Zh.show("item 0, round 1: 12 sold from a stock of 10");
    assert_eq!(shown, "商品 0，批次 1：库存为 10，却售出 12");
}
