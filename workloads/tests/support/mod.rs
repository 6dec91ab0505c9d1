//! Runs a workload with one instance and its workers against a private Redis.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use history::arrivals::visits::Visits;
use history::event::{Event, EventKind, OpId, Outcome};
use history::verdict::Verdict;
use serde_json::Value;
use strategies::clock::Moment;
use strategies::lock::{LeasePolicy, LockInstance};
use strategies::strategy::{Endpoints, InstanceSetup, ServerAddress};
use test_servers::{PATIENCE, RedisServer};
use tokio::task::{JoinSet, LocalSet};
use workloads::caller::Caller;
use workloads::op::{Attempt, Op};
use workloads::perform::{Cancel, perform};
use workloads::register::guard::Guard;
use workloads::register::{Register, RegisterSetup};
use workloads::session::Session;
use workloads::session::listener::Listener;
use workloads::session::recorder::{Recorder, Sink, Tally};
use workloads::stop::Stop;
use workloads::surroundings::{Surroundings, Terms};
use workloads::timer::Timer;
use workloads::workload::Workload;

pub(crate) mod verdict;

/// The seed of every test trial.
pub(crate) const SEED: u64 = 1;

/// The settings of a test trial.
pub(crate) struct Trial<'a> {
    pub(crate) strategy: &'a str,
    pub(crate) workload: &'a str,
    pub(crate) options: Value,
    pub(crate) guard: Guard,
    pub(crate) caller: Caller,
    pub(crate) workers: u32,
    pub(crate) lease: Duration,
    pub(crate) length: Duration,
    /// After its `length`, it goes on until this many operations have ended in this way.
    pub(crate) enough: (Outcome, u64),
    pub(crate) patience: Duration,
    /// The rows of a log. The first worker's operations are the arrivals 0, 1, 2 and so on.
    pub(crate) visits: Option<Arc<Visits>>,
}

impl Default for Trial<'_> {
    fn default() -> Self {
        Self {
            strategy: "control-in-process",
            workload: "seckill",
            options: Value::Null,
            guard: Guard::None,
            caller: Caller::Naive,
            workers: 8,
            lease: Duration::from_secs(2),
            length: Duration::from_secs(1),
            enough: (Outcome::Granted, 100),
            patience: Duration::from_millis(500),
            visits: None,
        }
    }
}

impl<'a> Trial<'a> {
    pub(crate) fn of(strategy: &'a str, workload: &'a str, options: Value) -> Self {
        Self { strategy, workload, options, ..Self::default() }
    }

    /// A short trial in which only `guard` protects the resource.
    pub(crate) fn guarded(guard: Guard, workload: &'a str, options: Value) -> Self {
        let length = Duration::from_millis(700);
        Self { guard, length, ..Self::of("no-lock", workload, options) }
    }

    /// The same trial, which a slow machine lengthens until it has granted `count` operations.
    pub(crate) fn until_granted(self, count: u64) -> Self {
        Self { enough: (Outcome::Granted, count), ..self }
    }

    /// The same trial, which ends after exactly this `length`, whatever it has granted.
    pub(crate) fn lasting(self, length: Duration) -> Self {
        Self { length, ..self }.until_granted(0)
    }
}

/// Builds the workload `name`.
pub(crate) fn build(name: &str, options: &Value) -> Box<dyn Workload> {
    let entry = workloads::catalog::find(name).expect("the workload exists");
    (entry.build)(options).expect("good options")
}

/// The results of a test trial.
pub(crate) struct Outcomes {
    /// The server of both the lock and the resource.
    pub(crate) redis: RedisServer,
    pub(crate) tally: Tally,
    pub(crate) events: Vec<Event>,
    pub(crate) workload: Box<dyn Workload>,
    pub(crate) setup: RegisterSetup,
}

impl Outcomes {
    pub(crate) fn of(&self, outcome: Outcome) -> u64 {
        self.tally.outcomes[outcome as usize]
    }

    /// Clears the protected resource, and returns the keys that remain on the server.
    pub(crate) fn left_after_clearing(&self) -> Vec<String> {
        runtime().block_on(self.workload.clear(&self.setup)).expect("the resource store answers");
        self.redis.keys()
    }
}

/// Asserts that each operation starts and ends once, and that the totals match the history.
fn assert_totals_match(outcomes: &Outcomes) {
    let of = |kind| outcomes.events.iter().filter(move |event| event.kind == kind);
    let started: HashSet<OpId> = of(EventKind::Start).map(|event| event.op).collect();
    let mut ends = HashMap::<u64, u64>::new();
    of(EventKind::Finish).for_each(|event| *ends.entry(event.arg).or_default() += 1);
    assert_eq!(started.len(), of(EventKind::Start).count(), "no operation starts twice");
    assert_eq!(outcomes.tally.started, started.len() as u64);
    assert_eq!(outcomes.tally.finished(), started.len() as u64);
    for outcome in Outcome::ALL {
        let ended = ends.get(&(outcome as u64)).copied().unwrap_or_default();
        assert_eq!(outcomes.of(outcome), ended, "{outcome:?}");
    }
}

/// Asserts that all the workload's checkers return `valid`, which requires opportunities for a
/// violation.
pub(crate) fn assert_all_valid(outcomes: &Outcomes) {
    for finding in verdict::findings(outcomes) {
        assert_eq!(finding.verdict, Verdict::Valid, "{finding:?}");
    }
}

