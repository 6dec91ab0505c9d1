//! Cargo compiles only declared modules, so the tests of an undeclared file would never run.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use super::tree::{File, crates, expect_none, files};

/// The paths at which the modules that `file` declares may be.
fn declared_by(file: &File) -> Vec<PathBuf> {
    let path = Path::new(&file.path);
    let folder = path.parent().unwrap();
    let owns_folder = ["mod.rs", "lib.rs", "main.rs"].iter().any(|name| path.ends_with(name));
    let children = if owns_folder { folder.to_owned() } else { path.with_extension("") };
    let mut found = Vec::new();
    for line in file.text.lines().map(str::trim).filter(|line| !line.starts_with("//")) {
        if let Some(explicit) = line.strip_prefix("#[path = \"") {
            let base = folder.ancestors().nth(explicit.matches("../").count()).unwrap();
            found.push(base.join(explicit.trim_start_matches("../").trim_end_matches("\"]")));
        } else if let [.., "mod", name] = line.split(' ').collect::<Vec<_>>()[..]
            && let Some(name) = name.strip_suffix(';')
        {
            found.extend(
                [format!("{name}.rs"), format!("{name}/mod.rs")].map(|it| children.join(it)),
            );
        }
    }
    found
}

/// The files among `files` that are neither the root of a crate nor declared by another.
fn undeclared(files: &[File]) -> Vec<&str> {
    let declared: HashSet<PathBuf> = files.iter().flat_map(declared_by).collect();
    let is_root = |path: &str| {
        matches!(
            path.trim_start_matches("crates/").split('/').collect::<Vec<_>>()[1..],
            ["build.rs"] | ["benches" | "examples", _] | ["src", "lib.rs"] | [_, "main.rs"]
        )
    };
    let paths = files.iter().map(|file| file.path.as_str());
    paths.filter(|path| !is_root(path) && !declared.contains(Path::new(path))).collect()
}

#[test]
fn every_file_is_declared() {
    let mut files = files();
    let crates = crates();
    let in_crate = |path: &str| crates.iter().any(|it| Path::new(path).starts_with(&it.path));
    files.retain(|file| file.has_extension(&["rs"]) && in_crate(&file.path));
    let remedy = |path| format!("{path}: declare it with `mod` in its parent, or delete it");
    expect_none(&undeclared(&files).into_iter().map(remedy).collect::<Vec<_>>());
}

#[test]
fn undeclared_files_are_found_at_any_depth() {
    let files = [
        ("a/tests/main.rs", "mod runs;\n#[path = \"support/cable.rs\"]\nmod cable;"),
        ("a/tests/support/cable.rs", ""),
        ("a/benches/speed.rs", "#[path = \"../tests/support/load.rs\"]\nmod load;"),
        ("a/tests/support/load.rs", ""),
        ("a/tests/runs/mod.rs", "pub(crate) mod declared;\n// mod commented;"),
        ("a/tests/runs/declared.rs", "mod child;"),
        ("a/tests/runs/declared/child.rs", ""),
        ("a/tests/runs/commented.rs", ""),
        ("a/tests/runs/cable.rs", ""),
    ];
    let files = files.map(|(path, text)| File { path: path.to_owned(), text: text.to_owned() });
    assert_eq!(undeclared(&files), ["a/tests/runs/commented.rs", "a/tests/runs/cable.rs"]);
}
