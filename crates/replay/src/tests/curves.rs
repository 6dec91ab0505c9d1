use serde_json::json;

use super::{counts, error, reading};

/// Ten seconds for each row. The third is missing.
const CURVE: &str = "Time,orders\n1704445380000,20\n1704445390000,50\n1704445410000,2.5\n\
                     1704445420000,2.5\n";

#[test]
fn a_count_is_the_arrivals_of_its_interval() {
    let whole = reading(CURVE, json!({ "count": "orders" }));
    assert_eq!(counts(&whole, 10), [20, 50, 0, 3, 2]);
    assert!(whole.description[3].starts_with("  each count is the arrivals in 10s;"));

    assert_eq!(counts(&reading(CURVE, json!({ "count": "orders", "busiest": 10 })), 10), [50]);
    assert_eq!(counts(&reading(CURVE, json!({ "count": "orders", "busiest": 4 })), 4), [20]);

    let stated = reading(CURVE, json!({ "count": "orders", "interval": 5, "to": "09:03:20" }));
    assert_eq!(counts(&stated, 5), [20, 0, 50, 0]);
}

#[test]
fn a_rate_is_stated_or_has_its_unit() {
    let stated = reading(CURVE, json!({ "count": "orders", "count-per": "second" }));
    assert_eq!(counts(&stated, 10), [200, 500, 0, 25, 25]);

    let formatted = "Time,A\n1704445380,1.2K req/s\n1704445382,3 req/s\n";
    assert_eq!(counts(&reading(formatted, json!({ "count": "A" })), 2), [2_400, 6]);

    let each_minute = "Time,A\n1704445380,600 req/m\n1704445382,30 req/m\n";
    assert_eq!(counts(&reading(each_minute, json!({ "count": "A" })), 2), [20, 1]);

    for column in ["QPS", "2"] {
        assert_eq!(
            error(CURVE.replace("orders", "QPS"), json!({ "count": column })),
            "count: `QPS` sounds like a rate, but each row covers 10s = add `count-per` with \
             second, minute or interval"
        );
    }
}

#[test]
fn the_counts_of_several_columns_are_added() {
    let log = "Time,pod-a,pod-b\n1704445380,2,3\n1704445382,,4\n";
    assert_eq!(counts(&reading(log, json!({ "count": "pod-a + pod-b" })), 2), [5, 4]);
}

#[test]
fn each_key_has_its_own_curve() {
    let rows = (0..8).map(|second| format!("170444538{second},a,0.5\n170444538{second},b,1.5\n"));
    let log = format!("at,sku,n\n{}", rows.collect::<String>());
    let reading = reading(log, json!({ "key": "sku", "count": "n" }));
    assert_eq!(reading.description[5], "  keys: 2, of which the hottest are `b` 75%, `a` 25%");
}

#[test]
fn irregular_rows_and_huge_counts_are_errors() {
    let irregular = "at,n\n1704445380,1\n1704445387,1\n1704445390,1\n1704445401,1\n";
    assert!(error(irregular, json!({ "count": "n" })).contains("do not show an interval"));

    for count in [",20000000", ",1e308"] {
        let error = error(CURVE.replace(",50", count), json!({ "count": "orders" }));
        assert!(error.contains("has more than 10000000 arrivals"), "{error}");
    }
}
