//! One application instance: its connections, workers and history, all on one thread.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::join_all;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use history::arrivals::visits::Visits;
use history::host::ClientStall;
use history::session_timeout::SessionTimeout;
use strategies::clock::Moment;
use strategies::connecting::together;
use strategies::lock::LockInstance;
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;
use workloads::session::Session;
use workloads::session::listener::Listener;
use workloads::session::period::StagedPeriod;
use workloads::session::recorder::{Gauge, Recorder, Tally};
use workloads::session::trap::Trap;
use workloads::stop::Stop;
use workloads::surroundings::{Surroundings, Terms};
use workloads::timer::{Alarm, Timer};
use workloads::workload::Workload;

use crate::assignment::Assignment;
use crate::assignment::load::Load;
use crate::assignment::session::granted;
use crate::comebacks::Comebacks;
use crate::contender::{Contender, ContenderInputs};
use crate::early_end::EarlyEnd;
use crate::pacer::pace;
use crate::parts::{equip, register, setup, strategy, terms, workload, writer};
use crate::queue::{CAPACITY, Queue};
use crate::rehearsal::Rehearsal;
use crate::schedule::arrivals_of;
use crate::schedule::thinking::Thinking;
use crate::stalls::Stalls;
use crate::turns::Turns;
use crate::unstarted::Unstarted;
use crate::worker;
use crate::worker::{Shift, Worker};

/// How long an instance may take to close its connections.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// How many clients connect to a database at once.
const CONNECTING_MAX: usize = 16;

/// The most undispatched arrivals that are counted after the pacer has stopped, so that an extreme
/// rate cannot delay the agent's exit.
const LEFTOVER_ARRIVALS_MAX: usize = 20_000_000;

/// The start and stop times that the controller has requested. Once set, they are never cleared.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Wish {
    /// When to start, once known.
    pub start: Option<Moment>,
    /// When to cancel operations in flight. No new operation starts once this is set.
    pub halt: Option<Moment>,
}

/// The final report of an instance.
#[derive(Debug, Clone, Default)]
pub struct Ended {
    /// The name of its history file, relative to the trial directory.
    pub history: String,
    /// Its totals of operations, errors and requests.
    pub tally: Tally,
    /// Why recording stopped early, if it did.
    pub recording_stopped: Option<String>,
    /// The number of operations scheduled within the window; `None` for closed-loop load.
    pub scheduled: Option<u64>,
    /// When its thread did not run.
    pub stalls: Vec<ClientStall>,
}

/// One instance, connected and ready to begin.
pub struct Instance {
    number: u32,
    history: String,
    /// The lock connections of the instance and, if it has one, of its contender (an extra client
    /// that tries to acquire held locks during faults).
    locks: Vec<Box<dyn LockInstance>>,
    sessions: Vec<Session>,
    contender: Option<Contender>,
    has_faults: bool,
    workload: Box<dyn Workload>,
    recorder: Rc<Recorder>,
    timer: Rc<Timer>,
    session_timeout: Option<SessionTimeout>,
    close_timeout: Duration,
    pub(super) early_end: EarlyEnd,
    pub(super) turns: Option<Turns>,
    /// The arrivals of all instances, if the load is a replay or a crowd.
    pub(super) visits: Option<Arc<Visits>>,
}

