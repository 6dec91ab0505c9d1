//! The side of a directed agent that runs the calls.

use std::cell::RefCell;
use std::collections::HashMap;
use std::io::Write as _;
use std::rc::Rc;

use anyhow::{Context as _, Result};
use plan::Chosen;
use strategies::catalog::roster;
use strategies::clock::Moment;
use strategies::lock::{
    self, AcquireRequest, Acquisition, Lease, LockClient, LockError, LockInstance, Release,
};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, InstanceSetup, ServerAddress};
use system::wall_clock::own_offset;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::{Mutex, watch};
use tokio::task::JoinSet;

use crate::agent::directed::protocol::{Answer, Call, Mode, Order, Report, Servers};

struct Instance {
    lock: RefCell<Option<Box<dyn LockInstance>>>,
    workers: Vec<Mutex<Worker>>,
    closed: watch::Sender<bool>,
}

struct Worker {
    client: Box<dyn LockClient>,
    /// The leases that the worker holds, in the order of their acquisition.
    leases: Vec<Lease>,
}

type Instances = RefCell<HashMap<u32, Rc<Instance>>>;

/// Runs the calls in `lines` until they end. Needs a runtime that supports `spawn_local`.
pub(crate) async fn serve(mut lines: UnboundedReceiver<String>) -> Result<()> {
    let instances = Rc::<Instances>::default();
    let mut calls = JoinSet::new();
    while let Some(line) = lines.recv().await {
        // The line may carry credentials, so the error must not quote it.
        let order = serde_json::from_str(&line).ok().context("invalid call")?;
        calls.spawn_local(report(Rc::clone(&instances), order));

        // Discard the tasks of finished calls, so that the set does not grow.
        while calls.try_join_next().is_some() {}
    }
    Ok(())
}

async fn report(instances: Rc<Instances>, Order { number, instance, call }: Order) -> Result<()> {
    let Moment(called) = Moment::now();
    let answer = answer(&instances, instance, call).await;
    let answer = answer.unwrap_or_else(|error| match error.downcast_ref() {
        Some(LockError::Driver(_)) => Answer::DriverFailed(format!("{error:#}")),
        _ => Answer::Failed(format!("{error:#}")),
    });

    let line =
        serde_json::to_string(&Report { number, called, returned: Moment::now().0, answer })?;
    Ok(writeln!(std::io::stdout().lock(), "{line}")?)
}

async fn answer(instances: &Instances, number: u32, call: Call) -> Result<Answer> {
    // `Open` and `Clock` need no open instance, so only the other calls return this error.
    let instance = instances.borrow().get(&number).cloned().context("the client is not open");
    match call {
        Call::Open { strategy, servers, workers } => {
            let instance = Instance::open(&strategy, &setup(servers, number, workers)).await?;
            let session = instance.lock.borrow().as_ref().and_then(|it| it.session_timeout());
            instances.borrow_mut().insert(number, Rc::new(instance));
            Ok(Answer::Opened(session))
        }
        Call::Acquire { worker, key, mode, lock } => {
            let mode = match mode {
                Mode::Exclusive => lock::Mode::Exclusive,
                Mode::Shared => lock::Mode::Shared,
                Mode::Permit(of) => lock::Mode::Permit { of },
            };
            let request = AcquireRequest {
                key: key.into(),
                mode,
                patience: lock.patience,
                lease: lock.policy(),
            };
            instance?.with_worker(worker, async |it| it.acquire(&request).await).await
        }
        Call::Release { worker, key } => {
            instance?.with_worker(worker, async |it| it.release(&key).await).await
        }
        Call::Abandon { worker, key } => {
            instance?.with_worker(worker, async |it| it.abandon(&key).await).await
        }
        Call::Close => {
            let instance = instance?;
            instances.borrow_mut().remove(&number);
            instance.closed.send_replace(true);
            instance.lock.take().context("the client is not open")?.close().await?;
            Ok(Answer::Closed)
        }
        Call::Clock => Ok(Answer::Clock(own_offset()?)),
    }
}

fn setup(servers: Servers, number: u32, workers: u32) -> InstanceSetup {
    let Servers { redis, redis_quorum, services, folder } = servers;
    let seed: u64 = rand::random();
    InstanceSetup {
        endpoints: Endpoints {
            redis: redis.map(ServerAddress::new),
            redis_quorum: redis_quorum.into_iter().map(ServerAddress::new).collect(),
            witness: None,
            folder,
            services: services
                .into_iter()
                .map(|(kind, it)| (kind, ServerAddress::new(it)))
                .collect(),
        },
        identity: format!("{:08x}-{number}", seed >> 32).into(),
        workers,
        seed,
    }
}

impl Instance {
    async fn open(chosen: &Chosen, setup: &InstanceSetup) -> Result<Self> {
        let entry = roster::find(&chosen.name).context("unknown strategy")?;
        let lock = (entry.build)(&chosen.options)?.open(setup, Rc::new(Silent)).await?;
        let mut workers = Vec::new();
        for worker in 0..setup.workers {
            workers.push(Mutex::new(Worker {
                client: lock.client(worker).await?,
                leases: Vec::new(),
            }));
        }
        Ok(Self { lock: RefCell::new(Some(lock)), workers, closed: watch::Sender::new(false) })
    }

    /// Runs `call` when the worker is idle, unless the instance is closed first.
    async fn with_worker(
        &self,
        worker: u32,
        call: impl AsyncFnOnce(&mut Worker) -> Result<Answer>,
    ) -> Result<Answer> {
        let worker = self.workers.get(worker as usize).context("no such worker")?;
        let mut closed = self.closed.subscribe();
        tokio::select! {
            answer = async { call(&mut *worker.lock().await).await } => answer,
            _ = closed.wait_for(|it| *it) => Ok(Answer::Closed),
        }
    }
}

impl Worker {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Answer> {
        let Acquisition::Granted(lease) = self.client.acquire(request).await? else {
            return Ok(Answer::Denied);
        };
        let token = lease.token;
        self.leases.push(lease);
        Ok(Answer::Granted(token))
    }

    /// Removes the latest lease of `key` from those that it holds.
    fn take_lease(&mut self, key: &str) -> Result<Lease> {
        let latest = self.leases.iter().rposition(|it| *it.key == *key);
        Ok(self.leases.remove(latest.context("this worker does not hold the lock")?))
    }

    async fn abandon(&mut self, key: &str) -> Result<Answer> {
        let lease = self.take_lease(key)?;
        let notice = lease.loss_notice();

        // A driver reports a loss only with the release, whose result does not matter here.
        let _ = self.client.release(lease).await;
        Ok(Answer::Told(notice.given().map(|told| told.0)))
    }

    async fn release(&mut self, key: &str) -> Result<Answer> {
        let lease = self.take_lease(key)?;
        Ok(match self.client.release(lease).await? {
            Release::Removed => Answer::Removed,
            Release::NotHeld => Answer::NotHeld,
            Release::Unverified => Answer::Unverified,
        })
    }
}
