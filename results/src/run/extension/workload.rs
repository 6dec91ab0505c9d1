//! The options of workloads that change how results are read.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::arrivals::traffic::Traffic;
use crate::history::event::Nanos;
use crate::run::cell::CellHead;
use crate::run::extension::keyed::Extension;
use crate::text::duration;

struct Store;

impl Extension for Store {
    const KEY: &str = "store";
    type Data = String;
}

struct Mode;

impl Extension for Mode {
    const KEY: &str = "mode";
    type Data = String;
}

struct Request;

impl Extension for Request {
    const KEY: &str = "request";
    type Data = String;
}

#[derive(Serialize, Deserialize)]
struct NamedRequest {
    request: String,
    busy: Option<serde_json::Value>,
}

impl Extension for NamedRequest {
    const KEY: &str = "requests";
    type Data = BTreeMap<String, Self>;
}

struct Busy;

impl Extension for Busy {
    const KEY: &str = "busy";
    type Data = serde_json::Value;
}

struct Marker;

impl Extension for Marker {
    const KEY: &str = "marker";
    type Data = bool;
}

struct Skew;

impl Extension for Skew {
    const KEY: &str = "skew";
    type Data = String;
}

struct Others;

impl Extension for Others {
    const KEY: &str = "others";
    type Data = String;
}

/// The isolation level that the options of a workload ask for.
pub struct Isolation;

impl Extension for Isolation {
    const KEY: &str = "isolation";
    type Data = String;
}

struct HotItem;

impl Extension for HotItem {
    const KEY: &str = "hot-item";
    type Data = bool;
}

struct LockOrder;

impl Extension for LockOrder {
    const KEY: &str = "lock-order";
    type Data = String;
}

struct RetryCount;

impl Extension for RetryCount {
    const KEY: &str = "retries";
    type Data = u32;
}

struct RetryPause;

impl Extension for RetryPause {
    const KEY: &str = "retry-pause";
    type Data = String;
}

struct Backoff;

impl Extension for Backoff {
    const KEY: &str = "backoff";
    type Data = serde_json::Value;
}

/// How users try again after a timeout.
#[derive(Default)]
pub(crate) struct Retries {
    pub(crate) most: u32,
    pub(crate) pause: Nanos,
}

struct Resources;

impl Extension for Resources {
    const KEY: &str = "resources";
    type Data = f64;
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Rounds {
    Unlimited,
    #[serde(untagged)]
    Limited(f64),
}

impl Extension for Rounds {
    const KEY: &str = "rounds";
    type Data = Self;
}

/// The method, the path and the constant parameters of the option `request`.
pub fn endpoint(request: &str) -> String {
    let (path, query) = request.split_once('?').unwrap_or((request, ""));
    let fixed = query.split('&').filter(|it| !it.contains("{{")).join("&");
    [path, &fixed].into_iter().filter(|it| !it.is_empty()).join("?")
}

/// What an audit calls the cell `head`: the endpoint of an application, or else its strategy.
pub fn audit_label(head: &CellHead) -> String {
    let strategy = head.strategy_label();
    let Some(endpoint) = head.endpoints() else { return strategy.to_owned() };

    // A workload's label normally has its endpoint after the `+`, and that is not repeated here. If
    // another workload has the same endpoint, the label has other options, which are shown.
    let method = endpoint.split(' ').next().unwrap_or_default().to_lowercase();
    let options = head.workload_label().split_once('+').map(|(_, options)| options);
    let options = options.filter(|options| !options.starts_with(&method));

    // The strategy is named only if its label has options.
    let strategy = (strategy != head.strategy).then_some(strategy);

    let others = strategy.into_iter().chain(options).join(", ");
    if others.is_empty() { endpoint } else { format!("{endpoint} ({others})") }
}

impl CellHead {
    fn workload_option<E: Extension>(&self) -> Option<E::Data> {
        E::of(&self.options["workload"])
    }

    /// Whether its workload keeps the protected resource in a SQL database.
    pub(crate) fn has_database(&self) -> bool {
        self.workload_option::<Store>().is_some_and(|store| store != "redis")
    }

    /// Whether its database may reject conflicting transactions by itself.
    pub(crate) fn has_strict_isolation(&self) -> bool {
        self.workload_option::<Isolation>().is_some_and(|level| level != "read-committed")
    }

    pub(crate) fn is_cache(&self) -> bool {
        ["cache-rebuild", "http-cache"].contains(&self.workload.as_str())
    }

