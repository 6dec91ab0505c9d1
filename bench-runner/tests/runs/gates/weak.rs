//! A gate that cannot fail passes, and every report says so.

use crate::support::single::{assert_reported, run};

#[test]
fn reports_ask_whether_a_share_of_1_means_1_percent() {
    let (bench, _) = run(0, &["gates: [error-share < 1]"]);
    for format in ["text", "markdown", "html"] {
        assert_reported(&bench, format, "1 means 100%; did you mean 1%?");
    }
    let printed = |command: &[&str]| bench.command(command).ends().stdout;
    assert!(printed(&["gate", "runs/latest"]).contains("did you mean 1%?"));
    assert!(printed(&["report", "runs/latest", "--lang", "zh"]).contains("是否想写 1%"));
}
