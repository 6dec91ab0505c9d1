//! Scenario files as people save and type them.

use crate::support::lockbench;
use crate::support::single::scenario;

/// The plan of a file on standard input, or the errors.
fn plan(file: impl Into<Vec<u8>>) -> Result<String, String> {
    let output = assert_cmd::Command::from_std(lockbench())
        .args(["plan", "-", "--format", "json"])
        .write_stdin(file)
        .output()
        .unwrap();
    assert!(matches!(output.status.code(), Some(0 | 2)), "{output:?}");
    if output.status.success() {
        Ok(String::from_utf8(output.stdout).unwrap())
    } else {
        Err(String::from_utf8(output.stderr).unwrap())
    }
}

#[test]
fn other_spellings_give_the_same_plan() {
    let cases = [
        ("load: [constant: { rate: 1000/s }]", "Load: { Constant: { RATE: 1000rps } }"),
        (
            "load: [steps: { rates: [10000/s, 1500/s, 60/m, 20000/s], each: 200ms }]",
            "load: [steps: { rates: [10k/s, '1,500 QPS', 60 req per minute, 2万次/秒], each: 200MS }]",
        ),
        (
            "workloads: [seckill: { stock: 1000, work: 500us, pick: zipf }]",
            "workloads: [SecKill: { stock: 1_000, work: 500μs, pick: Zipf }]",
        ),
        ("strategies: [redlock]", "strategies: RedLock"),
        (
            "strategies: [redis-lua: { connections: per-worker, lease: 3s }]",
            "strategies: [REDIS_LUA: { Connections: perWorker, Lease: 3秒 }]",
        ),
        ("controls: true", "controls: True\n---\n# nothing"),
        (
            "lock: { allow-short-lease: true, acquire-timeout: 1s }",
            "x-common: &c { allow_short_lease: TRUE }\nlock: { <<: *c, acquireTimeout: 1s }",
        ),
        ("variants: { a: { guards: [none] } }", "Variants: { a: { Guards: None } }"),
        ("sweep: { workloads.lock-only.keys: [1000] }", "sweep: { Workloads.lock_only.Keys: 1k }"),
        (
            "gates: [throughput > 1000/s where strategy == redis-lua]",
            "gates: Throughput > 1k/s WHERE strategy == Redis_Lua",
        ),
        (
            "backends: { redis: redis://127.0.0.1:7 }",
            "backends:\n  Redis: 127.0.0.1:${LOCKBENCH_UNSET:-7}",
        ),
    ];

    for (clean, typed) in cases {
        assert_eq!(plan(scenario(&[typed])), Ok(plan(scenario(&[clean])).unwrap()), "{typed}");
    }
}

#[test]
fn free_text_is_left_alone() {
    let plan = plan(scenario(&[
        "name: RedLock：1k",
        "prefix: 1_000",
        "strategies: [external: { command: [Redis_Lua, 10k], options: { Start_Timeout: 2K } }]",
    ]))
    .unwrap();
    for text in ["RedLock：1k", "1_000", "Redis_Lua", "10k", "Start_Timeout", "2K"] {
        assert!(plan.contains(&format!("\"{text}\"")), "{text}");
    }
}

#[test]
fn other_encodings_give_the_same_plan() {
    let text = scenario(&["name: 秒杀 sale"]).replace('\n', "\r\n");
    let utf16 = |order: fn(u16) -> [u8; 2]| -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(order).collect()
    };
    let unmarked = plan(utf16(u16::to_le_bytes).split_off(2)).unwrap_err();
    assert!(unmarked.contains("save the file as UTF-8"), "{unmarked}");

    let gbk = encoding_rs::GBK.encode(&text).0.into_owned();
    for file in [gbk, utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
        assert_eq!(plan(file), Ok(plan(&*text).unwrap()));
    }
}

#[test]
fn a_guessed_encoding_is_named() {
    let text = scenario(&["name: vente privée"]);
    let notes = |file: &[u8]| {
        let mut command = assert_cmd::Command::from_std(lockbench());
        let output = command.args(["plan", "-"]).write_stdin(file).output().unwrap();
        String::from_utf8(output.stderr).unwrap()
    };
    let guessed = notes(&encoding_rs::WINDOWS_1252.encode(&text).0);
    assert!(guessed.contains("was read as GBK; if that is wrong, save it as UTF-8"), "{guessed}");
    assert!(!notes(text.as_bytes()).contains("was read as"));
}

#[test]
fn an_ambiguous_line_is_named_with_its_cause() {
    let cases = [
        ("seed：1", 1, "full-width `：`"),
        ("lock:\n\u{3000}lease: 3s", 2, "full-width space"),
        ("guards: [none，cas]", 1, "full-width `，`"),
        ("seed\u{200b}: 1", 1, "U+200B"),
        ("backends: { redis: ${URL} }", 1, "needs quotes"),
        ("seed: {{port}}", 1, "put the whole value in quotes"),
        ("seed: 1\nSeed: 2", 2, "duplicate key"),
        ("seed: 1,5", 1, "not a whole number"),
        ("lock: { lease: 1M }", 1, "not a duration"),
        ("variants: { a: { strategies: ZooKeeper } }", 1, "did you mean `zookeeper-mutex`"),
    ];
    for (typed, line, cause) in cases {
        let errors = plan(format!("{typed}\n{}", scenario(&[]))).unwrap_err();
        assert!(errors.starts_with(&format!("-:{line}:")) && errors.contains(cause), "{errors}");
    }
}
