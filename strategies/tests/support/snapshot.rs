//! Expected output, checked in under `tests/snapshots`.

/// Compares `actual` with the named snapshot, or rewrites the snapshot if `UPDATE` is set.
pub(crate) fn check(name: &str, actual: &str) {
    let path = format!("{}/tests/snapshots/{name}.txt", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, actual).unwrap();
    }
    let expected = std::fs::read_to_string(&path).expect(&path);
    assert_eq!(actual, expected, "{path} differs: UPDATE=1 rewrites it");
}
