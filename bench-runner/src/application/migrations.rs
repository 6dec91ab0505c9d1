//! Finds the SQL files of a schema, and the order of migrations.

use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow, ensure};
use itertools::Itertools as _;
use results::text::message::text;
use walkdir::WalkDir;

/// The file at `path`, or the migrations in that directory in the order of their versions.
pub(crate) fn files(path: &str) -> Result<Vec<PathBuf>> {
    let unreadable =
        |error: String| anyhow!(text!("app-file-unreadable", option = "schema", path, error));
    if !std::fs::metadata(path).map_err(|error| unreadable(error.to_string()))?.is_dir() {
        return Ok(vec![path.into()]);
    }
    let entries =
        WalkDir::new(path).follow_links(true).into_iter().map_ok(walkdir::DirEntry::into_path);
    let mut files: Vec<_> = entries
        .filter_ok(|file| file.is_file() && is_migration(file))
        .try_collect()
        .map_err(|error| unreadable(error.to_string()))?;
    ensure!(!files.is_empty(), text!("app-schema-empty", path));
    files.sort_by_cached_key(|file| order(file.strip_prefix(path).unwrap_or(file)));
    Ok(files)
}

/// Whether `file` is SQL, and does not undo a migration.
fn is_migration(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    let mut parts = name.rsplit('.');
    parts.next() == Some("sql")
        && parts.next() != Some("down")
        && !matches!(name.as_bytes(), [b'u', b'0'..=b'9', ..])
}

/// The numbers that `name` starts with, as in `V1_10__orders.sql` and `002-orders.sql`.
fn version(name: &str) -> Vec<u128> {
    name.trim_start_matches(['V', 'v'])
        .split(['.', '_', '-'])
        .map_while(|part| part.parse().ok())
        .collect()
}

/// Flyway's versions hold across directories; other tools number the directories too. Files without a
/// version come last, and among them Spring's `schema.sql` precedes its `data.sql`.
fn order(file: &Path) -> impl Ord + use<> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let numbered = if name.starts_with('V') { Path::new(&*name) } else { file };
    let versions = numbered
        .iter()
        .map(|part| version(&part.to_string_lossy()))
        .filter(|numbers| !numbers.is_empty())
        .collect_vec();
    (versions.is_empty(), versions, !name.starts_with("schema"), file.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn migrations_are_in_version_order_without_their_undo_files() {
        for expected in [
            &[
                "V1__9.sql",
                "V1.2__a.sql",
                "9/V1_10__a.sql",
                "V2__a.sql",
                "V10__a.SQL",
                "R__view.sql",
            ][..],
            &["9_b/up.sql", "10_a.up.sql"],
            &["schema.sql", "data.sql"],
        ] {
            let all = expected
                .iter()
                .rev()
                .chain(&["U2__a.sql", "10_a.down.sql", "9_b/down.sql", "README.md"])
                .copied();
            assert_eq!(
                all.filter(|name| is_migration(name.as_ref()))
                    .sorted_by_key(|name| order(name.as_ref()))
                    .collect_vec(),
                expected
            );
        }
    }
}
