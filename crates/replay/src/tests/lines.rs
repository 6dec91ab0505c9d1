//! Logs that are lines of text, and the durations in them.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::{arrivals, error, reading, try_read};

/// The second and the millisecond of each order, its key and its work in milliseconds.
const ORDERS: [(&str, &str, u32); 3] =
    [("07.250", "9", 12), ("08.500", "4", 30), ("09.125", "4", 7)];
const EXPECTED: [&str; 3] = ["250:1:12000", "1500:0:30000", "2125:0:7000"];

/// A log with a line like `template` for each order.
fn log(template: &str) -> String {
    let line = |(at, sku, ms): (&str, &str, u32)| {
        let line = template.replace("A,T", &at.replace('.', ",")).replace("@AT", at);
        line.replace("SKU", sku)
            .replace("SEC", &format!("0.{ms:03}"))
            .replace("MS", &ms.to_string())
    };
    ORDERS.map(line).join("\n")
}

/// An access log whose lines end in `tail`.
fn access(tail: &str) -> String {
    log(&format!(r#"::1 - - [05/Jan/2024:09:03:@AT +0000] "POST /orders/SKU HTTP/1.1" {tail}"#))
}

fn timed(work: &str, unit: &str) -> Value {
    json!({ "key": "POST /orders/{sku}", "work": work, "work-unit": unit, "time-at": "start" })
}

#[test]
fn a_line_of_text_has_its_time_its_labels_and_its_positions() {
    for (template, block) in [
        (
            "2024-01-05T09:03:@ATZ  INFO 7 --- [exec 1] c.e.Orders : order sku=SKU, took=MSms",
            json!({ "key": "sku", "work": "took" }),
        ),
        (
            "2024-01-05 09:03:A,T INFO [exec-1] acquired lock:SKU, held for MSms",
            json!({ "key": r"lock:(\d+)", "work": "9" }),
        ),
        (
            "[INFO] [2024-01-05 09:03:@AT] item 1704445300 SKU MSms",
            json!({ "key": "5", "work": "6" }),
        ),
        (
            r#"level=info ts=2024-01-05T09:03:@ATZ msg="an order" method=POST path=/o/SKU took_ms=MS"#,
            json!({ "time": "ts", "key": "POST /o/{sku}", "work": "took_ms" }),
        ),
        (
            r#"https 2024-01-05T09:03:@ATZ lb SEC 200 "POST https://shop.example:443/orders/SKU HTTP/1.1""#,
            timed("4", "s"),
        ),
        (
            r#"::1 - - [05/Jan/2024:09:03:@AT] "shop.example" "POST /orders/SKU HTTP/1.1" 200 5 SEC"#,
            timed("9", "s"),
        ),
    ] {
        assert_eq!(arrivals(&reading(log(template), block)), EXPECTED, "{template}");
    }
}

#[test]
fn a_stack_trace_is_no_arrival() {
    let text =
        log("2024-01-05 09:03:@AT WARN sku=SKU, failed\nBusy: 7, 8\n\tat c.e.Shop(Shop.java:7)");
    let selected = reading(&text, json!({ "key": r"sku=(\d+)" })).recording;
    assert_eq!((selected.summary.rows, selected.notes.len()), (3, 0));

    let all = reading(&text, json!({})).recording;
    assert!(all.summary.rows == 3 && all.notes[0].starts_with("skipped 6 of"), "{all:?}");
}

#[test]
fn a_duration_has_a_name_or_a_unit() {
    for tail in [r#"200 57 "-" "curl" 401 "shop@docker" MSms"#, "200 57 0.999 1s request_time=SEC"]
    {
        assert_eq!(
            arrivals(&reading(access(tail), timed("request_time", "s"))),
            EXPECTED,
            "{tail}"
        );
    }
    for tail in ["200 57 SEC", "200 57 MS", "200 57 1ms MSms", r#"200 57 "-" "5s""#] {
        let error = error(access(tail), timed("request_time", "s"));
        assert!(error.starts_with("work: log has no column `request_time`"), "{error}");
    }
}

#[test]
fn one_of_several_bare_numbers_is_a_duration_only_by_its_position() {
    let log = access("200 57 MS 412 3100");
    let error = error(&log, timed("request_time", "ms"));
    assert!(error.contains("into `log-format`"), "{error}");
    assert!(error.ends_with("`8` (12), `9` (412), `10` (3100)"), "{error}");
    assert_eq!(arrivals(&reading(&log, timed("8", "ms"))), EXPECTED);
}

#[test]
fn the_path_can_be_the_key() {
    let reading = reading(access("200 57").replace(" HTTP", "?u=1 HTTP"), json!({ "key": "path" }));
    assert_eq!(reading.description[4], "  keys: 2, of which the hottest are `/orders/4` 66.7%");
}

#[test]
fn a_request_arrived_its_duration_before_its_end() {
    let began = ["238", "1470", "2118"];
    let nginx = reading(access("200 57 request_time=SEC"), json!({}));
    assert_eq!(arrivals(&nginx), began);
    assert!(nginx.description[4].ends_with("so `request_time` was subtracted"));

    let json = log(r#"{"time_iso8601":"2024-01-05T09:03:@ATZ","request_time":"SEC"}"#);
    assert_eq!(arrivals(&reading(&json, json!({}))), began);
    let stated = json!({ "time-at": "end", "duration-unit": "ms" });
    assert_eq!(arrivals(&reading(access("200 57 request_time=MS"), stated)), began);
    let text = log("2024-01-05 09:03:@AT INFO took=MSms");
    assert_eq!(arrivals(&reading(&text, json!({ "duration": "took" }))), began);

    for (log, block) in [
        (access("200 57 SEC"), json!({ "time-at": "start" })),
        (json.replace("time_iso8601", "started_at"), json!({})),
    ] {
        let reading = reading(log, block);
        assert_eq!(arrivals(&reading), ["250", "1500", "2125"]);
        assert_eq!(reading.recording.notes, [""; 0]);
    }
}

#[test]
fn a_queue_in_whole_seconds_is_replayed_as_the_rush_that_made_it() {
    // 200 requests arrived at once, and 20 were answered in each second.
    let line = |number: u32| {
        let second = number / 20;
        let ms = number % 20 * 50;
        format!(
            "::1 [05/Jan/2024:09:03:{second:02}] \"GET / HTTP/1.1\" 200 5 rt={second}.{ms:03}\n"
        )
    };
    let summary = reading((0..200).map(line).collect::<String>(), json!({})).recording.summary;
    assert_eq!((summary.rows, summary.window_ms), (200, 2_000));
}

#[test]
fn what_is_unknown_about_the_arrivals_is_said() {
    let note = |log, block| reading(log, block).recording.notes.concat();
    assert!(note(access("200 57 MS"), json!({})).contains("are taken as arrivals"));
    let missing = access("200 57 rt=SEC").replace("0.030", "-");
    assert!(note(missing, json!({})).starts_with("the duration is missing in 1 of"));

    for (block, start) in [
        (json!({ "time-at": "end" }), "time-at: the arrivals of log are unknown"),
        (json!({ "duration": "7" }), "duration: the `duration` in line 1 of log has no unit"),
        (json!({ "duration": "7", "time-at": "start" }), "duration: `duration` has no meaning"),
    ] {
        let error = error(access("200 57"), block);
        assert!(error.starts_with(start), "{error}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_damaged_line_gives_an_error_or_at_most_one_arrival(
        is_access: bool,
        damage in prop::collection::vec((any::<prop::sample::Index>(), r#"[ "\[\]=\\/,.:9é]"#), 0..8),
    ) {
        let text = log(r#"2024-01-05 09:03:A,T [a b] n="c" "POST /orders/SKU HTTP/1.1" request_time=SEC"#);
        let mut bytes = if is_access { access("200 57 request_time=SEC") } else { text }.into_bytes();
        for (index, sign) in damage {
            let at = index.index(bytes.len());
            bytes.splice(at..=at, sign.bytes());
        }

        match try_read(bytes, json!({ "key": "/orders/{sku}", "work": "request_time" })) {
            Ok(reading) => prop_assert!(reading.recording.summary.rows <= 3),
            Err(error) => prop_assert!(!error.remedy.is_empty()),
        }
    }
}
