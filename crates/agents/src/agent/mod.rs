//! `lockbench agent`: a process that generates load. It reads its assignment and commands as JSON
//! lines on standard input, and reports on standard output. `docs/agent-protocol.md` describes both
//! for agents in other languages.
//!
//! This file is the agent's side. It starts a thread for each instance, which runs the load
//! generator of the crate `generator`, and reports when all are ready. Its main thread then passes
//! commands on to the instances, reports progress, samples the CPU time, and sums the totals of
//! the instances for the final report. An agent whose first line is a greeting is `directed`
//! instead: it makes single lock calls on request.
//!
//! On the controller's side, `Agents` in `pool` holds the `AgentProcess`es of one trial. It sends
//! them the commands of `protocol`, turns their output into `News`, and lets faults pause or kill
//! them. In a distributed trial, the pools of all hosts share state through a `Relay`.

mod arrivals_file;
mod cpu;
pub mod directed;
pub mod pool;
pub mod process;
pub mod protocol;
pub mod relay;
mod totals;

use std::io::{BufRead, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use generator::early_end::EarlyEnd;
use generator::instance::{Ended, Wish};
use generator::launcher::Launcher;
use generator::turns::{Step, Turns};
use history::arrivals::visits::Visits;
use history::instruments::responses::Responses;
use history::session_timeout::SessionTimeout;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use strategies::clock::Moment;
use strategies::probe::Point;
use system::exit::Exit;
use system::terminal;
use system::wall_clock::own_offset;
use text::message::text;
use tokio::runtime::{Builder, LocalOptions};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval};
use workloads::session::recorder::Gauge;
use workloads::session::trap::Trap;

use crate::agent::cpu::{CpuWindow, cpu_us};
use crate::agent::directed::protocol::GREETING;
use crate::agent::protocol::{Assignment, Done, FirstLine, Keys, Order, Progress, Report};

/// How long operations in flight may continue after a stop command.
const STOP_WITHIN: Duration = Duration::from_secs(1);

/// How often progress is reported.
const PROGRESS_EVERY: Duration = Duration::from_millis(250);

/// How often the agent looks for its first acquisition, and for operations to count.
const POLL_EVERY: Duration = Duration::from_millis(10);

/// The version of the protocol that this agent speaks.
const FORMAT: u32 = 1;

/// Reads an assignment from standard input and runs it to completion.
pub fn run() -> Exit {
    let outcome = prepare().and_then(|line| {
        if line.trim_end() == GREETING { run_directed() } else { run_load(&line) }
    });
    match outcome {
        Ok(()) => Exit::Pass,
        Err(error) => {
            // The controller may already have exited.
            let _ = send_report(&Report::Failed(format!("{error:#}")));
            terminal::error(&error);
            Exit::Environment
        }
    }
}

/// Sets the process up, and returns the first line.
fn prepare() -> Result<String> {
    die_with_parent()?;
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
    if soft < hard {
        setrlimit(Resource::RLIMIT_NOFILE, hard, hard)?;
    }

    let mut line = String::new();
    std::io::stdin().lock().read_line(&mut line)?;
    Ok(line)
}

fn run_directed() -> Result<()> {
    let runtime = Builder::new_current_thread().enable_all().build_local(LocalOptions::default())?;
    runtime.block_on(directed::server::serve(read_lines(|line| line)?))
}

fn run_load(line: &str) -> Result<()> {
    // The line may carry credentials, so the error must not quote it.
    let first: FirstLine = serde_json::from_str(line).map_err(|error| {
        anyhow!("the first line is not a valid assignment (column {})", error.column())
    })?;
    let format = first.assignment.format;
    if format != FORMAT {
        return Err(anyhow!("unsupported protocol format {format}, expected {FORMAT}"));
    }

    let runtime = Builder::new_current_thread().enable_all().build()?;
    let done = runtime.block_on(run_assignment(first));
    // The thread that reads standard input may wait for a line that never comes.
    runtime.shutdown_background();
    send_report(&Report::Done(done?))
}

