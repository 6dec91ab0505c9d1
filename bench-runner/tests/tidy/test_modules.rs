//! Cargo does not discover test files here, so an undeclared file would never run.

use super::tree::{expect_none, read, root};

#[test]
fn every_test_file_is_declared() {
    let mut missing = Vec::new();
    for package in ["bench-runner", "results", "strategies", "workloads"] {
        let main = format!("{package}/tests/main.rs");
        let declared = read(&main);
        for entry in root().join(package).join("tests").read_dir().unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_stem().unwrap().to_str().unwrap();
            let is_module =
                path.extension().is_some_and(|it| it == "rs") || path.join("mod.rs").exists();
            if is_module && name != "main" && !declared.contains(&format!("mod {name};")) {
                missing.push(format!("{main}: add `mod {name};`"));
            }
        }
    }
    expect_none(&missing);
}
