//! A gate that cannot fail passes, and every report says so.

use crate::support::single::{assert_reported, run};

#[test]
fn reports_name_a_gate_that_cannot_fail() {
    let (bench, _) = run(0, &["gates: [error-share <= 100%]"]);
    for format in ["text", "markdown", "html"] {
        assert_reported(&bench, format, "a share never exceeds 100%");
    }
    let printed = |command: &[&str]| bench.command(command).ends().stdout;
    assert!(printed(&["gate", "runs/latest"]).contains("a share never exceeds 100%"));
    assert!(printed(&["report", "runs/latest", "--lang", "zh"]).contains("比例不会超过 100%"));
}