impl Instance {
    /// Opens the history file and connects the instance and all its workers. Errors contain no
    /// secrets. If the agent has a contender (an extra client that tries to acquire held locks during
    /// faults), that runs in its first instance.
    pub(crate) async fn open(
        assignment: &Assignment,
        number: u32,
        trap: Arc<Trap>,
        contender_inputs: Option<ContenderInputs>,
    ) -> Result<Self> {
        let history = format!("history-{number}.lbh");
        let recorder = Rc::new(Recorder::new(Box::new(writer(assignment, number, &history)?)));
        let probe = Rc::new(Listener::new(Rc::clone(&recorder), trap));

        // Build what the workers share.
        let workload = workload(assignment)?;
        let timer = Timer::new().context("could not create a timer")?;
        let strategy = strategy(assignment)?;
        let surroundings = Surroundings {
            terms: Rc::new(Terms { readers: strategy.modes().shared, ..terms(assignment)? }),
            recorder: Rc::clone(&recorder),
            register: register(assignment, &*workload).await?,
            probe: Rc::clone(&probe) as _,
            timer: Rc::clone(&timer),
        };

        // Connect to the lock, with one client for each worker.
        let lock = strategy.open(&setup(assignment, number), probe).await?;
        let session_timeout = granted(&*strategy, &*lock);
        let workers = first_worker(assignment, number)..first_worker(assignment, number + 1);
        let mut clients = together(workers, |worker| lock.client(worker)).await?;
        if strategy.driver().is_some() {
            let strategy = &*strategy;
            let workload = &*workload;
            Rehearsal { assignment, instance: number, strategy, workload }.run(&mut clients).await;
        }
        let mut sessions: Vec<_> =
            clients.into_iter().map(|client| Session::new(client, surroundings.clone())).collect();

        let mut locks = vec![lock];
        let mut contender = None;
        let has_faults = contender_inputs.is_some();
        if let Some(inputs) = contender_inputs {
            for session in &mut sessions {
                session.join(&inputs.interests);
            }
            // A contender is another instance, which a local lock is not meant to exclude.
            if assignment.instances.first() == Some(&number) && !strategy.is_local() {
                let (opened, lock) =
                    Contender::open(assignment, &*strategy, &surroundings, inputs).await?;
                contender = Some(opened);
                locks.push(lock);
            }
        }

        let all_sessions =
            sessions.iter_mut().chain(contender.iter_mut().map(|contender| &mut contender.session));
        let equipping =
            stream::iter(all_sessions).map(|session| equip(session, assignment, &*workload));
        equipping.buffer_unordered(CONNECTING_MAX).try_collect::<()>().await?;

        // A driver (the process of a client library) enforces its own timeouts.
        let close_timeout = if strategy.driver().is_some() { Duration::MAX } else { CLOSE_TIMEOUT };
        Ok(Self {
            number,
            history,
            locks,
            sessions,
            contender,
            has_faults,
            workload,
            recorder,
            timer,
            session_timeout,
            close_timeout,
            early_end: EarlyEnd::default(),
            turns: None,
            visits: None,
        })
    }

    /// The session timeout, for a session-based lock.
    pub const fn session_timeout(&self) -> Option<SessionTimeout> {
        self.session_timeout
    }

    /// Its running totals, readable from other threads.
    pub fn gauge(&self) -> Arc<Gauge> {
        self.recorder.gauge()
    }

    /// Tells the sessions what decides the length of their work.
    fn prepare_work(&mut self, seed: u64) {
        for session in &mut self.sessions {
            session.set_arrivals(seed, self.visits.clone());
        }

        // Only a trial with faults ends work early, and no other should pay for the signal.
        if self.has_faults {
            let contender = self.contender.iter_mut().map(|contender| &mut contender.session);
            for session in self.sessions.iter_mut().chain(contender) {
                session.end_work_on(self.early_end.has_ended_work.subscribe());
            }
        }
    }

    /// Waits for the start as [`wait_for_start`] does, and gives the sessions the staging of the trial.
    async fn begin(
        &mut self,
        assignment: &Assignment,
        wish: &mut watch::Receiver<Wish>,
    ) -> Option<Moment> {
        let Some(staging) = assignment.staging() else {
            return wait_for_start(wish).await;
        };
        let shares =
            self.workload.picker(assignment.clients.total(), 0).shares_in(self.visits.as_deref());
        let start = wait_for_start(wish).await?;

        let window = Timetable::of(assignment, start).window;
        let period = Rc::new(StagedPeriod { staging, window, shares });
        let contender = self.contender.iter_mut().map(|contender| &mut contender.session);
        for session in self.sessions.iter_mut().chain(contender) {
            session.period = Some(Rc::clone(&period));
        }
        Some(start)
    }

