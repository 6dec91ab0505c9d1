//! What all generated pages share.

pub(super) const GENERATED_NOTICE: &str = "<!-- Generated from the code. \
    Regenerate with `UPDATE=1 cargo test -p bench-runner --test runner_tests docs::`. -->";

/// `text` as the cell of a table.
pub(super) fn cell(text: &str) -> String {
    text.replace('|', "\\|")
}
