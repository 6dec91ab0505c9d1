//! Finds the SQL files of a schema, and orders them as their migration tool would on an empty
//! database.

use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow, bail, ensure};
use itertools::Itertools as _;
use text::message::text;
use walkdir::WalkDir;

/// Files that run one after another on one connection: a migration, and the callbacks around it.
pub(crate) type Unit = Vec<PathBuf>;

/// Flyway names a callback after its event: a time, and then one of these.
const EVENTS: &str = "Baseline Clean Connect CreateSchema Deploy EachMigrate EachMigrateStatement EachUndo \
    EachUndoStatement Info Migrate MigrateApplied Repair Repeatables Undo Validate Versioned";

/// The events before the first migration, in order.
const BEFORE_MIGRATIONS: [&str; 5] =
    ["beforeValidate", "afterValidate", "createSchema", "beforeCreateSchema", "beforeMigrate"];

/// The file at `path`, or the migrations in that directory.
pub(crate) fn units(path: &str) -> Result<Vec<Unit>> {
    let unreadable =
        |error: String| anyhow!(text!("app-file-unreadable", option = "schema", path, error));
    if !std::fs::metadata(path).map_err(|error| unreadable(error.to_string()))?.is_dir() {
        return Ok(vec![vec![path.into()]]);
    }

    let mut files = Vec::new();
    for entry in WalkDir::new(path).follow_links(true) {
        let file = entry.map_err(|error| unreadable(error.to_string()))?.into_path();
        if file.is_file() {
            files.push(file.strip_prefix(path)?.to_owned());
        }
    }

    let units = arrange(&files)?;
    ensure!(!units.is_empty(), text!("app-schema-empty", path));
    let whole = |unit: Unit| unit.iter().map(|file| Path::new(path).join(file)).collect();
    Ok(units.into_iter().map(whole).collect())
}

/// Selects the `files` of a directory that are to run, and orders them as units.
fn arrange(files: &[PathBuf]) -> Result<Vec<Unit>> {
    let scripts = files.iter().filter(|file| is_sql(file) && !is_undo(file, files));
    let (callbacks, migrations): (Vec<_>, Vec<_>) =
        scripts.cloned().partition(|file| event(file).is_some());
    let on = |name: &str| -> Vec<PathBuf> {
        let for_event = callbacks.iter().filter(|file| event(file) == Some(name));
        for_event.cloned().sorted_by_key(|file| stem(file).to_owned()).collect()
    };
    if let Some(file) =
        [on("beforeEachMigrateStatement"), on("afterEachMigrateStatement")].concat().first()
    {
        bail!(text!("app-schema-statement-callback", path = file.display()));
    }

    let migrations = from_baseline(migrations).into_iter().sorted_by_cached_key(|file| order(file));
    let (repeatable, versioned): (Vec<_>, Vec<_>) =
        migrations.partition(|file| stem(file).starts_with("R__"));
    let with_callbacks = |files: &[PathBuf]| {
        let unit =
            |file: &PathBuf| [on("beforeEachMigrate"), vec![file.clone()], on("afterEachMigrate")];
        files.iter().map(|file| unit(file).concat()).collect_vec()
    };

    let mut units = BEFORE_MIGRATIONS.map(on).to_vec();
    units.extend(with_callbacks(&versioned));
    if !versioned.is_empty() {
        units.push(on("afterVersioned"));
    }
    if !repeatable.is_empty() {
        units.push(on("beforeRepeatables"));
    }
    units.extend(with_callbacks(&repeatable));
    units.extend([on("afterMigrateApplied"), on("afterMigrate")]);

    units.retain(|unit| !unit.is_empty());
    Ok(units.into_iter().map(|unit| [on("afterConnect"), unit].concat()).collect())
}

fn stem(file: &Path) -> &str {
    file.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default()
}

fn is_sql(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("sql"))
}

/// The version of a Flyway file with this `prefix`, as in `B1_10__orders.sql`.
fn flyway_version(file: &Path, prefix: char) -> Option<Vec<u128>> {
    let (numbers, _) = stem(file).strip_prefix(prefix)?.split_once("__")?;
    numbers.split(['.', '_']).map(|number| number.parse().ok()).collect()
}

/// Whether `file`, which is one of `files`, undoes a migration.
fn is_undo(file: &Path, files: &[PathBuf]) -> bool {
    let lower_stem = stem(file).to_lowercase();
    let is_marked = lower_stem.split('.').any(|part| ["down", "undo", "rollback"].contains(&part));

    // `scale_down.sql` is an ordinary migration, unless there is a `scale_up.sql` of the same
    // version.
    let has_up_twin = ["_", "-"].iter().any(|separator| {
        lower_stem.strip_suffix(&format!("{separator}down")).is_some_and(|name| {
            let up = format!("{name}{separator}up");
            files.iter().any(|other| {
                other.parent() == file.parent() && stem(other).eq_ignore_ascii_case(&up)
            })
        })
    });

    is_marked
        || has_up_twin
        || ['U', 'u'].iter().any(|prefix| flyway_version(file, *prefix).is_some())
}

