//! Files in the repository that a test compares with fresh output.

use std::path::Path;
use std::{env, fs};

/// Asserts that the file at `path` contains `actual`. With `UPDATE=1`, rewrites the file instead.
///
/// `UPDATE=1` fails if `CI` is set, because a rewritten file always matches.
#[track_caller]
pub fn assert_file_is_current(path: &Path, actual: &str) {
    let update = env::var_os("UPDATE").is_some_and(|value| value == "1");
    if update {
        assert!(env::var_os("CI").is_none(), "UPDATE=1 disables this test in CI: unset it");
        fs::write(path, actual).unwrap();
    }
    let saved = fs::read_to_string(path).unwrap_or_default();
    let same = saved.lines().zip(actual.lines()).take_while(|(old, new)| old == new).count();
    let [old, new] = [&*saved, actual].map(|text| text.lines().nth(same).unwrap_or("(the end)"));
    assert!(
        saved == actual,
        "{}:{} is out of date: run this test with UPDATE=1 and review the change\n\
         saved:  {old}\nactual: {new}",
        path.display(),
        same + 1
    );
}
