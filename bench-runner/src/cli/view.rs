//! `--lang`, `--details` and `--allow-exec`. They are not fields of the argument structs, which programs construct.

use clap::{Arg, ArgAction, ArgMatches};
use results::report::model::View;
use results::text::lang::Lang;

pub(super) fn lang() -> Arg {
    Arg::new("lang")
        .long("lang")
        .value_name("LANG")
        .value_parser(["en", "zh"])
        .default_value("en")
        .help("Language of the report")
}

pub(super) fn details() -> Arg {
    Arg::new("details")
        .long("details")
        .action(ArgAction::SetTrue)
        .help("Print every metric and finding after the summary")
}

pub(super) fn chosen(matches: &ArgMatches) -> View {
    let mut view = View::default();
    if let Some((_, command)) = matches.subcommand() {
        view.details = matches!(command.try_get_one("details"), Ok(Some(true)));
        if matches!(command.try_get_one::<String>("lang"), Ok(Some(lang)) if lang == "zh") {
            view.lang = Lang::Zh;
        }
    }
    view
}

pub(super) fn allow_exec() -> Arg {
    Arg::new("allow-exec").long("allow-exec").action(ArgAction::SetTrue).help("Let the scenario run its own code: `external` commands, and a server's `binary` or `config`")
}

pub(super) fn allows_exec(matches: &ArgMatches) -> bool {
    matches
        .subcommand()
        .is_some_and(|(_, command)| matches!(command.try_get_one("allow-exec"), Ok(Some(true))))
}
