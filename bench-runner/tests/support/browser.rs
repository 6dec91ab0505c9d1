//! HTML reports in headless Chromium.

use std::process::Command;

use serde_json::Value;

/// Runs the checks of `crates/reports/tests/browser.js` on `page`, and returns what the browser showed.
pub(crate) fn browse(page: &str) -> Value {
    // A browser takes as much CPU to start as a JVM.
    test_servers::reserve_jvm_slot();
    let file = tempfile::NamedTempFile::with_suffix(".html").unwrap();
    std::fs::write(&file, page).unwrap();
    let chromium = server_setup::program::find(&["chromium", "chromium-browser", "google-chrome"]);
    let output = Command::new("node")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/reports/tests/browser.js"))
        .arg(chromium.expect("Chromium is missing: run scripts/setup tests"))
        .arg(file.path())
        .output()
        .expect("Node.js is missing: run scripts/setup tests");
    assert!(
        output.status.success(),
        "{}\n(scripts/setup tests installs the packages)",
        String::from_utf8_lossy(&output.stderr)
    );
    serde_json::from_slice(&output.stdout).unwrap()
}