/// The event of `file`, if it is a callback of Flyway, as `afterMigrate__grants.sql` is.
fn event(file: &Path) -> Option<&str> {
    let name = stem(file).split("__").next()?;
    let subject = name.strip_prefix("before").or_else(|| name.strip_prefix("after"));
    let is_event = subject
        .is_some_and(|subject| EVENTS.split(' ').contains(subject.trim_end_matches("Error")));
    (is_event || name == "createSchema").then_some(name)
}

/// Removes the `migrations` that Flyway's latest baseline replaces: all up to its version.
fn from_baseline(mut migrations: Vec<PathBuf>) -> Vec<PathBuf> {
    let Some(latest) = migrations.iter().filter_map(|file| flyway_version(file, 'B')).max() else {
        return migrations;
    };
    migrations.retain(|file| {
        flyway_version(file, 'B').is_none_or(|version| version == latest)
            && flyway_version(file, 'V').is_none_or(|version| version > latest)
    });
    migrations
}

/// The numbers that `name` starts with, as in `V1_10__orders.sql` and `002-orders.sql`.
fn version(name: &str) -> Vec<u128> {
    name.trim_start_matches(['V', 'v', 'B'])
        .split(['.', '_', '-'])
        .map_while(|part| part.parse().ok())
        .collect()
}

/// The sort key of a migration. Flyway's versions hold across directories, while other tools number
/// the directories too. Files without a version come last, and among them Spring's `schema.sql`
/// precedes its `data.sql`.
fn order(file: &Path) -> impl Ord + use<> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let is_of_flyway =
        name.starts_with('V') || name.starts_with("R__") || flyway_version(file, 'B').is_some();
    let counted = if is_of_flyway { Path::new(&*name) } else { file };
    let versions = counted
        .iter()
        .map(|part| version(&part.to_string_lossy()))
        .filter(|numbers| !numbers.is_empty())
        .collect_vec();
    (
        versions.is_empty(),
        versions,
        !name.starts_with("schema"),
        counted.to_owned(),
        file.to_owned(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The units of a directory with these `names`, each with its files joined by `+`.
    fn arranged(names: &[&str]) -> Result<Vec<String>> {
        let units = arrange(&names.iter().rev().map(PathBuf::from).collect_vec())?;
        Ok(units.iter().map(|unit| unit.iter().map(|file| file.display()).join("+")).collect())
    }

    #[test]
    fn migrations_are_in_version_order_without_their_undo_files() {
        let undoing =
            ["U2__a.sql", "10_a.down.sql", "9_b/down.sql", "3.undo.a.sql", "4.a.rollback.sql"];
        for expected in [
            &[
                "V1__9.sql",
                "V1.2__a.sql",
                "9/V1_10__a.sql",
                "V2__a.sql",
                "V10__a.SQL",
                "R__view.sql",
            ][..],
            &["z/R__a.sql", "a/R__b.sql"],
            &["9_b/up.sql", "10_a.up.sql", "11_count_down.sql", "u2f_keys.sql"],
            &["schema.sql", "data.sql"],
        ] {
            assert_eq!(arranged(&[expected, &undoing, &["README.md"]].concat()).unwrap(), expected);
        }
        assert_eq!(arranged(&["1-a-up.sql", "1-a-down.sql"]).unwrap(), ["1-a-up.sql"]);
    }

    #[test]
    fn the_latest_baseline_replaces_the_versions_up_to_its_own() {
        let names = ["V1__a.sql", "B1__a.sql", "V2__a.sql", "B2__a.sql", "V2.1__a.sql", "R__a.sql"];
        assert_eq!(arranged(&names).unwrap(), ["B2__a.sql", "V2.1__a.sql", "R__a.sql"]);
    }

    #[test]
    fn only_the_callbacks_of_a_successful_migration_run() {
        let running = [
            "beforeMigrate.sql",
            "beforeEachMigrate.sql",
            "afterMigrate__b.sql",
            "afterMigrate.sql",
        ];
        let others =
            ["afterClean.sql", "afterMigrateError.sql", "beforeUndo.sql", "beforeInfo.sql"];
        let migrations = ["createSchema.sql", "V1__a.sql", "afterVersioned.sql", "R__a.sql"];
        assert_eq!(
            arranged(&[&running[..], &others, &migrations].concat()).unwrap(),
            [
                "createSchema.sql",
                "beforeMigrate.sql",
                "beforeEachMigrate.sql+V1__a.sql",
                "afterVersioned.sql",
                "beforeEachMigrate.sql+R__a.sql",
                "afterMigrate.sql+afterMigrate__b.sql",
            ]
        );

        let error = arranged(&["V1__a.sql", "afterEachMigrateStatement.sql"]).unwrap_err();
        assert!(error.to_string().contains("afterEachMigrateStatement.sql"), "{error}");
    }
}
