//! Logs as users save them, and the logs of several nodes.

use std::fs;

use itertools::Itertools as _;
use serde_json::json;

use super::{arrivals, error, reading};
use crate::read;

/// Ten lines in each of ten seconds, which stand for `AT` in `template`.
fn log(template: &str) -> String {
    let line = |n| template.replace("AT", &format!("{:02}.{}00", n / 10, n % 10)) + "\n";
    (0..100).map(line).join("")
}

/// The peak of two files, or their error.
fn peak(first: &str, second: &str) -> Result<u64, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = |name| format!("{}/{name}", folder.path().display());
    fs::write(path("a"), first).unwrap();
    fs::write(path("b"), second).unwrap();
    let query = serde_json::from_value(json!({ "file": path("*"), "key": "sku" })).unwrap();
    read(&query).map(|it| it.recording.summary.peak).map_err(|it| it.problem.replace(&path(""), ""))
}

#[test]
fn colours_prefixes_and_padding_change_nothing() {
    let clean = log("2025-11-25 20:00:AT INFO sku=7");
    let expected = arrivals(&reading(&clean, json!({ "key": "sku" })));
    for text in [
        log("\x1b[2m2025-11-25 20:00:AT\x1b[0;39m \x1b[32m INFO\x1b[0;39m sku=\x1b[1m7\x1b[m"),
        log("I, [2025-11-25T20:00:AT000 #12]  INFO -- : sku=7"),
        clean.replacen(' ', "\u{a0}", 3),
        log("[2025-11-25 20:00:AT][INFO][main] sku=7"),
        log("Nov 25 20:00:00 web shop[1]: 2025-11-25 20:00:AT: sku=7"),
        format!("{0}{clean}{0}", "\0".repeat(2 << 20)),
        clean.replacen("INFO", "WARN", 9).replacen("INFO", "POST", 9).replacen("INFO", "I/Shop", 9),
    ] {
        let reading = reading(text, json!({ "key": "sku" }));
        assert_eq!((arrivals(&reading), reading.recording.notes), (expected.clone(), Vec::new()));
    }
}

#[test]
fn a_w3c_log_may_have_a_title_blank_lines_and_padding() {
    let rows = log("2025-11-25 20:00:AT POST /o/7 5");
    let clean =
        format!("#Version: 1.0\n#Fields: date time cs-method cs-uri-stem time-taken\n{rows}");
    let result = |text: &str| {
        let reading = reading(text, json!({ "key": "POST /o/{sku}" }));
        (arrivals(&reading), reading.recording.notes)
    };
    let padded = clean.clone() + &"\0".repeat(100);
    for text in [format!("Export of web-1\n{clean}"), clean.replace('\n', "\n\n"), padded] {
        assert_eq!(result(&text), result(&clean));
    }
}

#[test]
fn appended_utf16_is_named() {
    let clean = log("2025-11-25 20:00:AT INFO sku=7");
    let appended = clean.bytes().chain(clean.encode_utf16().flat_map(u16::to_le_bytes));
    let error = error(appended.collect_vec(), json!({ "key": "sku" }));
    assert!(error.starts_with("file: line 101 of log is in UTF-16"), "{error}");
}

#[test]
fn a_time_without_a_year_is_named() {
    for template in ["Nov 25 20:00:AT web shop[1]: sku=7", "20:00:AT [main] INFO sku=7"] {
        let error = error(log(template), json!({ "key": "sku" }));
        let expected = "time: the time `20:00:00.000` in line 1 of log has no date with a year";
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn zones_must_be_comparable() {
    let csv = |time: &str| format!("time,sku\n{}", log(&format!("2025-11-25 {time},7")));
    assert_eq!(peak(&csv("20:00:AT +08:00"), &csv("12:00:AT UTC")), Ok(20));
    assert_eq!(peak(&csv("20:00:AT CST"), &csv("20:00:AT CST")), Ok(20));
    assert_eq!(
        peak(&csv("20:00:AT CST"), &csv("12:00:AT UTC")).unwrap_err(),
        "the zones of `2025-11-25 20:00:00.000 CST` in line 2 of a and of \
         `2025-11-25 12:00:00.000 UTC` in line 2 of b cannot be compared"
    );

    let text = |zone| log(&format!("2025-11-25 20:00:AT{zone} INFO sku=7"));
    for (first, second) in [("", "+08:00"), ("Z", ""), (" CEST", " CET"), ("", " Asia/Tokyo")] {
        assert!(peak(&text(first), &text(second)).unwrap_err().starts_with("the zones of"));
        let error = error(text(first) + &text(second), json!({}));
        assert!(error.contains("in line 101 of log cannot be compared"), "{error}");
    }
}

#[test]
fn files_with_different_layouts_are_both_named() {
    let text = log("2025-11-25 20:00:AT INFO sku=7");
    let json = log(r#"{"at":"2025-11-25 20:00:AT","sku":7}"#);
    let rows = log("2025-11-25 20:00:AT,7,8");
    let csv = format!("at,sku,user\n{rows}");
    for (first, second) in [
        (&text, log("INFO 2025-11-25 20:00:AT sku=7")),
        (&json, text.clone()),
        (&csv, format!("at,user,sku\n{rows}")),
        (&json, r#"{"at":"soon","sku":7}"#.to_owned()),
    ] {
        assert_eq!(
            peak(first, &second).unwrap_err(),
            "b has other columns than a, or its times elsewhere"
        );
    }
    assert_eq!(peak(&text, ""), Ok(10));
}
