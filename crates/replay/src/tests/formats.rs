use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;

use super::{arrivals, counts, error, reading};

const ORDERS: &str = "id,created_at,sku,took_ms\n\
                      1,2024-01-05 09:03:08.500,pear,30\n\
                      2,2024-01-05 09:03:07.250,plum,12.5\n\
                      3,2024-01-05 09:03:09.125,pear,7\n";
const EXPECTED: [&str; 3] = ["250:1:12500", "1500:0:30000", "2125:0:7000"];

const ACCESS: &str = r#"shop.example:443 ::1 - - [05/Jan/2024:09:03:07 +0800] "POST /orders/7?u=1 HTTP/1.1" 200 5 "-" "a \"b\" 1.5" request_time=0.012
10.0.0.2 - al [05/Jan/2024:09:03:07 +0800] "GET /health HTTP/1.1" 200 5 "-" "probe" 0.001
[::1] - - [05/Jan/2024:09:03:09 +0800] "POST /orders/7 HTTP/2.0" 200 - "-" "-" "10.0.0.9" request_time=0.030 urt="0.020"
10.0.0.3 - - [05/Jan/2024:09:03:09 +0800] "\x16\x03" 400 0 "-" "-" 0.000
"#;

fn gzipped(text: &str) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn plan_describes_a_log_and_the_recording_names_nothing() {
    let reading = reading(ORDERS, json!({ "key": "sku", "work": "took_ms" }));
    assert_eq!(arrivals(&reading), EXPECTED);
    assert_eq!(
        reading.description,
        [
            "read log as CSV, with the time in `created_at`",
            "  rows: 3 used, 0 outside the window, 0 skipped",
            "  window of 3s: from 2024-01-05 09:03:07 to 2024-01-05 09:03:10",
            "  arrivals before scaling: 3, mean 1/s, peak 1/s",
            "  keys: 2, of which the hottest are `pear` 66.7%",
            "  work in the log: p50 12.5ms, p99 30ms",
            "  first arrival: line 3 at 2024-01-05 09:03:07.250; its key is `plum`; its work is 12.5ms",
        ]
    );
    let saved = serde_json::to_string(&reading.recording).unwrap();
    assert!(!saved.contains("pear") && !saved.contains("2024-"), "{saved}");
}

#[test]
fn every_export_of_a_table_gives_the_same_arrivals() {
    let (header, rows) = ORDERS.split_once('\n').unwrap();
    let each_line =
        |change: &dyn Fn(&str) -> String| ORDERS.lines().map(change).collect::<String>();
    let border = "+---+---+\n";
    let utf16 = |text: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    };

    let texts = [
        ORDERS.replace(',', "\t"),
        ORDERS.replace(',', ";").replace('.', ","),
        format!("\u{feff}sep=;\r\n{}", ORDERS.replace(',', ";").replace('\n', "\r\n")),
        ORDERS.replace('\n', "\r"),
        ORDERS.replace('\n', ",\n,,,\n\n"),
        ORDERS.replace("created_at,sku", " Created At ,SKU"),
        ORDERS.replacen("pear", "=\"pear\"", 1).replace("plum", "\"a \"\"b\"\",\nc\""),
        ORDERS.replace("plum", r#""a \"b\" c""#),
        ORDERS.replace("\n3,", &format!("\n\u{feff}{header}\n3,")),
        format!("Orders of January,,,\nExported,2024-02-01 10:00,,\n\n{ORDERS}"),
        each_line(&|line| format!("\"{}\"\n", line.replace(',', "\", \""))),
        format!("{header}\n--+--\n{rows}(3 rows)\n").replace(',', " | "),
        each_line(&|line| format!("{border}| {} |\n", line.replace(',', " | "))) + "3 rows in set",
    ];
    let files = [
        utf16(&format!("\u{feff}{ORDERS}"), u16::to_le_bytes),
        utf16(&format!("\u{feff}{ORDERS}"), u16::to_be_bytes),
        [gzipped(&ORDERS[..40]), gzipped(&ORDERS[40..])].concat(),
    ];

    for file in texts.into_iter().map(String::into_bytes).chain(files) {
        let reading =
            reading(&file, json!({ "time": "created_at", "key": "sku", "work": "took_ms" }));
        assert_eq!(arrivals(&reading), EXPECTED, "{}", String::from_utf8_lossy(&file));
        assert_eq!(reading.recording.notes, [""; 0], "{}", String::from_utf8_lossy(&file));
    }
}

