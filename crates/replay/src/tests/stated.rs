//! What a log, its format or `log-format` says about its fields.

use itertools::Itertools as _;
use serde_json::json;

use super::{arrivals, error, reading};

const ROUTE: &str = "POST /orders/{sku}";
const COMBINED: &str = r#"10.0.0.1 - - [02/Mar/2026:10:00:01 +0000] "POST /orders/7 HTTP/1.1" 200 120 "-" "a \"b\" c""#;

#[test]
fn an_unnamed_duration_needs_the_format() {
    let log = format!("{COMBINED} \"3.41\" 0.212\n");
    for block in [json!({ "key": ROUTE, "work": "request_time" }), json!({ "key": ROUTE })] {
        let error = error(&log, block);
        assert!(error.contains("into `log-format`") && error.contains("`11` (0.212)"), "{error}");
    }

    let pieces = r#"'$remote_addr - $remote_user [$time_local] "$request" '
        '$status $body_bytes_sent "$http_referer" "$http_user_agent" "$gzip_ratio" $request_time'"#;
    let string = pieces.split('\'').skip(1).step_by(2).join("");
    for format in [
        format!("log_format  main  {pieces};\n"),
        format!("log_format main escape=default\n  {pieces} ; # with times"),
        pieces.to_owned(),
        string.replace("$status", "${status}"),
    ] {
        let block = json!({ "log-format": format, "key": ROUTE, "work": "request_time" });
        let description = reading(&log, block).description.join("\n");
        assert!(description.contains("so `request_time` was subtracted"), "{description}");
        assert!(description.ends_with("its key is `7`; its work is 212ms"), "{description}");
    }
}

#[test]
fn each_variable_of_nginx_is_a_column() {
    for (format, line) in [
        ("$msec|$request|$request_time", "1704445387.500|POST /orders/7 HTTP/1.1|0.212"),
        (r"$msec\t$request\t$request_time", "1704445387.500\tPOST /orders/7 HTTP/1.1\t0.212"),
        (
            "$time_local $msec $request $upstream_response_time $request_time $http_user_agent",
            "05/Jan/2024:09:03:07 +0000 1704445387.500 POST /orders/7 HTTP/1.1 0.1, 0.05 : 0.01 0.212 a b",
        ),
        (
            "$msec $request_method $scheme://$host$uri$is_args$args rt=$request_time",
            "1704445387.500 POST https://shop.example/orders/7?u=1 rt=0.212",
        ),
        (
            r#"log_format j escape=json '{"t":$msec,"r":"$request",' '"took":$request_time}';"#,
            r#"{"t":1704445387.500,"r":"POST /orders/7 HTTP/1.1","took":0.212}"#,
        ),
    ] {
        let block = json!({ "log-format": format, "key": ROUTE, "work": "request_time" });
        assert_eq!(arrivals(&reading(line, block)), ["288:0:212000"], "{format}");
    }
}

#[test]
fn apache_logs_arrivals_unless_its_format_says_otherwise() {
    let string = r#""%h %l %u %t \"%r\" %>s %b \"%{Referer}i\" \"%{User-Agent}i\" %T/%D""#;
    for format in [&format!("LogFormat {string} timed"), string, &string[1..string.len() - 1]] {
        let block = json!({
            "log-format": format, "key": ROUTE, "work": "request_time", "where": { "status": "200" }
        });
        let reading = reading(format!("{COMBINED} 0/212000"), block);
        let description = reading.description.concat();
        assert!(description.ends_with("212ms") && !description.contains("subtracted"));
        assert!(!reading.recording.notes.concat().contains("taken as arrivals"));
    }

    let format = "[%{end:%d/%b/%Y %T}t.%{end:msec_frac}t %{end:%z}t] %m %U%q %{ms}T";
    let block = json!({ "log-format": format, "key": ROUTE, "work": "request_time" });
    let line = "[05/Jan/2024 09:03:07.500 +0800] POST /orders/7?u=1 212";
    assert_eq!(arrivals(&reading(line, block)), ["288:0:212000"]);
}

#[test]
fn a_wrong_format_is_an_error() {
    for (format, start) in [
        ("combined", "log-format: `log-format` has no time"),
        ("log_format main '$msec", "log-format: `log-format` has no time"),
        ("$msec $request_time", "log-format: `log-format` does not fit line 1 of log"),
        ("$msec $a $b $request_time", "log-format: `log-format` does not fit line 1 of log"),
    ] {
        let error = error("1704445387.500 3.41 0.212", json!({ "log-format": format }));
        assert!(error.starts_with(start), "{error}");
    }
}

#[test]
fn the_times_of_a_w3c_log_are_ends() {
    // 200 buyers arrive within a second, and are served one by one in 50 ms.
    for taken in [|ms: u32| ms.to_string(), |ms| format!("{}.{:03}", ms / 1_000, ms % 1_000)] {
        let mut rows = (0..200).map(|n| {
            let end = (n + 1) * 50;
            format!("2025-11-11 20:00:{:02} POST /orders/7 {}", end / 1_000, taken(end - n * 5))
        });
        let log =
            format!("#Fields: date time cs-method cs-uri-stem time-taken\n{}", rows.join("\n"));
        let summary = reading(&log, json!({ "key": ROUTE })).recording.summary;
        assert!(summary.peak > 130 && summary.window_ms <= 3_000, "{summary:?}");
        assert_eq!(reading(&log, json!({ "time-at": "start" })).recording.summary.peak, 20);
    }
}