/// Asserts that the workload's first checker finds a violation whose description contains `what`,
/// with evidence.
pub(crate) fn assert_violated(outcomes: &Outcomes, what: &str) {
    let finding = &verdict::findings(outcomes)[0];
    assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
    assert!(finding.violations[0].what.contains(what), "{finding:?}");
    assert_ne!(finding.violations[0].evidence, [] as [history::event::Event; 0]);
}

/// Keeps events where the test can still reach them after the recorder has ended.
#[derive(Clone, Default)]
struct Shared(Rc<std::cell::RefCell<Vec<Event>>>);

impl Sink for Shared {
    fn push(&mut self, event: Event) {
        self.0.borrow_mut().push(event);
    }

    fn finish(self: Box<Self>) -> Option<String> {
        None
    }
}

/// A runtime on this thread.
pub(crate) fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime")
}

/// Runs `trial` on a new Redis, every worker in a closed loop, and checks its totals.
pub(crate) fn run(trial: &Trial<'_>) -> Outcomes {
    let redis = RedisServer::start(&[]);
    let outcomes = LocalSet::new().block_on(&runtime(), Box::pin(run_trial(redis, trial)));
    assert_totals_match(&outcomes);
    outcomes
}

async fn run_trial(redis: RedisServer, trial: &Trial<'_>) -> Outcomes {
    let workload = build(trial.workload, &trial.options);
    let setup = RegisterSetup { witness: ServerAddress::new(redis.url()), prefix: "t:reg".into() };
    workload.prepare(&setup).await.expect("the register is laid out");

    let shared = Shared::default();
    let recorder = Rc::new(Recorder::new(Box::new(shared.clone())));
    let probe = Rc::new(Listener::new(Rc::clone(&recorder), Arc::default()));
    let strategy = strategies::catalog::find(trial.strategy).expect("the strategy exists");
    let strategy = (strategy.build)(&Value::Null).expect("default options");

    let around = Surroundings {
        terms: Rc::new(Terms {
            caller: trial.caller,
            guard: trial.guard,
            patience: trial.patience,
            lease: LeasePolicy::Fixed(trial.lease),
            readers: strategy.modes().shared,
            locks: "t:lock".into(),
        }),
        recorder: Rc::clone(&recorder),
        register: Some(Register::connect(&setup).await.expect("the witness answers")),
        probe: Rc::clone(&probe) as _,
        timer: Timer::new().expect("a timer"),
    };

    let instance = InstanceSetup {
        endpoints: Endpoints {
            redis: Some(setup.witness.clone()),
            witness: Some(setup.witness.clone()),
            folder: Some(redis.folder().to_owned()),
            ..Endpoints::default()
        },
        identity: "test".into(),
        workers: trial.workers,
        seed: 1,
    };

    let mut lock = strategy.open(&instance, probe).await.expect("the lock opens");
    work(trial, &*workload, &mut *lock, &around).await;
    lock.close().await.expect("the lock closes");

    recorder.finish();
    let events = shared.0.take();
    Outcomes { redis, tally: recorder.tally(), events, workload, setup }
}

/// Runs each worker in a closed loop for the length of the trial.
async fn work(
    trial: &Trial<'_>,
    workload: &dyn Workload,
    lock: &mut dyn LockInstance,
    around: &Surroundings,
) {
    let mut ticking = JoinSet::new();
    ticking.spawn_local(Rc::clone(&around.timer).drive());

    let keys = workload.picker(trial.workers, SEED);
    let cancel = Stop::new(trial.workers);
    let mut loops = Vec::new();
    for slot in 0..trial.workers {
        let client = lock.client(slot).await.expect("a client");
        let mut session = Session::new(client, around.clone());
        session.set_arrivals(SEED, trial.visits.clone());
        let keys = &keys;
        let cancel = &cancel;
        loops.push(Box::pin(async move {
            for sequence in 0.. {
                if cancel.raised() {
                    return;
                }
                let now = Moment::now().0;
                let id = history::event::OpId::new(slot, sequence);
                let key = keys.pick(id.0, slot);
                let attempt = Attempt::First;
                let arrival = id.0;
                let intended = now;
                let released = now;
                let taken = now;
                let op = Op { id, arrival, attempt, key, intended, released, taken };
                perform(workload, &op, &mut session, Cancel { stop: cancel, slot }).await;
                tokio::task::yield_now().await;
            }
        }));
    }

    let begin = Moment::now();
    let timer = async {
        around.timer.sleep_until(begin + trial.length).await;
        let (outcome, count) = trial.enough;
        while around.recorder.tally().outcomes[outcome as usize] < count
            && Moment::now() < begin + PATIENCE
        {
            around.timer.sleep_until(Moment::now() + Duration::from_millis(10)).await;
        }
        cancel.raise();
    };
    tokio::join!(all(loops), timer);
}

/// Polls all `loops` concurrently until they complete.
async fn all(mut loops: Vec<std::pin::Pin<Box<impl Future<Output = ()>>>>) {
    std::future::poll_fn(|cx| {
        loops.retain_mut(|one| one.as_mut().poll(cx).is_pending());
        if loops.is_empty() { std::task::Poll::Ready(()) } else { std::task::Poll::Pending }
    })
    .await;
}