    /// Whether its workers are the nodes of a job, which sleep until each tick.
    pub(crate) fn waits_for_ticks(&self) -> bool {
        self.workload_option::<Marker>() == Some(false)
    }

    /// The time between the first and the last node of its job, if the scenario states it.
    pub(super) fn skew_ns(&self) -> Option<f64> {
        Some(duration::read(&self.workload_option::<Skew>()?)?.0)
    }

    /// How long its only fault lasts.
    pub(crate) fn fault_ns(&self) -> Option<f64> {
        Some(duration::read(self.options["fault"][&self.fault]["for"].as_str()?)?.0)
    }

    /// Its acquire timeout, as text.
    pub(crate) fn acquire_timeout(&self) -> Option<&str> {
        self.options["lock"]["patience"].as_str()
    }

    /// Whether its clients are known not to wait for a key that is held.
    pub(crate) fn tries_once(&self) -> bool {
        !self.is_application() && (self.acquire_timeout() == Some("0s") || !self.reports_timeouts())
    }

    /// Whether a request that does not get its lock counts as a timeout.
    pub(crate) fn reports_timeouts(&self) -> bool {
        if self.is_application() {
            let named = self.workload_option::<NamedRequest>().unwrap_or_default();
            let rules =
                named.into_values().map(|it| it.busy).chain([self.workload_option::<Busy>()]);
            return rules.flatten().any(|rule| !rule.is_null());
        }

        let serves_stale = self.workload_option::<Others>().is_some_and(|others| others == "stale");
        !(self.lapses() || self.waits_for_ticks() || serves_stale)
    }

    /// Whether it tests a whole application, whose locks are not recorded.
    pub(crate) fn is_application(&self) -> bool {
        self.endpoints().is_some()
    }

    /// The endpoints of its application.
    fn endpoints(&self) -> Option<String> {
        if let Some(request) = self.workload_option::<Request>() {
            return Some(endpoint(&request));
        }

        let requests = self.workload_option::<NamedRequest>()?;
        Some(requests.values().map(|named| endpoint(&named.request)).unique().join(" + "))
    }

    /// The names in the `requests` of its application.
    pub(crate) fn request_names(&self) -> impl Iterator<Item = String> + use<> {
        self.workload_option::<NamedRequest>().unwrap_or_default().into_keys()
    }

    /// Whether the load of its application asks for one item, or for the best-sellers of a log.
    pub(crate) fn has_hot_item(&self) -> bool {
        let logged_keys = Traffic::of(&self.options).and_then(|it| it.recording()?.keys);
        self.workload_option::<HotItem>() == Some(true) || logged_keys.is_some()
    }

    /// Whether a replayed log gives the work of each request.
    pub(crate) fn has_logged_work(&self) -> bool {
        Traffic::of(&self.options).is_some_and(|it| it.recording().is_some_and(|log| log.has_work))
    }

    /// Whether the lock itself is its rate limiter: clients let their leases expire.
    pub(crate) fn lapses(&self) -> bool {
        self.workload_option::<Mode>().is_some_and(|mode| mode == "lapse")
    }

    /// Whether its clients take their locks in no fixed order, and so can deadlock.
    pub(crate) fn can_deadlock(&self) -> bool {
        self.workload_option::<LockOrder>().is_some_and(|order| order == "as-given")
    }

    /// The number of rounds after which its sale ends; `None` if it is no sale, or never ends.
    pub(crate) fn sale_rounds(&self) -> Option<f64> {
        match self.workload_option::<Rounds>()? {
            Rounds::Unlimited => None,
            Rounds::Limited(rounds) => Some(rounds),
        }
    }

    /// How its users try again; `None` if they do not.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "saturates")]
    pub(crate) fn retries(&self) -> Option<Retries> {
        let most = self.workload_option::<RetryCount>().filter(|most| *most > 0)?;
        let (pause, _) = duration::read(&self.workload_option::<RetryPause>()?)?;
        Some(Retries { most, pause: pause.round() as Nanos })
    }

    /// Whether the pauses between the retries of its users grow or vary.
    pub(crate) fn has_backoff(&self) -> bool {
        self.workload_option::<Backoff>().is_some()
    }

    /// The number of resources that have a concurrency limit.
    pub(crate) fn resources(&self) -> Option<f64> {
        self.workload_option::<Resources>()
    }
}