#[test]
fn a_rare_method_does_not_hide_the_column_of_methods() {
    for name in ["cs-method", "verb"] {
        let rows = "2026-03-02 10:00:01 POST /orders/7\n".repeat(5);
        let log = format!(
            "#Fields: date time {name} uri\n2026-03-02 10:00:00 PROPFIND /orders/7\n{rows}"
        );
        assert_eq!(reading(log, json!({ "key": ROUTE })).recording.summary.rows, 5);
    }
}

/// A text log whose 200 lines end like `message`, with their numbers as `N`.
fn orders(message: &str) -> String {
    let line = |n| format!("2025-11-25 20:00:00.{n:03}{}", message.replace('N', &format!("{n}")));
    (0..200).map(line).join("\n")
}

#[test]
fn a_value_ends_at_any_usual_separator() {
    let separators = [", ", ",", "，", ";", "；", "、", "|", "&", "\t"];
    let lists = separators.map(|it| format!(" WARM order skuId=7{it}userId=N"));
    let others = [
        " order userId=N,skuId=7",
        " order=Order(skuId=7, userId=N)",
        " Order{userId=N, skuId='7'}",
        " [skuId=7][userId=N] done",
        " 下单skuId=7，用户N",
        " skuId=7,user N",
        r#" msg="was skuId=N" skuId="7",userId=N"#,
        "|DEBUG|skuId=7|userId=N",
        ",DEBUG,skuId=7,userId=N",
    ];
    for message in lists.iter().map(String::as_str).chain(others) {
        let reading = reading(orders(message), json!({ "key": "skuId" }));
        assert_eq!(
            reading.description[4], "  keys: 1, of which the hottest are `7` 100%",
            "{message}"
        );
        assert_eq!(reading.recording.notes, [""; 0]);
    }

    for value in ["/buy?u=1&sku=7", "AT&T", "1,5", "cola(big)", "YQ==", "lock:sku:7"] {
        let reading = reading(orders(&format!(" k={value}, u=N")), json!({ "key": "k" }));
        assert!(reading.description[4].contains(&format!("`{value}`")), "{value}");
    }
}

#[test]
fn keys_that_never_repeat_are_shown_by_their_shape() {
    let notes = reading(orders(" skuId=7#userId=N张"), json!({ "key": "skuId" })).recording.notes;
    let [note] = &notes[..] else { panic!("{notes:?}") };
    assert!(
        note.starts_with("nearly every row of log has its own key (200 in 200 rows)"),
        "{note}"
    );
    assert!(note.contains("`9#aaaaAa=9a` and `9#aaaaAa=9a`"), "{note}");
}

#[test]
fn a_field_is_found_among_any_number() {
    // Reading each field by a pass of its own would take hours.
    let fields = |form: &str| (0..50_000).map(|n| form.replace('N', &n.to_string())).join("");
    for log in [
        format!("2025-11-25 20:00:00.5 {}sku=7", fields("fN=v [a ")),
        format!(r#"{{"at":1704445387.5,{}"sku":7}}"#, fields(r#""fN":"v","#)),
        format!("at,{}sku\n1704445387.5,{}7", fields("fN,"), fields("v,")),
    ] {
        assert_eq!(arrivals(&reading(log, json!({ "key": "sku" }))), ["500:0"]);
    }
}

#[test]
fn a_label_may_be_chinese_and_end_with_a_colon() {
    for sign in ["=", ":", ": ", "："] {
        let line = |second| {
            format!(
                "2025-11-25 20:00:0{second}.120 INFO 下单，用户ID{sign}{second}，商品ID{sign}7，cost{sign}27ms order:sku=9\n"
            )
        };
        for key in ["商品ID", "sku"] {
            let block = json!({ "key": key, "work": "cost" });
            let recording = reading([1, 2].map(line).concat(), block).recording;
            assert_eq!(recording.summary.keys, Some(1));
            assert_eq!(recording.work_at(0.5).map(|it| it.as_millis()), Some(27));
        }
    }
}

#[test]
fn several_rows_of_one_request_are_refused() {
    let line = |row: u64| {
        let request = json!({ "id": row / 2, "url": "/orders/7" });
        let time = 1_704_445_387_001 + 7 * row;
        json!({ "time": time, "req": request, "step": row % 2 }).to_string() + "\n"
    };
    let log: String = (0..20).map(line).collect();
    let problem = error(&log, json!({ "key": "/orders/{sku}" }));
    assert!(problem.contains("belong to only 10 requests, by their `req.id`"), "{problem}");

    let rows = |filter| {
        reading(&log, json!({ "key": "/orders/{sku}", "where": filter })).recording.summary.rows
    };
    assert_eq!([json!({ "step": "0" }), json!({ "req.id": "*" })].map(rows), [10, 20]);
}
