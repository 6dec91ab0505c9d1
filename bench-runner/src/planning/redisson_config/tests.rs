use proptest::prelude::proptest;
use serde_json::Value;

use super::*;

fn read(path: &str, text: &str) -> Result<Settings, Problem> {
    Settings::read(path, text, &|name| (name == "SET").then(|| "7".to_owned()))
}

#[test]
fn each_file_gives_its_settings_or_its_error() {
    let cases: Vec<Value> = serde_saphyr::from_str(include_str!("cases.yaml")).unwrap();
    assert!(cases.len() > 20);
    for case in cases {
        let path = case["path"].as_str().unwrap_or("team.yml");
        for line_end in ["\n", "\r\n"] {
            match read(path, &case["config"].as_str().unwrap().replace('\n', line_end)) {
                Ok(Settings { text, .. }) => {
                    let line = usize::try_from(case["line"].as_u64().unwrap_or(1)).unwrap();
                    let expected = case["settings"].as_str().unwrap_or("an error");
                    assert_eq!(text, "\n".repeat(line - 1) + expected, "{case}");
                }
                Err(problem) => {
                    let shown = format!("{}; {}", problem.located(path), problem.remedy);
                    let expected = case["error"].as_str().unwrap_or("no error");
                    assert!(shown.contains(expected) && !shown.contains("hush"), "{shown}\n{case}");
                }
            }
        }
    }
}

#[test]
fn placeholders_that_multiply_each_other_are_cut_off() {
    let text = format!("a={}\nredisson.config=threads: ${{a}}", "${a}".repeat(200));
    assert_eq!(read("a.properties", &text).err().unwrap().located("a"), "a: invalid YAML");
}

proptest! {
    #[test]
    fn no_text_makes_reading_panic(
        text in r"(spring|redisson\.config|\$\{|: @|---|\\u|[-a密:=|#{}\\. \n\r]){0,16}",
    ) {
        for path in ["a.yml", "a.properties"] {
            drop(read(path, &text));
        }
    }
}