/// Kills this process when the controller dies, since nothing else would stop it.
#[cfg(target_os = "linux")]
fn die_with_parent() -> Result<()> {
    use nix::sys::prctl::set_pdeathsig;
    use nix::sys::signal::Signal;
    Ok(set_pdeathsig(Signal::SIGKILL)?)
}

#[cfg(not(target_os = "linux"))]
fn die_with_parent() -> Result<()> {
    Ok(())
}

/// A message from an instance's thread to the agent's main thread.
enum InstanceEvent {
    Ready(Arc<Gauge>, Option<SessionTimeout>),
    Ended(Box<Ended>),
    Failed(anyhow::Error),
}

/// The state of a running agent.
struct Agent {
    assignment: Arc<Assignment>,
    wish: watch::Sender<Wish>,
    trap: Arc<Trap>,
    rounds: watch::Sender<Keys>,
    gauges: Vec<Arc<Gauge>>,
    session_timeout: Option<SessionTimeout>,
    ended: Vec<Ended>,
    cpu: CpuWindow,
    early_end: EarlyEnd,
    has_acquired: bool,
    /// The last number of served operations that it reported; `None` unless it counts them.
    served: Option<u64>,
    /// The last responses that it reported; `None` unless it reports them.
    responses: Option<Responses>,
    turns: Option<Turns>,
    /// The step of sliced load that its workers have yet to complete.
    step: Option<u64>,
}