#[test]
fn a_backslash_is_no_escape() {
    for (written, key) in [
        (r#""{""a"":""b"",""c"":1}""#, r#"{"a":"b","c":1}"#),
        (r#""C:\""#, r"C:\"),
        (r#""a \""b\"", c""#, r#"a \"b\", c"#),
    ] {
        for rest in ["", ",1", r#","x""#] {
            let rows = [7, 8].map(|second| format!("2024-01-05 09:03:0{second},{written}{rest}\n"));
            let file = format!("at,sku,note\n{}", rows.concat());
            let description = reading(&file, json!({ "key": "sku" })).description.concat();
            assert!(description.contains(&format!("`{key}` 100")), "{file}{description}");
        }
    }
}

#[test]
fn chinese_columns_are_read_from_gbk() {
    let text = ORDERS.replace("created_at,sku,took_ms", "下单时间,商品,耗时（毫秒）");
    let text = text.replace("pear", "梨");
    let block = json!({ "key": "商品", "work": "耗时(毫秒)" });
    let reading = reading(encoding_rs::GBK.encode(&text).0, block);
    assert_eq!(arrivals(&reading), EXPECTED);
    assert_eq!(reading.description[4], "  keys: 2, of which the hottest are `梨` 66.7%");
}

#[test]
fn a_guessed_encoding_is_named() {
    let text = ORDERS.replace("pear", "Kühlschrank");
    let western = encoding_rs::WINDOWS_1252.encode(&text).0;
    let described = |content: &[u8]| reading(content, json!({ "key": "sku" })).description;
    let clean = described(text.as_bytes());
    let guessed = described(&western);
    assert_eq!(
        guessed[clean.len()..],
        ["  encoding: probably GBK; if that is wrong, save the log as UTF-8"]
    );

    let error = error(&western, json!({ "where": { "sku": "Kühlschrank" } }));
    assert!(error.ends_with("read as GBK, so save it as UTF-8 if that is wrong"), "{error}");
}

#[test]
fn a_table_without_a_header_has_numbered_columns() {
    let rows = ORDERS.split_once('\n').unwrap().1;
    for rows in [rows.to_owned(), rows.replace(',', "\t").replace('.', ",")] {
        let reading = reading(&rows, json!({ "key": "3", "work": "4", "work-unit": "ms" }));
        assert_eq!(arrivals(&reading), EXPECTED, "{rows}");
    }
}

#[test]
fn a_date_and_a_time_of_day_can_be_two_columns() {
    let text = "Date,Time\n2024-01-05,23:59:59.5\n2024-01-06,00:00:00.25\n";
    assert_eq!(arrivals(&reading(text, json!({ "time": "Date + Time" }))), ["500", "1250"]);
}

#[test]
fn json_lines_have_dotted_paths() {
    let text = r#"{"ts":1704445388.5,"order":{"items":[{"sku":"pear"}]},"took":"30ms","x":[1,{"ts":0}]}
{"took":"12.5ms","order":{"items":[{"sku":"plum"},{"sku":"fig"}]},"ts":"2024-01-05T09:03:07.25Z"}
starting the server
{"ts":1704445389125,"order.items":[{"sku":"p\u0065ar"}],"took":"0.007s"}
{"ts":1704445389200,"order":null}"#;
    let reading = reading(text, json!({ "key": "order.items.0.sku", "work": "took" }));
    assert_eq!(arrivals(&reading), EXPECTED);
    assert_eq!(
        reading.recording.notes,
        [
            "skipped 1 of the rows of log, in which the format differs from that of the log; the \
             first is in line 3",
            "skipped 1 of the rows of log, in which the key is empty; the first is in line 5",
        ]
    );
}

#[test]
fn a_pattern_selects_the_requests_of_an_access_log() {
    let block = json!({ "key": "POST /orders/{sku}", "work": "request_time", "time-at": "start" });
    let orders = reading(ACCESS, block);
    assert_eq!(counts(&orders, 1), [1, 0, 1]);
    assert_eq!(
        orders.description[1..7],
        [
            "  rows: 2 used, 0 outside the window, 0 skipped; rows that are not selected: 2",
            "  window of 3s: from 2024-01-05 09:03:07 +08:00 to 2024-01-05 09:03:10 +08:00",
            "  times are rounded to 1s, and were spread over that at random",
            "  arrivals before scaling: 2, mean 0.667/s, peak 1/s",
            "  keys: 1, of which the hottest are `7` 100%",
            "  work in the log: p50 12ms, p99 30ms",
        ]
    );

    let all = reading(gzipped(ACCESS), json!({ "work": "urt", "time-at": "start" }));
    assert_eq!((counts(&all, 1), all.recording.summary.keys), (vec![2, 0, 2], None));
    assert_eq!(all.description[5], "  work in the log: p50 20ms, p99 20ms");
}

#[test]
fn a_pattern_applies_to_the_json_log_of_nginx() {
    let text = r#"{"msec":"1704445387.250","request_method":"POST","request_uri":"/buy?sku=4","request_time":"0.012"}
{"msec":"1704445387.500","request_method":"GET","request_uri":"/buy?sku=4","request_time":"0.001"}"#;
    let reading = reading(text, json!({ "key": "POST /buy?sku={sku}", "work": "request_time" }));
    assert_eq!(arrivals(&reading), ["238:0:12000"]);
}

#[test]
fn a_row_without_work_still_arrives() {
    let reading = reading(ORDERS.replace(",30", ",\\N"), json!({ "work": "took_ms" }));
    assert_eq!(arrivals(&reading), ["250:12500", "1500", "2125:7000"]);
    assert_eq!(
        reading.recording.notes,
        [
            "the workload sets the work for 1 of the rows of log, in which the work is empty; the first \
          is in line 2"
        ]
    );
}

#[test]
fn a_key_cannot_control_the_terminal() {
    let reading = reading(ORDERS.replace("pear", "a\u{7}\u{9b}2J"), json!({ "key": "sku" }));
    assert_eq!(
        reading.description[4],
        r"  keys: 2, of which the hottest are `a\u{7}\u{9b}2J` 66.7%"
    );
}
