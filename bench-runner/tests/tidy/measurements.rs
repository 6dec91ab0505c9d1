//! The AP/CP tables show what `docs/ap-vs-cp.json` has saved of their runs.

use regex::Regex;
use serde_json::Value;

use super::tree::read;

const GUIDE: &str = "docs/choosing-a-lock.md";
const EVERYWHERE: &[&str] = &[GUIDE, "README.md", "README.zh-CN.md"];

/// A row of the decision matrix of a scenario, and the pages that show it.
struct Shown {
    scenario: &'static str,
    row: &'static str,
    pages: &'static [&'static str],
}

const ROWS: [Shown; 2] = [
    Shown {
        scenario: "back-to-back failovers",
        row: "isolate-leader, failover, double grants",
        pages: EVERYWHERE,
    },
    Shown {
        scenario: "back-to-back failovers",
        row: "isolate-leader, minority, new acquisitions",
        pages: &[GUIDE],
    },
];

#[test]
fn the_tables_show_the_saved_results() {
    let summary: Value = serde_json::from_str(&read("docs/ap-vs-cp.json")).unwrap();
    let bound = Regex::new(r" \(<[\d.]+%\)").unwrap();
    for Shown { scenario, row, pages } in ROWS {
        let cells = bound.replace_all(summary[scenario]["rows"][row].as_str().expect(row), "");
        for page in pages {
            let text = read(page).replace(',', "").replace('/', " of ");
            assert!(text.contains(&format!("| {cells} |\n")), "{page}: {row} should be {cells}");
        }
    }
}
