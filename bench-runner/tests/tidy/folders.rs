//! Folders are small, and import only those that ARCHITECTURE.md lists after them.

use std::collections::BTreeMap;

use super::import_cycles::graph;
use super::tree::{all_sources, crates, expect_none, sources};

const FILES_MAX: usize = 20;

fn misplaced(files: &[(&str, &str)], layers: &[String]) -> Vec<String> {
    let rank = |path: &str| layers.iter().position(|it| path.split([':', '/']).next() == Some(it));
    let unlisted = files.iter().filter(|(path, _)| path.contains('/') && rank(path).is_none());
    let mut found: Vec<_> =
        unlisted.map(|(path, _)| format!("{path}: list its folder in ARCHITECTURE.md")).collect();
    for (module, imports) in graph(files) {
        let above = imports.iter().filter(|it| rank(it).is_some() && rank(it) < rank(&module));
        found.extend(above.map(|import| format!("{module} imports {import}, which is above it")));
    }
    found
}

#[test]
fn folders_import_only_lower_layers() {
    for package in crates().iter().filter(|it| !it.folders.is_empty()) {
        let files = sources(&package.path);
        let files: Vec<_> = files
            .iter()
            .map(|file| (file.path.split_once("/src/").unwrap().1, &*file.text))
            .collect();
        expect_none(&misplaced(&files, &package.folders));
    }
}

#[test]
fn an_upward_import_and_an_unlisted_folder_are_found() {
    let files =
        [("a/mod.rs", "use crate::b::B;"), ("b/mod.rs", "use crate::a::A;"), ("c/mod.rs", "")];
    assert_eq!(
        misplaced(&files, &["a".into(), "b".into()]),
        ["c/mod.rs: list its folder in ARCHITECTURE.md", "b imports a, which is above it"]
    );
}

#[test]
fn only_catalogues_are_large() {
    let mut sizes = BTreeMap::<String, usize>::new();
    for file in all_sources() {
        *sizes.entry(file.path.rsplit_once('/').unwrap().0.to_owned()).or_default() += 1;
    }
    sizes.retain(|folder, size| *size > FILES_MAX && !folder.ends_with("/catalog"));
    assert!(sizes.is_empty(), "group these by subject: {sizes:?}");
}
