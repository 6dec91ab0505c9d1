//! Expected output, checked in under `tests/snapshots`.

/// Compares `actual` with the named snapshot, or rewrites the snapshot with `UPDATE=1`.
pub(crate) fn check(name: &str, actual: &str) {
    let path = format!("{}/tests/snapshots/{name}.txt", env!("CARGO_MANIFEST_DIR"));
    test_servers::assert_file_is_current(path.as_ref(), actual);
}