async fn run_assignment(first: FirstLine) -> Result<Done> {
    let FirstLine { assignment, contender, sliced, responses, arrivals } = first;
    let assignment = Arc::new(assignment);

    // Ignore SIGINT and SIGTERM, which may be sent to all processes: the controller stops its
    // agents. The handlers stay installed after the drop.
    for kind in [SignalKind::interrupt(), SignalKind::terminate()] {
        drop(signal(kind)?);
    }

    let mut orders = read_orders()?;
    let (sender, mut events) = unbounded_channel();
    let wish = watch::Sender::new(Wish::default());
    let trap = Arc::<Trap>::default();
    let rounds = watch::Sender::new(Keys::Held);

    let cues = contender.then(|| rounds.subscribe());
    let mut launcher =
        Launcher::new(Arc::clone(&assignment), Arc::clone(&trap), wish.subscribe(), cues);
    let turns = sliced.then(|| launcher.take_turns());
    let mut awaits_answers = arrivals.is_some();
    if let Some(path) = arrivals {
        launcher.follow(Visits::open(&path).context("could not read the arrivals")?);
    }
    for &number in &assignment.instances {
        start_instance(launcher.clone(), number, sender.clone())?;
    }

    let mut agent = Agent {
        assignment,
        wish,
        trap,
        rounds,
        gauges: Vec::new(),
        session_timeout: None,
        ended: Vec::new(),
        cpu: CpuWindow::default(),
        early_end: launcher.early_end(),
        has_acquired: false,
        served: None,
        responses: responses.then(Responses::default),
        turns,
        step: None,
    };

    let mut ticks = interval(PROGRESS_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut polls = interval(POLL_EVERY);
    polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let instances = agent.assignment.instances.len();
    while agent.ended.len() < instances {
        tokio::select! {
            line = orders.recv() => agent.handle_line(line)?,
            Some(event) = events.recv() => agent.handle_event(event)?,
            Some(step) = completion(agent.turns.as_ref(), agent.step) => {
                agent.step = None;
                send_report(&Report::Completed(step))?;
            }
            () = agent.early_end.answered_by(instances), if awaits_answers => {
                awaits_answers = false;
                send_report(&Report::Answered)?;
            }
            () = agent.cpu.due() => agent.cpu.sample()?,
            _ = ticks.tick(), if agent.wish.borrow().start.is_some() => {
                send_report(&Report::Progress(agent.progress()?))?;
                agent.report_responses()?;
            }
            _ = polls.tick(), if !agent.has_acquired || agent.served.is_some() => agent.poll()?,
        }
    }

    agent.cpu.finish()?;
    Ok(agent.done())
}

/// Waits until the workers have completed `step`, and returns it. Returns `None` at once if no
/// step is pending.
async fn completion(turns: Option<&Turns>, step: Option<u64>) -> Option<u64> {
    turns?.completion(step?).await;
    step
}

impl Agent {
    /// Handles a command. `None` means that standard input closed, which stops everything
    /// immediately.
    fn handle_line(&mut self, line: Option<Result<Order>>) -> Result<()> {
        match line.transpose()? {
            Some(order) => self.handle_order(order)?,
            None => self.halt(Moment::now()),
        }
        Ok(())
    }

    fn handle_order(&mut self, order: Order) -> Result<()> {
        match order {
            Order::Start(at) => self.start(Moment(at)),
            Order::SetTrap { point, snap } => self.trap.set(point_named(&point)?, snap),
            Order::RemoveTrap => self.trap.remove(),
            Order::TellTime => send_report(&Report::Time(own_offset()?))?,
            Order::Stop => self.halt(Moment::now() + STOP_WITHIN),
            Order::Race { point, token } => {
                self.trap.race(point_named(&point)?, &token, self.assignment.agent);
            }
            Order::Contend(keys) => self.rounds.send_modify(|it| *it = keys),
            Order::Count(from) => {
                self.gauges.iter().for_each(|gauge| gauge.served.start(Moment(from)));
                self.served = Some(0);
            }
            Order::EndWork => self.early_end.end_work(),
            Order::EndWindow => {
                self.early_end.raise();
                self.cpu.finish()?;
            }
            Order::Step(step) => {
                self.step = Some(self.turns.as_ref().context("`step` needs `sliced`")?.begin(step));
                if let Step::Run { start, end } = step {
                    self.cpu.extend(Moment(start), Moment(end));
                }
            }
        }
        Ok(())
    }

    /// Schedules the load to start at `at`. The measured window follows the warm-up.
    fn start(&mut self, at: Moment) {
        let window_start = at + Duration::from_nanos(self.assignment.warmup_ns);
        let window_end = window_start + Duration::from_nanos(self.assignment.measure_ns);

        // Sliced load adds each slice to the CPU window when its step begins.
        if self.turns.is_none() {
            self.cpu.extend(window_start, window_end);
        }
        self.trap.end_at(window_end);
        self.wish.send_modify(|wish| wish.start = Some(at));
    }

    /// Reports what the controller may be waiting for.
    fn poll(&mut self) -> Result<()> {
        if !self.has_acquired && self.gauges.iter().any(|gauge| gauge.granted() > 0) {
            self.has_acquired = true;
            send_report(&Report::Progress(self.progress()?))?;
        }

        let served = self.gauges.iter().map(|gauge| gauge.served.get()).sum();
        // Report in steps of one percent, so that a long trial does not flood the controller.
        if self.served.is_some_and(|reported| served > reported + reported / 100) {
            self.served = Some(served);
            send_report(&Report::Served(served))?;
        }
        Ok(())
    }

    fn report_responses(&mut self) -> Result<()> {
        let Some(reported) = &mut self.responses else { return Ok(()) };
        let now = Moment::now();
        let mut current = Responses::default();
        self.gauges.iter().filter_map(|gauge| gauge.responses(now)).for_each(|it| current.add(&it));
        if current == *reported {
            return Ok(());
        }

        reported.clone_from(&current);
        send_report(&Report::Responses(current))
    }

    /// Tells the instances to stop at `at`, unless they must already stop earlier.
    fn halt(&self, at: Moment) {
        self.wish.send_if_modified(|wish| {
            let sooner = wish.halt.is_none_or(|halt| at < halt);
            if sooner {
                wish.halt = Some(at);
            }
            sooner
        });
    }

    fn handle_event(&mut self, event: InstanceEvent) -> Result<()> {
        match event {
            InstanceEvent::Ready(gauge, session_timeout) => {
                if self.responses.is_some() {
                    gauge.count_responses(self.assignment.clients.workers);
                }
                self.gauges.push(gauge);
                self.session_timeout = self.session_timeout.max(session_timeout);
                if self.gauges.len() == self.assignment.instances.len() {
                    send_report(&Report::Ready)?;
                }
            }
            InstanceEvent::Ended(ended) => self.ended.push(*ended),
            InstanceEvent::Failed(error) => return Err(error),
        }
        Ok(())
    }

    fn progress(&self) -> Result<Progress> {
        Ok(Progress {
            granted: self.gauges.iter().map(|gauge| gauge.granted()).sum(),
            finished: self.gauges.iter().map(|gauge| gauge.finished()).sum(),
            cpu_us: cpu_us()?,
            session_timeout: self.session_timeout,
        })
    }

    fn done(&mut self) -> Done {
        self.ended.sort_by(|one, other| one.history.cmp(&other.history));
        let per_second = self.cpu.per_second();
        let mut done = Done {
            cpu_us: per_second.iter().sum(),
            cpu_per_second_us: Some(per_second),
            ..Done::default()
        };
        for ended in self.ended.drain(..) {
            totals::add(&mut done, ended);
        }
        done
    }
}

fn send_report(report: &impl serde::Serialize) -> Result<()> {
    let mut line = serde_json::to_vec(report)?;
    line.push(b'\n');
    let mut output = std::io::stdout().lock();
    output.write_all(&line).and_then(|()| output.flush()).context("could not report")
}

/// Reads and parses lines on a separate thread, which may block forever. The channel closes with
/// standard input.
fn read_lines<T: Send + 'static>(parse: fn(String) -> T) -> Result<UnboundedReceiver<T>> {
    let (sender, parsed) = unbounded_channel();
    std::thread::Builder::new().name("orders".into()).spawn(move || {
        std::io::stdin()
            .lock()
            .lines()
            .map_while(Result::ok)
            .try_for_each(|it| sender.send(parse(it)))
    })?;
    Ok(parsed)
}

