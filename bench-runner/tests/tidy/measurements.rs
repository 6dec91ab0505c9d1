//! The AP/CP table shows what `docs/ap-vs-cp.json` has saved of its runs.

use itertools::Itertools as _;
use serde_json::Value;

use super::tree::read;

const FAULTS: &str = "ap vs cp under faults";
const BACK_TO_BACK: &str = "back-to-back failovers";

/// A saved row of a scenario.
#[derive(Clone, Copy)]
struct Shown {
    scenario: &'static str,
    row: &'static str,
}

/// The rows of the guide, in order.
const GUIDE: [Shown; 13] = [
    Shown { scenario: FAULTS, row: "long-wait, commands_per_waiting_second" },
    Shown { scenario: FAULTS, row: "holder-crash, recovery, recovery max" },
    Shown { scenario: FAULTS, row: "holder-pause, consistency, violations" },
    Shown { scenario: FAULTS, row: "holder-pause, guard fence, consistency, violations" },
    Shown { scenario: FAULTS, row: "leader-crash, failover, double grants" },
    Shown { scenario: FAULTS, row: "leader-crash, recovery, longest outage" },
    Shown { scenario: FAULTS, row: "server-restart, consistency, violations" },
    Shown { scenario: FAULTS, row: "leader-isolated, failover, double grants" },
    Shown { scenario: FAULTS, row: "leader-isolated, minority, new acquisitions" },
    Shown { scenario: FAULTS, row: "leader-isolated, majority, new acquisitions" },
    Shown { scenario: FAULTS, row: "leader-isolated, majority, longest outage" },
    Shown { scenario: BACK_TO_BACK, row: "isolate-leader, failover, double grants" },
    Shown { scenario: BACK_TO_BACK, row: "isolate-leader, minority, new acquisitions" },
];

/// The first figure of a saved entry, without its label and its bound.
fn figure(entry: &str) -> &str {
    let first = entry.split([';', '(']).next().unwrap();
    first.rsplit(": ").next().unwrap().trim()
}

/// The cells of each row of the table in `page`, in the words of a report.
fn table(page: &str) -> Vec<String> {
    let text =
        read(page).replace("no token", "not applicable").replace("无 token", "not applicable");
    let rows = text.lines().skip_while(|line| !line.starts_with("| | Lua")).skip(2);
    let cells = rows.map_while(|row| row.strip_suffix(" |")?.split_once(" | "));
    cells.map(|(_, cells)| cells.replace(',', "").replace('/', " of ")).collect()
}

#[test]
fn the_tables_show_the_saved_results() {
    let summary: Value = serde_json::from_str(&read("docs/ap-vs-cp.json")).unwrap();
    let saved = |Shown { scenario, row }: &Shown| {
        summary[scenario]["rows"][row].as_str().expect(row).split(" | ").map(figure).join(" | ")
    };
    for page in ["docs/ap-vs-cp.md", "docs/zh-CN/ap-vs-cp.md"] {
        assert_eq!(table(page), GUIDE.iter().map(saved).collect_vec(), "{page}");
    }
}
