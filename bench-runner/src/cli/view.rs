//! The flags `--verbose`, `--lang`, `--details`, `--allow-exec`, `--trace-wire`, `--base`,
//! `--hosts` and those for NATS. They are defined apart from the argument structs, because adding a
//! field to those public structs would break code that constructs them.

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, FromArgMatches};
use results::report::commands::TRACE_WIRE;
use results::report::model::View;
use results::text::lang::Lang;

use crate::fleet::broker::BrokerArgs;
use crate::os::language;

pub(super) fn verbose() -> Arg {
    Arg::new("verbose")
        .long("verbose")
        .short('v')
        .global(true)
        .action(ArgAction::Count)
        .help("Log each step to standard error; -vv adds details. LOCKBENCH_LOG selects targets")
}

pub(super) fn lang() -> Arg {
    Arg::new("lang")
        .long("lang")
        .value_name("LANG")
        .global(true)
        .value_parser(|tag: &str| language::of_tag(tag).ok_or("expected `en` or `zh`"))
        .help("Language of the output: en or zh. By default that of LC_ALL, LC_MESSAGES or LANG")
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
    }
    let asked = matches.get_one::<Lang>("lang").copied();
    view.lang = asked.unwrap_or_else(|| language::of_locale(|name| std::env::var(name).ok()));
    view
}

pub(super) fn allow_exec() -> Arg {
    Arg::new("allow-exec").long("allow-exec").action(ArgAction::SetTrue).help(
        "Let the scenario run its own code: `external` commands, and a server's `binary` or \
         `config`",
    )
}

pub(super) fn trace_wire() -> Arg {
    Arg::new(TRACE_WIRE).long(TRACE_WIRE).action(ArgAction::SetTrue).help(
        "Record the Redis commands and replies through proxies, and show them with each violation",
    )
}

pub(super) fn base() -> Arg {
    Arg::new("base")
        .long("base")
        .value_name("REF")
        .conflicts_with("hosts")
        .help("Check out this git commit in ./base for the run, and remove it afterwards")
}

pub(super) fn host_count() -> clap::builder::RangedI64ValueParser<u32> {
    clap::value_parser!(u32).range(1..=1_000)
}

pub(super) fn hosts() -> Arg {
    Arg::new("hosts")
        .long("hosts")
        .value_name("N")
        .value_parser(host_count())
        .help("Spread the load over this many machines that run `lockbench host`")
}

pub(super) fn broker() -> Vec<Arg> {
    BrokerArgs::augment_args(clap::Command::new("")).get_arguments().cloned().collect()
}

/// The flags that say where `run` and `capacity` generate load, whether it is recorded, and whether
/// the scenario may run its own code.
#[derive(Default)]
pub(crate) struct Launch {
    pub(super) allow_exec: bool,
    pub(super) trace_wire: bool,
    pub(super) base: Option<String>,
    pub(super) hosts: Option<u32>,
    pub(super) broker: Option<BrokerArgs>,
    /// The NATS flags as typed, except those whose value may contain a secret.
    pub(super) broker_flags: Vec<String>,
}

pub(super) fn launch(matches: &ArgMatches) -> Result<Launch, clap::Error> {
    let hosts = matches.subcommand().and_then(|(_, it)| it.try_get_one("hosts").ok()?.copied());
    let flag = |(_, it): (_, &ArgMatches)| matches!(it.try_get_one("allow-exec"), Ok(Some(true)));
    let allow_exec = matches.subcommand().is_some_and(flag);
    let Some(("run" | "capacity", command)) = matches.subcommand() else {
        return Ok(Launch { allow_exec, hosts, ..Launch::default() });
    };
    let trace_wire = matches!(command.try_get_one(TRACE_WIRE), Ok(Some(true)));
    if trace_wire && hosts.is_some() {
        return Err(clap::Error::raw(
            ErrorKind::ArgumentConflict,
            "--trace-wire cannot be used with --hosts: load hosts do not record their traffic; \
             run the scenario on one machine\n",
        ));
    }

    let typed =
        |flag: &Arg| command.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine);
    if let Some(flag) = broker().into_iter().find(typed).filter(|_| hosts.is_none()) {
        return Err(clap::Error::raw(
            ErrorKind::MissingRequiredArgument,
            format!("--{} needs --hosts N\n", flag.get_long().unwrap_or_default()),
        ));
    }
    let as_typed = |flag: Arg| {
        let value = command.get_raw(flag.get_id().as_str())?.next()?.to_str()?;
        (!value.contains(['@', '?'])).then_some(format!("--{}={value}", flag.get_long()?))
    };
    Ok(Launch {
        broker_flags: broker().into_iter().filter(typed).filter_map(as_typed).collect(),
        allow_exec,
        trace_wire,
        base: command.try_get_one("base").ok().flatten().cloned(),
        hosts,
        broker: hosts.and(Some(BrokerArgs::from_arg_matches(command)?)),
    })
}
