//! The flags that several commands share.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args};
use reports::model::View;
use system::failure::Misuse;
use system::machine::Machine;
use trials::fleet::broker::BrokerArgs;

use crate::planning::overlap::default_jobs;

#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct Details {
    /// Print every metric and finding after the summary.
    #[arg(id = "details", long)]
    wanted: bool,
}

#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct Exec {
    /// Let the scenario run its own code: a `command`, and a server's `binary` or `config`.
    #[arg(id = "allow-exec", long)]
    pub(super) allowed: bool,
}

#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct Hosts {
    /// Spread the load over this many machines that run `lockbench host`.
    #[arg(id = "hosts", long, value_name = "N", value_parser = host_count())]
    pub(super) count: Option<u32>,
}

#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct Jobs {
    /// Run at most this many trials at once; 3 for each core by default. Only trials that do not
    /// disturb each other overlap.
    #[arg(id = "jobs", long, value_name = "N", env = "LOCKBENCH_JOBS", value_parser = clap::value_parser!(u16).range(1..=64))]
    most: Option<u16>,
}

impl Jobs {
    pub(super) fn most(self) -> usize {
        self.most.map_or_else(|| default_jobs(Machine::this()), usize::from)
    }
}

impl Details {
    /// `view`, with or without the details.
    pub(super) const fn of(self, view: View) -> View {
        View { details: self.wanted, ..view }
    }
}

pub(super) fn host_count() -> clap::builder::RangedI64ValueParser<u32> {
    clap::value_parser!(u32).range(1..=1_000)
}

// Where `run` and `capacity` generate load, and whether the scenario may run its own code.
#[derive(Debug, Args)]
pub(crate) struct LaunchFlags {
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    exec: Exec,
    #[command(flatten)]
    hosts: Hosts,
    #[command(flatten)]
    broker: BrokerArgs,
}

/// Where a run generates its load, and whether its scenario may run its own code.
#[derive(Default)]
pub(crate) struct Launch {
    pub(super) jobs: Jobs,
    pub(super) exec: Exec,
    pub(super) hosts: Hosts,
    pub(super) broker: Option<BrokerArgs>,
    /// The NATS flags as typed, except those whose value may contain a secret.
    pub(super) broker_flags: Vec<String>,
}

impl LaunchFlags {
    /// Rejects NATS flags without `--hosts`. `command` tells which flags were typed.
    pub(super) fn checked(&self, command: &ArgMatches) -> Result<Launch, Misuse> {
        let of_broker = BrokerArgs::augment_args(clap::Command::new(""));
        let mut typed = of_broker.get_arguments().filter(|flag| {
            command.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine)
        });

        let mut launch =
            Launch { jobs: self.jobs, exec: self.exec, hosts: self.hosts, ..Launch::default() };
        if self.hosts.count.is_some() {
            let as_typed = |flag: &Arg| {
                let value = command.get_raw(flag.get_id().as_str())?.next()?.to_str()?;
                (!value.contains(['@', '?'])).then_some(format!("--{}={value}", flag.get_long()?))
            };
            launch.broker_flags = typed.filter_map(as_typed).collect();
            launch.broker = Some(self.broker.clone());
        } else if let Some(flag) = typed.next() {
            let flag = flag.get_long().unwrap_or_default();
            return Err(Misuse(format!("--{flag} needs --hosts N")));
        }
        Ok(launch)
    }
}
