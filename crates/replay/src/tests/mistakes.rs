use serde_json::{Value, json};

use super::{error, reading};

const TWO_DAYS: &str = "at,sku,took\n2024-01-05 09:03:07,a,12\n2024-01-07 09:03:07,b,30\n";

/// Asserts that the error starts with `expected`.
#[track_caller]
fn fails(content: impl AsRef<[u8]>, block: Value, expected: &str) {
    let error = error(content, block);
    assert!(error.starts_with(expected), "{error}");
}

#[test]
fn a_file_of_another_kind_is_named() {
    fails(b"PK\x03\x04\x14\0", json!({}), "file: log is an Excel workbook");
    fails(b"\x7fELF\x02\x01\x01\0\0\0", json!({}), "file: log is not a text file");
    fails(b"\x1f\x8b\x08\0", json!({}), "file: could not read the log log to its end");
    fails("[\n  {\n    \"at\": 1\n  }\n]", json!({}), "file: log is JSON, but");
    fails("", json!({}), "file: the log log has no rows");
    fails("at,sku\n", json!({}), "file: the log log has no rows");
    fails("a".repeat(2 << 20), json!({}), "file: line 1 of log is longer than 1 MiB");
}

#[test]
fn an_open_quote_does_not_swallow_rows() {
    let log = TWO_DAYS.replace(",a,", ",\"a,").replace(",b,", ",\"b\",");
    fails(log, json!({}), "file: the quote that opens in line 2 of log is not closed");
}

#[test]
fn a_missing_column_lists_the_others() {
    fails(
        format!("Orders\n{TWO_DAYS}"),
        json!({ "key": "skus" }),
        "key: log has no column `skus` in line 2 = write `sku`, or another of its columns: `at`, \
         `sku`, `took`",
    );
    fails(
        "made,paid,order_id\n1704445387,1704445390,1704445391\n",
        json!({}),
        "time: several columns of log can be the time: `made`, `paid` =",
    );
    fails("at,at\n1704445387,1704445390\n", json!({ "time": "at" }), "time: log has several");
}

#[test]
fn a_row_is_not_listed_as_a_header() {
    for log in ["alice@example.com,7\nbob@example.com,8\n", "alice paid 7\nbob paid 8\n"] {
        let error = error(log, json!({}));
        assert!(error.starts_with("time: no column") && !error.contains("alice"), "{error}");
    }
}

#[test]
fn a_doubtful_value_is_an_error_with_its_line() {
    fails(
        "at\n1/1/2024 9:03\n1/5/2024 9:03\n",
        json!({}),
        "time: the date `1/5/2024 9:03` in line 3 of log is ambiguous = add `dates: day-first`",
    );
    fails("at\n13/1/2024 9:03\n1/13/2024 9:03\n", json!({}), "dates: the date `1/13/2024 9:03`");
    fails("at\n1.7E+12\n", json!({}), "time: the time `1.7E+12` in line 2 of log has lost");
    fails("at\n1704440000000\n1704450000000\n", json!({}), "time: the times in `at` of log were");
    fails("at\n2024-01-05\n", json!({}), "time: the dates in `at` of log have no time of day");
    fails(TWO_DAYS, json!({ "work": "took" }), "work: the `work` in line 2 of log has no unit");
    fails(
        TWO_DAYS.replace(",b,", ",1.23457E+17,"),
        json!({ "key": "sku" }),
        "key: the key in line 3",
    );
    fails(TWO_DAYS, json!({ "work-unit": "ms" }), "work-unit: `work-unit` describes the column");
}

#[test]
fn a_tenth_of_the_rows_may_be_unreadable_and_any_number_empty() {
    let log = |value: &str, rows| {
        format!("at,id\n{}{}", "1704445387.5,1\n".repeat(90), format!("{value},1\n").repeat(rows))
    };
    let notes = |log| reading(log, json!({})).recording.notes;

    assert_eq!(
        notes(log("soon", 10)),
        ["skipped 10 of the rows of log, in which the time is unreadable; the first is in line 92"]
    );
    assert!(notes(log("NULL", 500))[0].starts_with("skipped 500 of the rows"));
    fails(
        log("soon", 11),
        json!({}),
        "time: in 11 of the 101 rows of log, the time is unreadable; line 92 has `soon` =",
    );
}

#[test]
fn a_pattern_without_a_match_shows_the_routes() {
    let log = r#"::1 - - [05/Jan/2024:09:03:07 +0000] "GET /v1/items/17?user=al HTTP/1.1" 200 5"#;
    let expected = "key: the key matches no request of log, which begins with `GET /v1/items/*` =";
    fails(log, json!({ "key": "/items/{id}" }), expected);
}

#[test]
fn a_bad_window_says_what_the_log_covers() {
    let covers = "the log covers 2024-01-05 09:03:07 to 2024-01-07 09:03:07";
    for (block, start) in [
        (json!({}), "file: the window lasts 49 hours"),
        (json!({ "from": "2024-01-06", "to": "2024-01-07" }), "from: the window of log has no"),
        (json!({ "from": "2025-01-01", "busiest": 60 }), "from: the window of log has no"),
        (json!({ "to": "10:00" }), "to: `to` has no date"),
    ] {
        let error = error(TWO_DAYS, block);
        assert!(error.starts_with(start) && error.ends_with(covers), "{error}");
    }

    fails(TWO_DAYS, json!({ "from": "noon" }), "from: `noon` is not a valid time");
    fails(TWO_DAYS, json!({ "from": "2024-01-05T09:00Z" }), "from: `2024-01-05T09:00Z` has a time");
    fails(TWO_DAYS, json!({ "from": "10:00", "to": "9:00" }), "to: `to` is not later");
}

#[test]
fn rows_outside_the_bounds_do_not_count_against_the_limit() {
    let log = format!("at\n{}1704445390.5\n", "1704445387.5\n".repeat(20_000));
    fails(&log, json!({ "busiest": 1 }), "file: log has more than 20000 rows");
    assert_eq!(reading(&log, json!({ "from": "1704445390" })).recording.summary.rows, 1);
}
