//! The choice of the language, and what a run and `doctor` print in Chinese.

use regex::Regex;

use crate::support::{Bench, Ended, files, lockbench};

const CHINESE: (&str, &str) = ("LANG", "zh_CN.UTF-8");

const SCENARIO: &str = "name: language
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 1, pick: uniform, hold: 1ms }
clients: { agents: 1, instances: 2, workers: 2 }
lock: { lease: 2s, patience: 3s }
warmup: 0ms
measure: 500ms
trials: 1
controls: false
gates: [violations == 0]
";

/// Runs `command` with only the locale `variables`.
fn in_locale(bench: &Bench, variables: &[(&str, &str)], command: &str) -> Ended {
    let mut program = lockbench();
    program.env_remove("LC_ALL").env_remove("LC_MESSAGES").env_remove("LANG");
    bench.spawn(program.envs(variables.iter().copied()).args(command.split(' '))).ends()
}

fn has_chinese(text: &str) -> bool {
    text.contains(|it| ('\u{4e00}'..='\u{9fff}').contains(&it))
}

#[track_caller]
fn assert_chinese(text: &str) {
    let prose =
        Regex::new(r"(?i)\b(the|is|are|of|not|no|and|or|to|at|left|warning)\b[ :]").unwrap();
    assert!(has_chinese(text) && !prose.is_match(text), "{:?} in {text}", prose.find(text));
}

#[test]
fn a_run_follows_the_locale_and_saves_english() {
    let bench = Bench::new(SCENARIO);
    let ended = in_locale(&bench, &[CHINESE], "run scenario.yaml");
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert!(ended.stderr.contains("第 1/1 轮 | 剩余 "), "{ended:?}");
    assert!(ended.stdout.contains("对照已关闭"), "{ended:?}");
    assert_chinese(&ended.stderr);
    assert_chinese(&ended.stdout);

    let saved = files(&bench.latest());
    let saved = saved.iter().filter(|it| it.extension().is_some_and(|it| it == "json"));
    let saved: String = saved.map(|it| std::fs::read_to_string(it).unwrap()).collect();
    assert!(saved.contains("controls are off") && !has_chinese(&saved), "{saved}");

    for (variables, command, chinese) in [
        (&[CHINESE, ("LC_ALL", "C")][..], "report runs/latest", false),
        (&[("LANG", "C"), ("LC_ALL", CHINESE.1)], "report runs/latest", true),
        (&[CHINESE, ("LC_ALL", CHINESE.1)], "--lang en-US report runs/latest", false),
        (&[("LANG", "C"), ("LC_ALL", "C")], "report runs/latest --lang zh-CN", true),
        (&[CHINESE], "report runs/latest --format json", false),
    ] {
        let ended = in_locale(&bench, variables, command);
        let seen = (ended.code, has_chinese(&ended.stdout));
        assert_eq!(seen, (Some(0), chinese), "{variables:?} {command}: {ended:?}");
    }
}

#[test]
fn an_unknown_language_is_a_usage_error() {
    let ended = in_locale(&Bench::new(""), &[], "doctor --lang fr");
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("expected `en` or `zh`"), "{ended:?}");
}

#[test]
fn doctor_gives_its_findings_and_remedies_in_chinese() {
    let bench = Bench::new("");
    let folder = bench.folder.path();
    let absent = format!("backends: {{ redis: 'unix://{}/absent.sock' }}", folder.display());
    std::fs::write(folder.join("scenario.yaml"), format!("{SCENARIO}{absent}")).unwrap();
    let bare = [CHINESE, ("PATH", "/nowhere"), ("ZOOKEEPER_HOME", "/nowhere")];
    let machine = in_locale(&bench, &bare, "doctor").stdout;
    assert!(machine.starts_with("缺少  PATH 中既没有 redis-server"), "{machine}");
    assert_chinese(&machine);
    let servers = in_locale(&bench, &[CHINESE], "doctor scenario.yaml");
    assert!(servers.stdout.contains("连接被拒绝；请启动服务器"), "{servers:?}");
    assert_chinese(&servers.stdout);
}
