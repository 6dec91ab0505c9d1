//! Decimals in the options of a driver keep their digits.

use std::fs;

use super::{cells, edit, exits, write};
use crate::support::{Bench, json};

const DRIVER: &str = r#"import threading
from driver import Held, serve

lock = threading.Lock()

class Lock:
    def __init__(self, request):
        options = request["options"]
        with open("received", "a") as file:
            print(options["version"], options["ratio"] * 2, repr(options["tag"]), file=file)

    def acquire(self, request):
        return Held(lambda: lock.release() or "removed") if lock.acquire(timeout=1) else None

    def close(self):
        pass

serve("options", "1", Lock)
"#;

#[test]
fn decimal_option_keeps_its_digits_and_is_still_a_number() {
    let bench = Bench::new("");
    let folder = bench.folder.path();
    fs::write(folder.join("driver.py"), include_str!("../../../../drivers/python/driver.py"))
        .unwrap();
    fs::write(folder.join("lock.py"), DRIVER).unwrap();
    write(
        &bench,
        &[
            "strategies: [external: { command: [python3, lock.py], options: { version: 1, ratio: 0.50, tag: '1.10' } }]",
            "sweep: { strategies.external.options.version: [3.2, 3.20] }",
            "measure: 300ms",
            "gates: []",
        ],
    );
    let cells = cells(&bench, 0);
    assert_eq!(cells[0]["options"]["strategy"]["options"]["version"], 3.2);
    assert_eq!(cells[1]["options"]["strategy"]["options"]["version"], "3.20");
    let received = fs::read_to_string(folder.join("received")).unwrap();
    let received: std::collections::BTreeSet<_> = received.lines().collect();
    assert_eq!(received, ["3.2 1.0 '1.10'", "3.20 1.0 '1.10'"].into());

    edit(&folder.join("scenario.yaml"), "0.50", "0.500");
    let changed = exits(&bench, 2, "run scenario.yaml --allow-exec --resume runs/latest");
    assert!(changed.stderr.contains("differs from the saved plan"), "{changed:?}");
    assert!(json(&bench.latest().join("plan.json")).to_string().contains(r#""ratio":"0.50""#));
}