    /// Generates this instance's share of the load, then closes it. Must run on a runtime that
    /// supports `spawn_local`.
    ///
    /// Fails if a timer cannot be created. A worker that panics is counted as an error of class
    /// `panic`.
    pub async fn run(
        mut self,
        assignment: &Assignment,
        mut wish: watch::Receiver<Wish>,
    ) -> Result<Ended> {
        self.prepare_work(assignment.seed);
        let requests_at_start = strategies::requests::sent();
        let start = self.begin(assignment, &mut wish).await;
        let Self { number, history, locks, sessions, contender, workload, recorder, timer, .. } =
            self;

        let mut scheduled = assignment.load.arrivals().map(|_| 0);
        let mut stalls = Vec::new();
        if let Some(start) = start {
            let timetable = Timetable::of(assignment, start);
            let workers = assignment.clients.workers;
            if let Some((http, visits)) = workload.over_http().zip(self.visits.as_ref()) {
                http.follow(visits);
            }
            let picker = workload.picker(assignment.clients.total(), assignment.seed);
            let shift = Rc::new(Shift {
                keys: picker.following(self.visits.clone()),
                workload,
                // `closing` and `cancel` are one-shot signals, in which each waiting task needs its
                // own slot. The workers take the first slots. In `closing`, the next is for the
                // pacer, the task that dispatches arrivals. The last slot of each is for the
                // contender.
                closing: Stop::new(workers + 2),
                cancel: Stop::new(workers + 1),
                timer,
                start,
                window: timetable.window,
                end: timetable.end,
                seed: assignment.seed,
                doubles: Queue::new(CAPACITY),
                comebacks: Comebacks::default(),
                unasked: Cell::new(0),
            });

            let recorder = Rc::clone(&recorder);
            let early_end = self.early_end;
            let turns = self.turns;
            let visits = self.visits.as_deref();
            let pool = WorkerPool { assignment, visits, number, shift, recorder, early_end, turns };
            let heartbeat = Stalls::new(first_worker(assignment, number));
            let counted = pool.work(sessions, contender, timetable, wish, &heartbeat).await?;
            stalls = heartbeat.end();

            // Retries and duplicate submissions also count as offered load.
            let counted = counted + pool.shift.unasked.get();
            scheduled = scheduled.map(|_: u64| counted);
        }

        // If closing hangs, any remaining locks expire with their leases.
        let closing = locks.into_iter().map(|lock| timeout(self.close_timeout, lock.close()));
        for error in join_all(closing).await.into_iter().flatten().filter_map(Result::err) {
            recorder.error(error.class());
            recorder.request_failed("close", &error);
        }

        let recording_stopped = recorder.finish();
        let tally = Tally {
            requests: strategies::requests::sent() - requests_at_start,
            ..recorder.tally()
        };
        Ok(Ended { history, tally, recording_stopped, scheduled, stalls })
    }
}

/// Waits for the start time; `None` if a stop is requested first.
async fn wait_for_start(wish: &mut watch::Receiver<Wish>) -> Option<Moment> {
    // The sender lives as long as the agent.
    let wish = wish.wait_for(|wish| wish.start.is_some() || wish.halt.is_some()).await.ok()?;
    if wish.halt.is_some() { None } else { wish.start }
}

/// The phase boundaries of a trial.
#[derive(Debug, Clone, Copy)]
struct Timetable {
    start: Moment,
    /// The start of the measured window.
    window: Moment,
    /// The end of the measured window.
    end: Moment,
    /// When operations still in flight are cancelled.
    drained: Moment,
}

impl Timetable {
    fn of(assignment: &Assignment, start: Moment) -> Self {
        let window = start + Duration::from_nanos(assignment.warmup_ns);
        let end = window + Duration::from_nanos(assignment.measure_ns);
        let drained = end + Duration::from_nanos(assignment.drain_ns);
        Self { start, window, end, drained }
    }
}

/// Runs the workers of an instance.
struct WorkerPool<'a> {
    assignment: &'a Assignment,
    visits: Option<&'a Visits>,
    number: u32,
    shift: Rc<Shift>,
    recorder: Rc<Recorder>,
    early_end: EarlyEnd,
    turns: Option<Turns>,
}

