//! The flags that the released argument structs have no fields for. A command lists each of these
//! types with [`of`], and reads it from its matches.

use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, FromArgMatches};
use results::text::lang::Lang;

use crate::failure::Misuse;
use crate::fleet::broker::BrokerArgs;
use crate::os::language;

/// The flags of `T`.
pub(super) fn of<T: Args>() -> Vec<Arg> {
    let unordered = clap::Command::new("").next_display_order(None);
    T::augment_args(unordered).get_arguments().cloned().collect()
}

#[derive(Args)]
pub(super) struct Global {
    /// Log each step to standard error; -vv adds details. LOCKBENCH_LOG selects targets.
    #[arg(long, short, global = true, action = ArgAction::Count)]
    #[expect(clippy::doc_markdown, reason = "this is help text")]
    pub(super) verbose: u8,
    /// Language of the output: en or zh. By default that of LC_ALL, LC_MESSAGES or LANG.
    #[arg(long, value_name = "LANG", global = true)]
    #[arg(value_parser = |tag: &str| language::of_tag(tag).ok_or("expected `en` or `zh`"))]
    #[expect(clippy::doc_markdown, reason = "this is help text")]
    pub(super) lang: Option<Lang>,
}

#[derive(Debug, Args)]
pub(crate) struct Details {
    /// Print every metric and finding after the summary.
    #[arg(id = "details", long)]
    pub(super) wanted: bool,
}

#[derive(Debug, Default, Args)]
pub(crate) struct Exec {
    /// Let the scenario run its own code: a `command`, and a server's `binary` or `config`.
    #[arg(id = "allow-exec", long)]
    pub(super) allowed: bool,
}

#[derive(Default, Args)]
pub(crate) struct Hosts {
    /// Spread the load over this many machines that run `lockbench host`.
    #[arg(id = "hosts", long, value_name = "N", value_parser = host_count())]
    pub(super) count: Option<u32>,
}

pub(super) fn host_count() -> clap::builder::RangedI64ValueParser<u32> {
    clap::value_parser!(u32).range(1..=1_000)
}

#[derive(Default, Args)]
pub(crate) struct RunFlags {
    /// Record the commands and replies through proxies, and show them with each violation.
    #[arg(id = "trace-wire", long)]
    pub(super) trace_wire: bool,
    /// Try remedies on each cell that misses its SLO or has closed-loop load, and report their effects.
    #[arg(long)]
    pub(super) advise: bool,
    /// Check out this git commit in ./base for the run, and audit the change against it.
    #[arg(long, value_name = "REF", conflicts_with = "hosts")]
    pub(super) base: Option<String>,
    /// Do not add the gate `new-defects == 0` for --base.
    #[arg(id = "no-audit", long, requires = "base")]
    pub(super) no_audit: bool,
}

#[derive(Default, Args)]
pub(crate) struct InitFlags {
    /// Take the request of an application from this curl command; `-` reads it from standard input.
    #[arg(long, value_name = "COMMAND")]
    pub(super) curl: Option<String>,
}

// Where `run` and `capacity` generate load, and whether the scenario may run its own code.
#[derive(Default, Args)]
pub(crate) struct Launch {
    #[command(flatten)]
    pub(super) exec: Exec,
    #[command(flatten)]
    pub(super) hosts: Hosts,
    #[arg(skip)]
    pub(super) broker: Option<BrokerArgs>,
    /// The NATS flags as typed, except those whose value may contain a secret.
    #[arg(skip)]
    pub(super) broker_flags: Vec<String>,
}

impl Launch {
    /// Reads it from a command that also has the flags of [`BrokerArgs`].
    pub(super) fn with_broker(command: &ArgMatches) -> anyhow::Result<Self> {
        let mut launch = Self::from_arg_matches(command)?;
        let mut typed = of::<BrokerArgs>().into_iter().filter(|flag| {
            command.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine)
        });

        if launch.hosts.count.is_some() {
            let as_typed = |flag: Arg| {
                let value = command.get_raw(flag.get_id().as_str())?.next()?.to_str()?;
                (!value.contains(['@', '?'])).then_some(format!("--{}={value}", flag.get_long()?))
            };
            launch.broker_flags = typed.filter_map(as_typed).collect();
            launch.broker = Some(BrokerArgs::from_arg_matches(command)?);
        } else if let Some(flag) = typed.next() {
            let flag = flag.get_long().unwrap_or_default();
            return Err(Misuse(format!("--{flag} needs --hosts N")).into());
        }
        Ok(launch)
    }
}
