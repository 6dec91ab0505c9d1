//! The generated pages and the schema of run.json are up to date.

use std::path::Path;

use test_servers::assert_file_is_current;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the crate is in a workspace")
}

#[test]
fn generated_pages_are_up_to_date() {
    for (path, text) in bench_runner::cli::docs::generated_docs::pages() {
        assert_file_is_current(&root().join(path), &text);
    }
}

#[test]
fn run_schema_is_up_to_date() {
    let schema = serde_json::to_string_pretty(&results::run::file::schema()).unwrap() + "\n";
    assert_file_is_current(&root().join("docs/run.schema.json"), &schema);
}