fn read_orders() -> Result<UnboundedReceiver<Result<Order>>> {
    read_lines(|line| {
        serde_json::from_str(&line).with_context(|| {
            format!(
                "unknown command `{line}`, expected `start`, `stop`, `set-trap`, `remove-trap`, \
                 `tell-time`, `race`, `contend`, `count`, `step` or `end-window`"
            )
        })
    })
}

fn point_named(name: &str) -> Result<Point> {
    let known = Point::ALL.into_iter().find(|point| point.name() == name);
    known.ok_or_else(|| anyhow!("unknown injection point `{name}`"))
}

/// Starts an instance on its own thread.
fn start_instance(
    launcher: Launcher,
    number: u32,
    events: UnboundedSender<InstanceEvent>,
) -> Result<()> {
    std::thread::Builder::new().name(format!("instance-{number}")).spawn(move || {
        // The receiver is dropped only when the process exits.
        let send = |event| drop(events.send(event));
        let body =
            || launcher.run(number, &|gauge, timeout| send(InstanceEvent::Ready(gauge, timeout)));
        let last = match catch_unwind(AssertUnwindSafe(body)) {
            Ok(Ok(ended)) => InstanceEvent::Ended(Box::new(ended)),
            Ok(Err(error)) => {
                InstanceEvent::Failed(error.context(text!("agent-instance", count = number)))
            }
            Err(_) => {
                InstanceEvent::Failed(anyhow!(text!("agent-instance-panicked", count = number)))
            }
        };
        send(last);
    })?;
    Ok(())
}
