//! Selects files, rows, and the column of a pattern.

use std::fs;

use serde_json::{Value, json};

use super::{arrivals, error, reading};
use crate::read;

const ROUTE: &str = "POST /orders/{sku}";

/// A table with this `header`. Its rows are two sales and a view, at the times `AT`.
fn table(header: &str, template: &str) -> String {
    let rows = [("07.250", "POST", "9"), ("07.500", "GET", "9"), ("08.125", "POST", "4")];
    let rows = rows.map(|(at, method, sku)| {
        let row = template.replace("AT", &format!("2024-01-05 09:03:{at}"));
        row.replace("METHOD", method).replace("SKU", sku)
    });
    format!("{header}\n{}\n", rows.join("\n"))
}

#[test]
fn a_pattern_finds_its_column_and_the_method() {
    for (header, template, key) in [
        ("at,verb,url.original", "AT,METHOD,/orders/SKU", ROUTE),
        ("", "::1|AT|METHOD /orders/SKU HTTP/1.1|200", ROUTE),
        ("", r#"{"at":"AT","log":"::1 - \"METHOD /orders/SKU HTTP/1.1\" 200\n"}"#, ROUTE),
        ("at,level,message", "AT,INFO,METHOD for sku=SKU", "^POST for sku=(.+)"),
        ("at,method,uri,args", "AT,METHOD,/buy,u=1&sku=SKU", "POST /buy?sku={sku}"),
    ] {
        let reading = reading(table(header, template), json!({ "key": key }));
        assert_eq!(arrivals(&reading), ["250:0", "1125:1"], "{template}");
    }
}

#[test]
fn a_pattern_that_fits_several_columns_or_none_needs_key_in() {
    let log = table("at,target,referrer", "AT,/orders/SKU,/orders/1");
    assert_eq!(
        error(&log, json!({ "key": "/orders/{sku}" })),
        "key: the key matches several columns of log: `target`, `referrer` = name one of them in `key-in`"
    );
    assert!(error(&log, json!({ "key": "/a/{sku}" })).starts_with("key: no match for the key"));

    let stated = reading(&log, json!({ "key": "/orders/{sku}", "key-in": "target" }));
    assert_eq!(arrivals(&stated), ["250:0", "500:0", "1125:1"]);
}

#[test]
fn a_row_needs_every_value_of_where() {
    let log = table("at,method,sku", "AT,METHOD,SKU");
    let selected = |filter: Value| arrivals(&reading(&log, json!({ "where": filter })));
    assert_eq!(selected(json!({ "method": "P*" })), ["250", "1125"]);
    assert_eq!(selected(json!({ "method": "POST", "sku": "9" })), ["250"]);
    assert!(error(&log, json!({ "where": { "sku": "?" } })).starts_with("where: no row of log"));
}

#[test]
fn rows_of_several_metrics_are_not_all_arrivals() {
    let log = table("metric_name,at", "http_reqs,AT\nhttp_req_duration,AT");
    assert!(error(&log, json!({})).contains("different metrics, such as `http_reqs`"));
    let requests = reading(&log, json!({ "where": { "metric_name": "http_reqs" } }));
    assert_eq!(arrivals(&requests), ["250", "500", "1125"]);
}

#[test]
fn a_directive_names_the_columns() {
    let header = "#Version: 1.0\n#Fields: date time cs-method cs-uri-stem cs-uri-query";
    let log = table(header, "AT METHOD /buy sku=SKU");
    let block = json!({ "key": "POST /buy?sku={sku}" });
    for text in [log.clone(), log.replace(' ', "\t"), format!("{log}{header}\n")] {
        assert_eq!(arrivals(&reading(&text, block.clone())), ["250:0", "1125:1"], "{text}");
    }

    let changed = format!("{log}#Fields: date time cs-uri-stem\n");
    assert!(error(changed, block).starts_with("file: the columns of log change in line 6"));
}

#[test]
fn several_files_are_one_log_if_their_columns_agree() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    for (name, text) in [
        ("a.csv", "at,sku\n1704445388.5,pear"),
        ("b.csv", ""),
        ("c.csv", "at,sku\n1704445387.25,plum\n1704445389.125,pear\n"),
        ("other.txt", "sku,at\npear,1704445387.25\n"),
    ] {
        fs::write(path(name), text).unwrap();
    }
    let read_files = |names: &[&str]| {
        let files: Vec<_> = names.iter().map(|name| path(name)).collect();
        read(&serde_json::from_value(json!({ "file": files, "key": "sku" })).unwrap())
    };

    for names in [&["c.csv", "a.csv"][..], &["*.csv"], &["a.csv", "?.csv"]] {
        let reading = read_files(names).unwrap();
        assert_eq!(arrivals(&reading), ["250:1", "1500:0", "2125:0"], "{names:?}");
        assert!(
            reading.description[4].ends_with("`pear` 66.7%") && reading.recording.notes.is_empty()
        );
    }
    assert!(read_files(&["*"]).unwrap_err().problem.contains("other.txt has other columns"));
    assert!(read_files(&["*.log"]).unwrap_err().problem.starts_with("could not open"));
}
