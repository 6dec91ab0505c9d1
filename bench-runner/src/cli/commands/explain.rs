//! `lockbench explain`: prints the reference page of one name.

use reports::columns::unabbreviated;
use results::gate::metric_names;
use system::exit::Exit;
use system::language::lang;
use system::terminal::print;
use text::nearest::nearest;

use crate::cli::arguments::ExplainArgs;
use crate::cli::docs::account_pages;
use crate::cli::docs::glossary::{Word, all, find};
use crate::cli::usage::Misuse;

const STOP_ON: &str = "stop-on";

const STOP_ON_PAGE: &str = "\
stop-on (scenario key)
ends the load early to protect a shared server, and fails the run with exit code 1

  stop-on: timeout-share > 20% for 10s
  stop-on: [error-share > 5%, p99 > 2s for 5s]

A rule is METRIC > VALUE [for DURATION], and `for` is 3s by default. METRIC is timeout-share,
error-share, p50, p90, p95, p99, p999 or max, over the requests of the last second. A percentile includes
failed requests and those that still wait, so it also detects a server that answers nothing.

The load stops once a rule has held for that long, with at least 5 failed or slow requests. The
warm-up counts too. The trial is still checked and saved, and no further one starts.
";

/// Prints the page.
pub(crate) fn run(args: &ExplainArgs) -> anyhow::Result<Exit> {
    let name = args.name.join(" ");
    let mut found = find(&name);
    found.extend(unabbreviated(&name).into_iter().flat_map(find));

    let mut pages: Vec<String> = found.iter().map(Word::page).collect();
    pages.extend(account_pages::page(&name, lang()));
    if name == STOP_ON {
        pages.push(STOP_ON_PAGE.to_owned());
    }
    if pages.is_empty() {
        let words = all().into_iter().map(|word| word.name);
        let words: Vec<String> = words.chain(metric_names()).collect();
        let mut names: Vec<&str> = account_pages::names().chain([STOP_ON]).collect();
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