impl WorkerPool<'_> {
    /// Runs the load to completion. Returns the number of operations scheduled within the window.
    async fn work(
        &self,
        sessions: Vec<Session>,
        contender: Option<Contender>,
        timetable: Timetable,
        wish: watch::Receiver<Wish>,
        heartbeat: &Rc<Stalls>,
    ) -> Result<u64> {
        let queue = Rc::new(Queue::new(CAPACITY));
        let workers = self.spawn_workers(sessions, &queue);

        // The background tasks are aborted at the end, whereas the contender is awaited.
        let mut background = JoinSet::new();
        let mut contending = JoinSet::new();
        if let Some(contender) = contender {
            contending.spawn_local(contender.run(Rc::clone(&self.shift)));
        }
        background.spawn_local(drive_timer(Rc::clone(&self.shift), Rc::clone(&self.recorder)));
        background.spawn_local(Rc::clone(heartbeat).watch(Rc::clone(&self.shift.timer)));
        background.spawn_local(cancel_at_deadline(Rc::clone(&self.shift), timetable.drained, wish));
        background.spawn_local(self.early_end.drain(Rc::clone(&self.shift), self.assignment));

        let extra_worker = self.assignment.clients.total() + self.number;
        let unstarted = Rc::new(Unstarted::new(
            Rc::clone(&self.shift),
            Rc::clone(&self.recorder),
            extra_worker,
        ));

        // Only open-loop load has a schedule. Closed-loop workers pace themselves.
        let mut counted = 0;
        if let Some(mut schedule) = arrivals_of(self.assignment, self.visits, self.number) {
            let mut count = |due| {
                if timetable.start.0 + due >= timetable.window.0 {
                    counted += 1;
                }
            };
            let counting = schedule.by_ref().inspect(|arrival| count(arrival.due));

            // The pacer asks for a further arrival once it has queued the last.
            let dispatched = Rc::new(Notify::new());
            let counting = counting.chain(std::iter::from_fn(|| {
                dispatched.notify_one();
                None
            }));
            if self.visits.is_some() {
                let shift = Rc::clone(&self.shift);
                let queue = Rc::clone(&queue);
                let dispatched = Rc::clone(&dispatched);
                background.spawn_local(self.early_end.note_answers(shift, queue, dispatched));
            }

            let retries = Rc::clone(&unstarted);
            let dropped = move |due| retries.dropped(due);
            let readmitting = worker::readmit(Rc::clone(&self.shift), Rc::clone(&queue), dropped);
            background.spawn_local(readmitting);

            let alarm = Alarm::new()?;
            let span = (timetable.start, timetable.end);
            tokio::select! {
                biased;
                paced = pace(counting, span, &alarm, &queue, |due| unstarted.dropped(due)) => paced?,
                () = self.shift.closing.wait(self.assignment.clients.workers) => queue.close(),
                () = self.early_end.wait() => queue.close(),
            }

            // A pacer that fell behind is stopped with arrivals left. They still count as offered.
            let elapsed = Moment::now().0.saturating_sub(timetable.start.0);
            let left = schedule.take(LEFTOVER_ARRIVALS_MAX).map(|arrival| arrival.due);
            left.take_while(|due| *due <= elapsed).for_each(count);
        }

        self.join(workers).await;
        self.shift.closing.raise();
        self.join(contending).await;

        // Operations that are still queued will never run.
        while let Some(due) = queue.pop().or_else(|| self.shift.doubles.pop()) {
            unstarted.left_over(due);
        }
        drop(background);
        Ok(counted)
    }

    /// Waits for all `tasks`, and counts each panic as an error.
    async fn join(&self, mut tasks: JoinSet<()>) {
        while let Some(task) = tasks.join_next().await {
            if task.is_err_and(|error| error.is_panic()) {
                self.recorder.error("panic");
            }
        }
    }

    /// Starts one worker for each session. Only open-loop workers use `queue`.
    fn spawn_workers(&self, sessions: Vec<Session>, queue: &Rc<Queue>) -> JoinSet<()> {
        let mut workers = JoinSet::new();
        let first = first_worker(self.assignment, self.number);
        for (slot, session) in (0..).zip(sessions) {
            let worker = Worker { number: first + slot, slot, session, begun: 0 };
            let shift = Rc::clone(&self.shift);
            match self.assignment.load {
                Load::Closed { think, spread } => {
                    let seed_and_worker = (self.assignment.seed, worker.number);
                    let thinking = Thinking::new(think, spread, seed_and_worker);
                    let turns = self.turns.as_ref().map(|turns| turns.follower(slot));
                    workers.spawn_local(worker::closed_in_turns(worker, shift, thinking, turns))
                }
                _ => workers.spawn_local(worker::open(worker, shift, Rc::clone(queue))),
            };
        }
        workers
    }
}

/// Drives the timer. If that fails, no sleeping worker would wake, so the instance stops.
async fn drive_timer(shift: Rc<Shift>, recorder: Rc<Recorder>) {
    if Rc::clone(&shift.timer).drive().await.is_err() {
        recorder.error("timer");
        shift.closing.raise();
        shift.cancel.raise();
    }
}

/// Cancels operations in flight at the drain deadline, or earlier at the controller's request.
async fn cancel_at_deadline(shift: Rc<Shift>, drained: Moment, mut wish: watch::Receiver<Wish>) {
    let halted = tokio::select! {
        () = shift.timer.sleep_until(drained) => None,
        wish = wish.wait_for(|wish| wish.halt.is_some()) => wish.ok().and_then(|wish| wish.halt),
    };
    shift.closing.raise();

    let mut deadline = halted.unwrap_or(drained);
    // A later stop request may bring the deadline forward.
    while Moment::now() < deadline {
        tokio::select! {
            () = shift.timer.sleep_until(deadline) => {}
            changed = wish.changed() => match changed {
                Ok(()) => deadline = wish.borrow().halt.map_or(deadline, |halt| halt.min(deadline)),
                Err(_) => break,
            },
        }
    }

    shift.cancel.raise();
}

/// Number of the first worker of an instance.
const fn first_worker(assignment: &Assignment, instance: u32) -> u32 {
    instance * assignment.clients.workers
}
