//! Reports, gates, comparisons and trends of saved runs in Chinese.

use regex::Regex;
use results::comparison::APART;
use serde_json::json;
use strategies::catalog::STRATEGIES;
use text::lang::Lang;

use crate::runs::lifecycle::saved_runs::{edit, output, unpacked};
use crate::support::Bench;

const RELEASE: &str = "run-format-1-97fe437";

fn chinese(bench: &Bench, command: &str, code: i32) -> String {
    let arguments: Vec<&str> = command.split(' ').chain(["--lang", "zh"]).collect();
    output(bench, &arguments, code)
}

/// The lines with three English words in a row, other than commands and gate rules.
fn english_lines(text: &str) -> Vec<&str> {
    let prose = Regex::new("(^|[^-.a-z])[a-z]+ [a-z]+ [a-z]+").unwrap();
    let is_code = |line: &str| ["lockbench ", " versus "].iter().any(|it| line.contains(it));
    text.lines().filter(|line| prose.is_match(line) && !is_code(line)).collect()
}

#[test]
fn released_runs_show_no_english_prose() {
    let bench = unpacked(RELEASE);
    for (command, code) in [
        ("report finished --details", 0),
        ("report interrupted --details", 0),
        ("report interrupted --format markdown", 0),
        ("report capacity --details", 0),
        ("gate interrupted", 4),
        ("gate interrupted --baseline finished", 4),
        ("compare finished interrupted", 1),
        ("trend throughput finished interrupted capacity", 0),
    ] {
        assert_eq!(english_lines(&chinese(&bench, command, code)), [""; 0], "{command}");
    }
}

#[test]
fn gate_gives_its_reasons_in_chinese() {
    let bench = unpacked(RELEASE);
    let shown = chinese(&bench, "gate interrupted", 4);
    let line = "  无数据   redis-lua.seckill.closed.naive.none.none：未测量\n";
    assert!(shown.contains(line), "{shown}");
    edit(&bench, "finished/run.json", |run| run["trusted"] = json!(false));
    assert!(chinese(&bench, "gate finished", 3).starts_with("不可信：历史记录"));
}

#[test]
fn reasons_made_of_several_messages_are_translated() {
    for (english, chinese) in [
        (
            "leak 1 in 1 trial -> 9 in 2 trials, oversell 0 in 1 trial -> 3 in 2 trials",
            "leak 1 轮 1 次 -> 2 轮 9 次，oversell 1 轮 0 次 -> 2 轮 3 次",
        ),
        ("at least 1.000s; keys that never recovered: 2", "至少 1.000s；始终未恢复的键：2 个"),
        (
            "it is not a count, and the baseline is not comparable: a: 1 in the base, 2 in the candidate",
            "该指标不是计数，且基线不可比：a：基线为 1，候选为 2",
        ),
        (
            "served 9/s -> 5/s; measured again: base: the load generator was saturated",
            "served 9/s -> 5/s；复测：基线：施压端已饱和",
        ),
    ] {
        assert_eq!(Lang::Zh.show(english), chinese);
    }
    assert!(Lang::Zh.show(APART).starts_with("两次运行"));
}

#[test]
fn formats_for_programs_are_the_same_in_every_language() {
    let bench = unpacked(RELEASE);
    let reports = ["json", "csv", "junit", "openmetrics", "prometheus"]
        .map(|format| (format!("report interrupted --format {format}"), 0));
    let others = [
        ("compare finished interrupted --format json".to_owned(), 1),
        ("trend throughput finished capacity --format json".to_owned(), 0),
    ];
    for (command, code) in reports.into_iter().chain(others) {
        let english = output(&bench, &command.split(' ').collect::<Vec<_>>(), code);
        assert_eq!(chinese(&bench, &command, code), english, "{command}");
    }
    let judged = |lang| {
        output(&bench, &["judge", "finished", "--lang", lang], 0);
        std::fs::read_to_string(bench.folder.path().join("finished/run.json")).unwrap()
    };
    assert_eq!(judged("zh"), judged("en"));
}

#[test]
fn every_calibration_is_translated() {
    let all = STRATEGIES.iter().filter_map(|entry| entry.calibration);
    let shown: Vec<String> = all.map(|it| Lang::Zh.show(&it.to_string())).collect();
    assert_ne!(shown, [] as [String; 0]);
    assert!(shown.iter().all(|it| it.contains("的吞吐") && it.ends_with("核）")), "{shown:?}");
}
