//! `lockbench explain`: prints the reference page of one name.

use crate::cli::arguments::ExplainArgs;
use crate::cli::docs::account_pages;
use crate::cli::docs::glossary::{Word, all, find};
use crate::cli::usage::Misuse;
use crate::exit::Exit;
use crate::os::language::lang;
use crate::os::terminal::print;
use results::gate::metric_names;
use results::report::columns::renamed;
use results::text::nearest::nearest;

/// Prints the page.
pub fn run(args: &ExplainArgs) -> anyhow::Result<Exit> {
    let name = args.name.join(" ");
    let mut found = find(&name);
    found.extend(renamed(&name).into_iter().flat_map(find));

    let mut pages: Vec<String> = found.iter().map(Word::page).collect();
    pages.extend(account_pages::page(&name, lang()));
    if pages.is_empty() {
        let words = all().into_iter().map(|word| word.name);
        let words: Vec<String> = words.chain(metric_names()).collect();
        let mut names: Vec<&str> = account_pages::names().collect();
        names.extend(words.iter().map(String::as_str));
        let hint = nearest(&name, &names).map_or_else(
            || "`lockbench list` shows every name".to_owned(),
            |near| format!("did you mean `{near}`?"),
        );
        return Err(Misuse(format!("unknown name `{name}`; {hint}")).into());
    }

    print(&pages.join("\n"))?;
    Ok(Exit::Pass)
}
