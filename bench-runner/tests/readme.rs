//! The scenarios in the READMEs are valid, and the index lists every shipped scenario.

use std::path::Path;

use bench_runner::plan::Plan;
use bench_runner::scenario::Scenario;

fn plan_examples(file: &str, page: &str) {
    let blocks: Vec<&str> = page.split("```yaml\n").skip(1).collect();
    assert!(!blocks.is_empty(), "{file} shows no scenario");
    for block in blocks {
        let text = block.split("```").next().expect("a block has an end");
        let scenario = Scenario::parse(file, text, &|_| None);
        if let Err(errors) = Plan::from_scenario(&scenario) {
            panic!("{file}: this scenario cannot be planned:\n{text}\n{errors:#?}");
        }
    }
}

#[test]
fn scenario_of_the_readme_can_be_planned() {
    plan_examples("README.md", include_str!("../../README.md"));
}

#[test]
fn scenario_of_the_chinese_readme_can_be_planned() {
    plan_examples("README.zh-CN.md", include_str!("../../README.zh-CN.md"));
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
