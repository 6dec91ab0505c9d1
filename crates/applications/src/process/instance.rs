//! One instance of an application. The first also has the companions in `processes`, which share
//! its proxies, and stop and start with it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use agents::drivers::process::DriverProcess;
use anyhow::{Result, bail, ensure};
use itertools::Itertools as _;
use nix::sys::signal::Signal;
use server_setup::port::free_port;
use strategies::application::redaction::Redactor;
use strategies::clock::Moment;
use system::group_guard::GroupGuard;
use system::process::Process;
use system::{local_ports, terminal};
use text::message::text;
use tokio::net::TcpStream;
use tokio::time::sleep;

use crate::process::launch::Launch;
use crate::process::redirect::check_process;
use crate::process::routes::{Routes, Suspects, name};

const POLL: Duration = Duration::from_millis(50);

/// After this time, the user is told what a start is waiting for.
pub(crate) const NOTICE_AFTER: Duration = Duration::from_secs(10);

pub struct Instance {
    /// The processes are declared before `routes`, so that they are dropped first and do not log
    /// the end of their proxies.
    process: Option<DriverProcess>,
    companions: BTreeMap<String, DriverProcess>,
    /// Whether the process that listens is outside the process group of `command`.
    has_left_group: bool,
    /// The group of that process, if it is a descendant.
    stray: Option<GroupGuard>,
    /// Set once the instance listens. From then on, its log may have the data of users.
    redactor: Option<Arc<Redactor>>,
    port: u16,
    pub(crate) url: String,
    /// When the instance began to listen.
    pub(crate) listens_since: Moment,
    /// The end of `start-timeout`. Until then, the instance may answer with errors.
    pub ready_by: Moment,
    pub routes: Routes,
}

fn group_of(process: &DriverProcess) -> Option<Process> {
    Some(Process::now(process.pid)?.with_group(Some(process.group())))
}

impl Instance {
    pub(crate) fn new(routes: Routes) -> Result<Self> {
        Ok(Self {
            process: None,
            companions: BTreeMap::new(),
            has_left_group: false,
            stray: None,
            redactor: None,
            port: free_port()?,
            url: String::new(),
            listens_since: Moment::NEVER,
            ready_by: Moment::NEVER,
            routes,
        })
    }

    pub fn is_running(&self) -> bool {
        self.process.is_some() && self.exit().is_none()
    }

    /// Starts the processes of the instance, and waits until it listens.
    pub(crate) async fn start(&mut self, launch: &Launch) -> Result<()> {
        self.kill();
        self.routes.restore(launch);

        let limit = launch.application.start_timeout.0;
        self.ready_by = Moment::now() + limit;
        let command = &launch.application.command;
        let log_name = name(self.routes.instance);
        self.process = Some(self.routes.spawn(launch, command, self.port, &log_name)?);
        self.start_companions(launch)?;

        self.url = match self.wait_until_listening(limit).await {
            Ok(url) => url,
            Err(why) => {
                let mut lines = vec![self.with_log(&why.to_string()).await];
                lines.extend(self.bypass(Suspects::All));
                bail!(lines.join("\n"));
            }
        };
        self.listens_since = Moment::now();
        self.redactor = Some(Arc::clone(&launch.redactor));

        // A companion may have exited because the instance had not yet created its tables.
        self.start_companions(launch)?;
        self.inspect_listener(launch)
    }

    /// Finds the process group that listens on the port, and fails if `redirect` has no effect on
    /// the process that does.
    fn inspect_listener(&mut self, launch: &Launch) -> Result<()> {
        let port = self.port;
        let listens = |process: &Process| {
            local_ports::to(0, *process).is_ok_and(|ports| ports.contains(&port))
        };

        self.has_left_group = !self.group().iter().any(listens);
        let stray = if self.has_left_group {
            self.group().into_iter().flat_map(Process::groups_below).find(listens)
        } else {
            None
        };
        self.stray = stray.map(|leader| GroupGuard::new(leader.pid().unsigned_abs()));

        if launch.application.redirect.is_empty() {
            return Ok(());
        }
        let members = stray.or(self.group()).into_iter().flat_map(Process::members);
        members
            .filter(|pid| Process::now(pid.unsigned_abs()).iter().any(listens))
            .try_for_each(check_process)
    }

    /// Starts the companions that are not running, if this is the first instance.
    fn start_companions(&mut self, launch: &Launch) -> Result<()> {
        if self.routes.instance != 0 {
            return Ok(());
        }
        for (name, command) in &launch.application.processes {
            if self.companions.get(name).is_none_or(|process| process.ended().is_some()) {
                let process = self.routes.spawn(launch, command, free_port()?, name)?;
                self.companions.insert(name.clone(), process);
            }
        }
        Ok(())
    }

