//! The choice of the language, and what the commands print in Chinese.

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
operations: 50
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

/// The lines of `text` that have two English words in a row, outside code.
fn english_lines(text: &str) -> Vec<&str> {
    let code = Regex::new(
        r"`[^`]*`|'[^']*'|(?:cd|lockbench|timeout \d+) [ -~]*|^ *\d* \|.*|\b(?:docs|runs)/\S*",
    )
    .unwrap();
    let prose = Regex::new(r"\b[A-Za-z]+ [a-z]{2,}\b").unwrap();
    text.lines().filter(|line| prose.is_match(&code.replace_all(line, ""))).collect()
}

#[test]
fn the_help_of_every_command_is_in_chinese() {
    let bench = Bench::new("");
    let mut pending = vec![String::new()];
    let name = Regex::new(r"(?m)^  ([a-z]+)  ").unwrap();
    let mut seen = 0;
    while let Some(command) = pending.pop() {
        let short = in_locale(&bench, &[], &format!("{command}-h --lang=zh"));
        let long = in_locale(&bench, &[CHINESE], &format!("{command}--help"));
        for help in [&short, &long] {
            assert!(help.code == Some(0) && help.stdout.contains("\n用法："), "{help:?}");
            assert_eq!(english_lines(&help.stdout), [""; 0], "{command}");
        }
        let inner = name.captures_iter(&short.stdout).filter(|found| &found[1] != "help");
        pending.extend(inner.map(|found| format!("{command}{} ", &found[1])));
        seen += 1;
    }
    assert!(seen > 20, "{seen} commands");
}

#[test]
fn usage_errors_plans_and_drivers_are_in_chinese() {
    let bench = Bench::new(SCENARIO);
    let invalid =
        "name: x\nstrategies: [redis-lau, redlock: { node-timeout: 0s }]\nworkloads：[seckill]\n";
    let mistaken =
        SCENARIO.replace("2s", "2").replace("trials", "trails").replace("keys: 1", "keys: x");
    std::fs::write(bench.folder.path().join("invalid.yaml"), invalid).unwrap();
    std::fs::write(bench.folder.path().join("mistaken.yaml"), mistaken).unwrap();

    for (command, code, expected) in [
        ("run", 2, "错误：缺少以下必需的参数"),
        ("run scenario.yaml --trial 0", 2, "的值 '0' 无效"),
        ("run absent.yaml", 2, "无法打开场景 absent.yaml"),
        ("audit redis-lau", 2, "是否想写 `redis-lua`？"),
        ("plan invalid.yaml", 2, "这里有全角的 `：`"),
        ("plan mistaken.yaml", 2, "`2` 没有单位"),
        ("plan scenario.yaml", 0, "适用的单元：1 个中的 1 个"),
        ("init --from app app.yaml", 0, "app.yaml"),
        ("driver new python", 0, "请把加锁和释放锁的代码写入"),
        ("driver new python", 2, "已存在"),
        ("driver check -- false", 1, "失败  能启动并应答 hello"),
    ] {
        let ended = in_locale(&bench, &[CHINESE], command);
        let text = format!("{}{}", ended.stdout, ended.stderr);
        assert!(ended.code == Some(code) && text.contains(expected), "{command}: {ended:?}");
        assert_eq!(english_lines(&text), [""; 0], "{command}");
    }

    let application = in_locale(&bench, &[CHINESE], "plan app.yaml").stdout;
    assert!(application.contains("执行 reset：DELETE FROM orders\n"), "{application}");
    let json = in_locale(&bench, &[CHINESE], "plan scenario.yaml --format json");
    assert!(json.stdout.contains("controls are off") && !has_chinese(&json.stdout), "{json:?}");
}
