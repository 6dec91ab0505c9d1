//! The scenarios in the reference are valid, and the index lists every shipped scenario.

use std::path::Path;

use bench_runner::planning;
use bench_runner::scenario::Scenario;

#[test]
fn the_examples_of_the_scenario_reference_can_be_planned() {
    let blocks = include_str!("../../docs/scenario.md").split("```yaml\n").skip(1);
    let examples: Vec<_> = blocks.filter_map(|block| block.split("```").next()).collect();
    assert_eq!(examples.len(), 4);

    let log = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&log, "created_at,sku\n2025-11-11 20:00:00,A\n2025-11-11 20:02:01,B\n").unwrap();
    for example in examples {
        let example = &example.replace("orders.csv", log.path().to_str().unwrap());
        let head = "name: x\nstrategies: [redis-lua]\nworkloads: [lock-only]\n";
        let text = [if example.starts_with("name:") { "" } else { head }, example].concat();
        let scenario = Scenario::parse("scenario.md", &text, &|_| Some("value".to_owned()));
        if let Err(errors) = planning::plan(&scenario) {
            panic!("this scenario cannot be planned:\n{text}\n{errors:#?}");
        }
    }
}

#[test]
fn the_index_lists_every_scenario() {
    let index = include_str!("../../scenarios/README.md");
    for entry in Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios").read_dir().unwrap() {
        let file = entry.unwrap().file_name().into_string().unwrap();
        assert!(
            file == "README.md" || index.contains(&format!("({file})")),
            "scenarios/README.md lacks {file}"
        );
    }
}
