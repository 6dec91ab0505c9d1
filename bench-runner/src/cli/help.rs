//! Prints what the argument parser answers instead of a command: help, the version, or an error.

use std::ffi::OsString;

use clap::CommandFactory as _;
use itertools::Itertools as _;
use system::{language, terminal};
use text::escape::for_terminal;
use text::lang::Lang;

use crate::cli::arguments::Arguments;
use crate::cli::command_groups::grouped;
use crate::cli::usage::variable;

/// Prints `answer` in the language that `arguments` or the locale choose. A failure to print is
/// ignored, because there is nowhere left to report it.
pub(super) fn print(answer: &clap::Error, arguments: &[OsString]) {
    let lang = flagged(arguments).unwrap_or_else(|| language::of_locale(variable));
    language::choose(lang);

    // Only an answer needs the groups, so the first parse, which every process does, has none.
    let answer_of = |program| grouped(program).try_get_matches_from(arguments).err();
    let with_groups = answer_of(Arguments::command());
    let answer = with_groups.as_ref().unwrap_or(answer);

    let english = answer.to_string();
    if lang == Lang::En && for_terminal(&english) == english {
        let _ = answer.print();
        return;
    }

    // A message is recognised only if it is not wrapped.
    let unwrapped = answer_of(Arguments::command().term_width(0));
    let english = unwrapped.map_or(english, |answer| answer.to_string());
    let text = english.split('\n').map(translated).join("\n");
    if answer.use_stderr() {
        terminal::note(&text);
    } else {
        let _ = terminal::print(&text);
    }
}

/// The value of `--lang`, which the parser does not return with its help.
fn flagged(arguments: &[OsString]) -> Option<Lang> {
    let words = arguments.iter().filter_map(|argument| argument.to_str());
    let mut words = words.take_while(|word| *word != "--").flat_map(|word| word.splitn(2, '='));
    words.find(|word| *word == "--lang").and(words.next()).and_then(language::of_tag)
}

/// Translates the last column of `line`. The earlier columns hold the names of commands and flags.
fn translated(line: &str) -> String {
    let (names, text) = line.split_at(line.rfind("  ").map_or(0, |gap| gap + 2));
    names.to_owned() + &language::show_usage(text)
}
