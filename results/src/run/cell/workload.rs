//! The options of workloads that change how results are read.

use std::collections::BTreeMap;

use history::event::Nanos;
use itertools::Itertools as _;
use serde_json::Value;
use text::duration;

use crate::run::cell::CellHead;

/// How users try again after a timeout.
#[derive(Default)]
pub(crate) struct Retries {
    pub(crate) most: u32,
    pub(crate) pause: Nanos,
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
    /// The option `name` of its workload; `null` if it has none.
    fn workload_option(&self, name: &str) -> &Value {
        &self.options.workload[name]
    }

    /// The named `requests` of its application, in the order of their names.
    fn named_requests(&self) -> BTreeMap<&String, &Value> {
        self.workload_option("requests").as_object().into_iter().flatten().collect()
    }

    /// Whether its workload keeps the protected resource in a SQL database.
    pub fn has_database(&self) -> bool {
        self.workload_option("store").as_str().is_some_and(|store| store != "redis")
    }

    /// Whether its database may reject conflicting transactions by itself.
    pub(crate) fn has_strict_isolation(&self) -> bool {
        self.workload_option("isolation").as_str().is_some_and(|level| level != "read-committed")
    }

    pub fn is_cache(&self) -> bool {
        ["cache-rebuild", "http-cache"].contains(&self.workload.as_str())
    }

    /// Whether its workers are the nodes of a job, which sleep until each tick.
    pub fn waits_for_ticks(&self) -> bool {
        self.workload_option("marker").as_bool() == Some(false)
    }

    /// The time between the first and the last node of its job, if the scenario states it.
    pub(in crate::run) fn skew_ns(&self) -> Option<f64> {
        Some(duration::read(self.workload_option("skew").as_str()?)?.0)
    }

    /// How long its only fault lasts.
    pub fn fault_ns(&self) -> Option<f64> {
        Some(duration::read(self.options.fault[&self.fault]["for"].as_str()?)?.0)
    }

    /// Its acquire timeout, as text.
    pub fn acquire_timeout(&self) -> Option<&str> {
        self.options.lock["patience"].as_str()
    }

    /// Whether its clients are known not to wait for a key that is held.
    pub(crate) fn tries_once(&self) -> bool {
        !self.is_application() && (self.acquire_timeout() == Some("0s") || !self.reports_timeouts())
    }

    /// Whether a request that does not get its lock counts as a timeout.
    pub(crate) fn reports_timeouts(&self) -> bool {
        if self.is_application() {
            let named = self.named_requests().into_values().map(|request| &request["busy"]);
            return named.chain([self.workload_option("busy")]).any(|rule| !rule.is_null());
        }

        let serves_stale =
            self.workload_option("others").as_str().is_some_and(|others| others == "stale");
        !(self.lapses() || self.waits_for_ticks() || serves_stale)
    }

    /// Whether it tests a whole application, whose locks are not recorded.
    pub fn is_application(&self) -> bool {
        self.endpoints().is_some()
    }

    /// The endpoints of its application.
    fn endpoints(&self) -> Option<String> {
        if let Some(request) = self.workload_option("request").as_str() {
            return Some(endpoint(request));
        }

        let named = self.named_requests().into_values().filter_map(|it| it["request"].as_str());
        Some(named.map(endpoint).unique().join(" + ")).filter(|all| !all.is_empty())
    }

    /// The names in the `requests` of its application.
    pub fn request_names(&self) -> impl Iterator<Item = String> + use<> {
        self.named_requests().into_keys().cloned().collect_vec().into_iter()
    }

    /// Whether the load of its application asks for one item, or for the best-sellers of a log.
    pub fn has_hot_item(&self) -> bool {
        let logged_keys = self.options.traffic.as_ref().and_then(|it| it.recording()?.keys);
        self.workload_option("hot-item").as_bool() == Some(true) || logged_keys.is_some()
    }

    /// Whether a replayed log gives the work of each request.
    pub fn has_logged_work(&self) -> bool {
        self.options
            .traffic
            .as_ref()
            .is_some_and(|it| it.recording().is_some_and(|log| log.has_work))
    }

    /// Whether the lock itself is its rate limiter: clients let their leases expire.
    pub fn lapses(&self) -> bool {
        self.workload_option("mode").as_str().is_some_and(|mode| mode == "lapse")
    }

    /// Whether its clients take their locks in no fixed order, and so can deadlock.
    pub(crate) fn can_deadlock(&self) -> bool {
        self.workload_option("lock-order").as_str().is_some_and(|order| order == "as-given")
    }

    /// The number of rounds after which its sale ends; `None` if it is no sale, or never ends.
    pub fn sale_rounds(&self) -> Option<f64> {
        self.workload_option("rounds").as_f64()
    }

    /// How its users try again; `None` if they do not.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "saturates")]
    pub(crate) fn retries(&self) -> Option<Retries> {
        let most =
            u32::try_from(self.workload_option("retries").as_u64()?).ok().filter(|it| *it > 0)?;
        let (pause, _) = duration::read(self.workload_option("retry-pause").as_str()?)?;
        Some(Retries { most, pause: pause.round() as Nanos })
    }

    /// Whether the pauses between the retries of its users grow or vary.
    pub fn has_backoff(&self) -> bool {
        !self.workload_option("backoff").is_null()
    }

    /// The number of resources that have a concurrency limit.
    pub(crate) fn resources(&self) -> Option<f64> {
        self.workload_option("resources").as_f64()
    }
}
