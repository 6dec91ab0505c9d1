//! A strategy whose lock runs in a driver: a separate process that hosts a real client library.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::driver::client::Instance;
use crate::driver::digits;
use crate::driver::protocol::Open;
use crate::lock::{LeasePolicy, LockError, LockInstance, Modes};
use crate::probe::Probe;
use crate::program::Driver;
use crate::renewal::Renewal;
use crate::strategy::{BackendKind, Claims, Entry, InstanceSetup, OptionError, Strategy};
use crate::units::Period;
use crate::zookeeper::errors::diagnose;

/// The guarantees of a lock that runs in a driver. They include neither ordering nor liveness,
/// because a driver reports neither its queue nor its wake-ups.
pub(crate) const CLAIMS: Claims = Claims {
    mutual_exclusion: true,
    no_leak: true,
    fifo: false,
    no_starvation: false,
    wake_up: false,
    tokens: false,
};

pub(crate) struct DriverStrategy {
    pub(crate) driver: Driver,
    /// The strategy implemented in Rust that creates the same objects on the server. It supplies
    /// their names, for clean-up and leak checks.
    pub(crate) twin: Box<dyn Strategy>,
    pub(crate) modes: Modes,
    /// The names of the lock's objects on the server, or empty to use those of `twin`. `KEY` stands
    /// for the name of the lock.
    pub(crate) objects: Vec<String>,
    /// The channels of a lock, if they are not those of `twin`.
    pub(crate) channels: Option<fn(&str) -> Vec<String>>,
    /// The name and value of the library's session or watchdog timeout option, which defaults to
    /// the scenario's lease.
    pub(crate) session: Option<(&'static str, Duration)>,
    pub(crate) renewal: Option<Renewal>,
    /// The number of connections that the library opens regardless of the number of workers.
    pub(crate) idle_connections: u32,
    pub(crate) outlives_session: bool,
    pub(crate) subscribes_between_instances: bool,
    pub(crate) poll_interval: Option<Duration>,
    pub(crate) options: Value,
}

impl DriverStrategy {
    pub(crate) fn new(driver: Driver, twin: &Entry, options: Value) -> Result<Self, OptionError> {
        let twin = (twin.build)(&Value::Null)?;
        Ok(Self {
            poll_interval: driver.poll_interval,
            driver,
            modes: twin.modes(),
            twin,
            objects: Vec::new(),
            channels: None,
            session: None,
            renewal: None,
            idle_connections: 0,
            outlives_session: false,
            subscribes_between_instances: false,
            options,
        })
    }
}

#[async_trait(?Send)]
impl Strategy for DriverStrategy {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let options = digits::marked(&self.options);
        let (_, session_timeout) = self.session.unwrap_or_default();
        let open = Open::new(setup, session_timeout, options)?;

        // A ZooKeeper client reports only a timeout, so look for the cause of its failure.
        let ensemble = setup.endpoints.service(BackendKind::ZooKeeper);
        match (Instance::open(setup, open, &self.driver, probe).await, ensemble) {
            (Err(error @ LockError::Unexpected { .. }), Ok(address)) => {
                Err(diagnose(address, error).await)
            }
            (opened, _) => Ok(Box::new(opened?)),
        }
    }

    fn driver(&self) -> Option<&Driver> {
        Some(&self.driver)
    }

    fn options(&self) -> Value {
        self.options.clone()
    }

    fn modes(&self) -> Modes {
        self.modes
    }

    fn objects(&self, key: &str) -> Vec<String> {
        if self.objects.is_empty() {
            return self.twin.objects(key);
        }
        self.objects.iter().map(|name| name.replace("KEY", key)).collect()
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        self.twin.keeps(key)
    }

    fn passing(&self, key: &str) -> Vec<String> {
        self.twin.passing(key)
    }

    fn channels(&self, key: &str) -> Vec<String> {
        self.channels.map_or_else(|| self.twin.channels(key), |channels_of| channels_of(key))
    }

    fn session_option(&self) -> Option<&'static str> {
        self.session.map(|(option, _)| option)
    }

    fn connections_aside(&self) -> u32 {
        self.idle_connections
    }

    fn poll_interval(&self) -> Option<Duration> {
        self.poll_interval
    }

    fn lapses(&self) -> bool {
        self.twin.lapses()
    }

    fn outlives_session(&self) -> bool {
        self.outlives_session
    }

    fn subscribes_between_instances(&self) -> bool {
        self.subscribes_between_instances
    }

    fn suits(&self, lease: LeasePolicy) -> Result<(), OptionError> {
        let whole = self.driver.whole_lease(lease.ttl());
        // Every lease is rounded up to milliseconds.
        if whole < lease.ttl() + Duration::from_millis(1) {
            return Ok(());
        }

        let lease = Period(lease.ttl());
        let whole = Period(whole);
        let message = format!("this lock cannot have a lease of {lease}; set `lease: {whole}`");
        Err(OptionError { path: "whole-seconds".to_owned(), message })
    }

    fn renewal(&self) -> Option<Renewal> {
        self.renewal
    }

    fn wake_bound(&self, _: LeasePolicy) -> Option<Duration> {
        None
    }
}