    pub fn signal(&self, signal: Signal) -> Result<()> {
        self.ensure_in_group()?;
        let mut groups = self.process.iter().chain(self.companions.values()).filter_map(group_of);
        Ok(groups.try_for_each(|group| group.signal(signal))?)
    }

    /// Waits until the instance accepts connections, and returns its base URL.
    async fn wait_until_listening(&self, limit: Duration) -> Result<String> {
        let mut notice = Moment::now() + NOTICE_AFTER;
        let count_port = self.port;

        // Describes the other ports that the instance listens on, if there are any.
        let elsewhere = || {
            let ports = local_ports::select(0, &self.sockets())
                .iter()
                .filter(|port| **port != count_port)
                .join(", ");
            (!ports.is_empty()).then(|| text!("app-other-port", ports, count_port))
        };

        loop {
            for host in ["127.0.0.1", "[::1]"].map(|ip| format!("{ip}:{count_port}")) {
                if TcpStream::connect(&host).await.is_ok() {
                    return Ok(format!("http://{host}"));
                }
            }

            if let Some(what) = self.process.as_ref().and_then(DriverProcess::ended) {
                bail!(text!("app-ended", what));
            }
            if Moment::now() > self.ready_by {
                bail!(elsewhere().unwrap_or_else(|| text!(
                    "app-not-listening",
                    count_port,
                    count = limit.as_secs()
                )));
            }

            if Moment::now() > notice {
                match elsewhere() {
                    Some(why) => {
                        self.announce_wait(&why);
                        notice = Moment::NEVER;
                    }
                    None => notice = notice + NOTICE_AFTER,
                }
            }
            sleep(POLL).await;
        }
    }

    /// Tells the user `why` the instance is still being waited for.
    pub(crate) fn announce_wait(&self, why: &str) {
        let count = self.ready_by.since(Moment::now()).as_secs();
        terminal::tell(&text!("app-still-starting", count, name = name(self.routes.instance), why));
    }

    /// Describes how the instance or a companion exited; `None` while they are running, or after
    /// they were killed.
    pub fn exit(&self) -> Option<String> {
        let own = self.process.as_ref()?.ended().map(|what| text!("app-ended", what));
        own.or_else(|| {
            self.companions.iter().find_map(|(name, process)| {
                Some(text!("app-companion-ended", name, what = process.ended()?))
            })
        })
    }

    /// `problem` with the name of this instance, and the lines of a log that may explain it.
    pub async fn with_log(&self, problem: &str) -> String {
        let ended = self
            .process
            .iter()
            .chain(self.companions.values())
            .find(|process| process.ended().is_some());
        let Some(process) = ended.or(self.process.as_ref()) else { return problem.to_owned() };
        let name = name(self.routes.instance);
        let path = process.log.display();
        let errors = process.logged_errors().await;
        let errors = self.redactor.as_ref().map(|it| it.message(&errors)).unwrap_or(errors);
        text!("app-instance-failed", name, why = problem, path) + &errors
    }

    pub fn kill(&mut self) {
        self.process = None;
        self.stray = None;
        self.companions.clear();
    }

    /// The remote and the local port of each of its sockets.
    fn sockets(&self) -> BTreeSet<(u16, u16)> {
        self.group().and_then(|group| local_ports::connections(group).ok()).unwrap_or_default()
    }

    /// See [`Routes::bypass`].
    pub(crate) fn bypass(&self, suspects: Suspects) -> Option<String> {
        let sockets = self.sockets();
        let listening = local_ports::select(0, &sockets);

        // Leave out the connections that the instance has accepted, and those to itself.
        let outgoing = sockets.iter().filter(|(remote, local)| {
            !listening.contains(local)
                && sockets.iter().all(|(_, other_local)| other_local != remote)
        });
        self.routes.bypass(&outgoing.map(|(remote, _)| *remote).collect_vec(), suspects)
    }

    /// Fails if a signal to its group would miss the process that listens.
    pub fn ensure_in_group(&self) -> Result<()> {
        ensure!(!self.has_left_group, text!("app-left-group"));
        Ok(())
    }

    /// Whether any process in the instance's group has loaded a JVM.
    pub fn is_on_jvm(&self) -> bool {
        let has_jvm = |pid| {
            std::fs::read_to_string(format!("/proc/{pid}/maps"))
                .is_ok_and(|maps| maps.contains("/libjvm.so"))
        };
        self.group().into_iter().flat_map(Process::members).any(has_jvm)
    }

    /// The process groups of its companions.
    pub fn companion_groups(&self) -> impl Iterator<Item = i32> {
        self.companions.values().map(DriverProcess::group)
    }

    /// The id of its process group.
    pub fn group_id(&self) -> Option<i32> {
        self.process.as_ref().map(DriverProcess::group)
    }

    /// Its process group.
    pub fn group(&self) -> Option<Process> {
        group_of(self.process.as_ref()?)
    }
}
