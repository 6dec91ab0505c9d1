//! Reads a scenario from YAML and fills in the defaults.
//!
//! `syntax` parses the text into a tree in which every key and value knows its position in the
//! file. `normalise` rewrites the tree into its canonical spelling, guided by the JSON Schema from
//! `schema`, so that no later step deals with other spellings. `versions` makes a copy of the tree
//! for each variant and combination of swept values. Each tree is then read into a [`Scenario`],
//! with one module for each block, such as `axes`, `loads`, `faults` and `backends`.
//!
//! A reader adds its validation errors to a shared list and returns what it could read, so that all
//! errors are reported at once. A key that no reader asks for is an error too. What depends on a
//! combination of values is left to `planning`: the options of strategies and workloads stay YAML,
//! and durations such as `2x lease` stay relative.

pub(crate) mod asked;
pub(crate) mod axes;
pub(crate) mod backends;
pub(crate) mod builtin;
mod comparing;
pub(crate) mod digits;
pub(crate) mod editable;
pub(crate) mod faults;
pub(crate) mod gates;
pub(crate) mod loads;
pub(crate) mod locks_only;
pub(crate) mod neighbours;
pub(crate) mod network;
mod normalise;
pub(crate) mod options;
pub(crate) mod schema;
mod slo;
pub(crate) mod syntax;
pub(crate) mod versions;
mod window;

use std::io::Read as _;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use asked::{Lease, Overrides, UnstatedLease, read_lock};
use axes::Wanted;
use backends::{WantedBackends, read_backends};
use faults::FaultAt;
use loads::LoadAt;
use neighbours::read_neighbour;
use network::read_network;
use plan::neighbour::Neighbour;
use plan::{Clients, Keep, Network};
use results::audit::policy::Acceptance;
use versions::{Swept, Tree, versions};
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::scenario::backends::addresses::Environment;
use crate::scenario::syntax::diagnostic::{Place, Source, ValidationError};
use crate::scenario::syntax::fields::{Fields, Placed};
use crate::scenario::syntax::values::{Bounds, Length, choice, count, duration, flag, scalar};
use crate::scenario::syntax::yaml::{self, Node, Pair};

/// A scenario, as far as it could be read. Its `errors` say what could not.
#[derive(Debug, Clone)]
pub struct Scenario {
    /// The text it was read from.
    pub source: Source,
    /// The name of the encoding of its file, if that is a guess.
    pub guessed_encoding: Option<&'static str>,
    /// The validation errors found so far.
    pub errors: Vec<ValidationError>,
    /// Its name.
    pub name: Option<Placed<String>>,
    /// Seed of every random choice; 1 if left out.
    pub seed: u64,
    /// The `strategies` axis.
    pub strategies: Vec<Wanted>,
    /// The `workloads` axis.
    pub workloads: Vec<Wanted>,
    /// The `load` axis; `closed` by default.
    pub loads: Vec<LoadAt>,
    /// The client behaviour axis; `naive` by default.
    pub callers: Vec<Placed<Caller>>,
    /// The resource-side protection axis; `none` by default.
    pub guards: Vec<Placed<Guard>>,
    /// The `faults` axis; `none` by default.
    pub faults: Vec<FaultAt>,
    /// The clients that contend for the lock; 2 instances of 8 workers by default.
    pub clients: Clients,
    /// Whether the scenario sets `clients.workers`.
    pub has_workers: bool,
    /// The lock settings; a fixed lease of 2 s and [`Self::default_patience`] by default.
    pub lock: Overrides,
    /// What a lock without a stated lease gets.
    pub unstated_lease: UnstatedLease,
    /// Added network latency; none by default.
    pub network: Option<Network>,
    /// Time before the measured window; 1 s if left out.
    pub warmup: Duration,
    /// The longest warm-up of each managed backend, if the scenario sets it.
    pub server_warmup: Option<Duration>,
    /// The measured window; 5 s if left out.
    pub measure: Duration,
    /// Whether the scenario sets `measure`.
    pub has_measure: bool,
    /// The number of operations after which a trial ends.
    pub operations: Option<u64>,
    /// Repetitions of each cell (combination of axis values); by default 3, or what the gates need.
    pub trials: Option<u32>,
    /// Repetitions of each cell with a fault; `trials` by default.
    pub repeat: Option<u32>,
    /// Whether the controls (locks with a known verdict) also run; true by default.
    pub controls: bool,
    /// The response time limit of the SLO.
    pub slo_response: Option<Duration>,
    /// The percentile at which reports and a capacity search apply `slo_response`; p99 by default.
    pub slo_percentile: Option<&'static str>,
    /// A light extra client that measures the lock server's latency; off by default.
    pub neighbour: Option<Neighbour>,
    /// Prefix of every key; `lockbench` if left out.
    pub prefix: String,
    /// Which histories (recorded lock operations) to keep; all by default.
    pub keep: Keep,
    /// The servers to use; managed by default.
    pub backends: WantedBackends,
    /// The pass/fail rules; `None` if left out.
    pub gates: Option<Vec<Placed<String>>>,
    /// The rules for violations that `versus` blocks add. Cells without contention may skip them.
    pub implied_gates: Vec<String>,
    /// Whether compared cells may take turns in slices, if the scenario says so.
    pub slices: Option<bool>,
    /// The time for further trials while a rule is undecided.
    pub budget: Option<Duration>,
    /// Whether an undecided rule fails the run, if the scenario says so.
    pub strict: Option<bool>,
    /// The findings that do not fail an audit.
    pub accept: Vec<Acceptance>,
    /// The rules that end a load early, as they are written.
    pub stop_on: Vec<Placed<String>>,
    /// The scenarios that `variants` and `sweep` expand to. If any, they run instead of this one.
    pub versions: Vec<Version>,
    /// `variants` and `sweep`, as they are written.
    pub varied: Vec<Pair>,
}

/// A scenario with one variant and one combination of swept values applied.
#[derive(Debug, Clone)]
pub struct Version {
    /// Name of its variant.
    pub variant: Option<String>,
    /// The swept values.
    pub swept: Vec<Swept>,
    /// The resulting scenario.
    pub scenario: Scenario,
}

/// The default lease.
pub const DEFAULT_LEASE: Lease =
    Lease { length: Length::Fixed(DEFAULT_LEASE_LENGTH), renewed: false };
pub const DEFAULT_LEASE_LENGTH: Duration = Duration::from_secs(2);
/// The default number of trials, unless a gate needs more.
pub const DEFAULT_TRIALS: u32 = 3;
/// The safety gate, which a plan lists if its scenario has no `gates`.
pub const DEFAULT_GATE: &str = results::gate::DEFAULT_GATE;

/// The default of `measure`.
const DEFAULT_MEASURE: Duration = Duration::from_secs(5);
/// The limit on the workers of all instances together.
const CLIENTS_MAX: u64 = 100_000;
/// By default each instance has an agent of its own, up to this many agents.
const DEFAULT_AGENTS_MAX: u64 = 8;
/// The longest `prefix`, in bytes.
const PREFIX_MAX: usize = 40;

impl Scenario {
    /// The most operations per second that any schedule asks for; 0 if there is none.
    pub(crate) fn highest_rate(&self) -> f64 {
        self.loads.iter().filter_map(|load| load.value.highest_rate()).fold(0.0, f64::max)
    }

    /// Gives it, and each of its versions, an SLO that it does not state.
    pub(crate) fn assume_slo(&mut self, response: Duration, percentile: &'static str) {
        self.slo_response = Some(response);
        self.slo_percentile = Some(percentile);
        for version in &mut self.versions {
            version.scenario.assume_slo(response, percentile);
        }
    }

    /// The acquire timeout of a lock that states none.
    pub(crate) fn default_patience(&self) -> Length {
        Length::Fixed(results::evidence::slo::default_acquire_timeout(self.slo_response))
    }

    /// Reads the file `path`. Fails only on I/O errors; validation errors go to `errors`.
    pub fn open(path: &Path, environment: Environment<'_>) -> anyhow::Result<Self> {
        let file = path.display().to_string();
        let mut bytes = Vec::new();
        let handle: Box<dyn std::io::Read> = if file == "-" {
            Box::new(std::io::stdin())
        } else {
            Box::new(
                std::fs::File::open(path)
                    .with_context(|| format!("could not open the scenario {file}"))?,
            )
        };

        // Reading one byte beyond the limit detects an oversized file, and bounds the read of
        // `/dev/zero`.
        handle
            .take(yaml::MAX_BYTES as u64 + 1)
            .read_to_end(&mut bytes)
            .with_context(|| format!("could not read the scenario {file}"))?;

        Ok(match syntax::characters::decode(&bytes) {
            Ok(text) => Self {
                guessed_encoding: replay::encoding::guessed(&bytes),
                ..Self::parse(&file, &text, environment)
            },
            Err(error) => {
                Self { errors: vec![error], ..Self::empty(&file, &String::from_utf8_lossy(&bytes)) }
            }
        })
    }

    /// Reads the scenario in `text`; `file` is its name in validation errors.
    pub fn parse(file: &str, text: &str, environment: Environment<'_>) -> Self {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let mut scenario = Self::empty(file, text);
        let mut errors = Vec::new();
        match yaml::read(text, &mut errors) {
            Ok(root) if root.is_empty() => errors.push(
                ValidationError::of_file("the file contains no scenario")
                    .remedy("`lockbench init` creates a starter scenario"),
            ),
            Ok(mut root) => {
                normalise::scenario(&mut root, &mut errors);
                scenario.read(&root, environment, &mut errors);
            }
            Err(error) => errors.push(error),
        }
        scenario.errors = errors;
        scenario
    }

    /// Reads the YAML tree, and then each of its versions, if it has any.
    fn read(
        &mut self,
        root: &Node,
        environment: Environment<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        let errors_before = errors.len();
        let trees = versions(root, errors);

        // If there are versions, they run instead of this scenario, so only their errors count.
        let mut own_errors = Vec::new();
        self.fill(root, environment, &mut own_errors);
        if trees.is_empty() {
            errors.append(&mut own_errors);
        }

        // Skip versions built from an invalid `variants` or `sweep`: their errors would mislead.
        if errors.len() != errors_before {
            return;
        }
        for Tree { variant, swept, root } in trees {
            let mut scenario = Self::empty(&self.source.file, "");
            let mut found = Vec::new();
            scenario.fill(&root, environment, &mut found);
            scenario.source.text.clone_from(&self.source.text);
            errors.append(&mut found);
            self.versions.push(Version { variant, swept, scenario });
        }
    }

    /// A scenario in which every key has its default.
    fn empty(file: &str, text: &str) -> Self {
        let nowhere = Place::default();
        Self {
            source: Source { file: file.to_owned(), text: text.to_owned() },
            guessed_encoding: None,
            errors: Vec::new(),
            name: None,
            seed: 1,
            strategies: Vec::new(),
            workloads: Vec::new(),
            loads: vec![LoadAt::closed(nowhere)],
            callers: vec![Placed { value: Caller::Naive, place: nowhere }],
            guards: vec![Placed { value: Guard::None, place: nowhere }],
            faults: vec![FaultAt::none(nowhere)],
            clients: Clients { agents: 2, instances: 2, workers: 8 },
            has_workers: false,
            lock: Overrides::default(),
            unstated_lease: UnstatedLease::Common,
            network: None,
            warmup: Duration::from_secs(1),
            server_warmup: None,
            measure: DEFAULT_MEASURE,
            has_measure: false,
            operations: None,
            trials: None,
            repeat: None,
            controls: true,
            slo_response: None,
            slo_percentile: None,
            neighbour: None,
            prefix: "lockbench".into(),
            keep: Keep::All,
            backends: WantedBackends::default(),
            gates: None,
            implied_gates: Vec::new(),
            slices: None,
            budget: None,
            strict: None,
            accept: Vec::new(),
            stop_on: Vec::new(),
            versions: Vec::new(),
            varied: Vec::new(),
        }
    }

    /// Reads all top-level keys of `root`.
    fn fill(
        &mut self,
        root: &Node,
        environment: Environment<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        let Some(mut fields) = Fields::open(root, "the scenario", errors) else { return };

        self.name = fields.take("name").and_then(|node| {
            let text = &scalar("name", "a string", node, errors)?.text;
            Some(Placed { value: text.clone(), place: node.place })
        });
        if let Some(seed) =
            fields.take("seed").and_then(|node| count("seed", (0, u64::MAX), node, errors))
        {
            self.seed = seed;
        }

        for key in ["name", "strategies", "workloads"] {
            fields.need(key, || {
                ValidationError::of_file(format!("the scenario has no `{key}`"))
                    .remedy("name, strategies and workloads are required")
            });
        }

        self.fill_axes(&mut fields, errors);
        self.has_workers = root.get("clients").is_some_and(|it| it.get("workers").is_some());
        if let Some(clients) = fields.take("clients").and_then(|node| clients(node, errors)) {
            self.clients = clients;
        }
        if let Some(node) = fields.take("lock") {
            self.lock = read_lock(node, errors);
        }
        self.network = fields.take("network").and_then(|node| read_network(node, errors));

        self.fill_run(&mut fields, errors);
        if let Some(node) = fields.take("backends") {
            self.backends = read_backends(node, environment, errors);
        }
        if let Some(gates) = fields.take("gates") {
            self.fill_gates(gates, errors);
        }

        self.varied =
            ["variants", "sweep"].iter().filter_map(|key| fields.take_pair(key).cloned()).collect();
        fields.finish(errors);
    }

    fn fill_axes(&mut self, fields: &mut Fields<'_>, errors: &mut Vec<ValidationError>) {
        let locks: Vec<&str> = strategies::catalog::all().map(|entry| entry.name).collect();
        if let Some(node) = fields.take("strategies") {
            self.strategies = axes::wanted("strategy", &locks, node, errors);
        }
        // Only a choice runs them, and makes them strategies before it reads the scenario.
        if let Some(node) = fields.take("alternatives") {
            axes::wanted("strategy", &locks, node, errors);
        }
        if let Some(node) = fields.take("workloads") {
            let known: Vec<&str> = workloads::catalog::all().map(|entry| entry.name).collect();
            self.workloads = axes::wanted("workload", &known, node, errors);
        }
        if let Some(node) = fields.take("load") {
            self.loads = loads::loads(node, errors);
        }
        if let Some(node) = fields.take("callers") {
            self.callers = axes::callers(node, errors);
        }
        if let Some(node) = fields.take("guards") {
            self.guards = axes::guards(node, errors);
        }
        if let Some(node) = fields.take("faults") {
            self.faults = faults::faults(node, errors);
        }
    }

    /// Reads the keys that say how long and how often cells run, and what is measured and kept.
    fn fill_run(&mut self, fields: &mut Fields<'_>, errors: &mut Vec<ValidationError>) {
        if let Some(warmup) = fields
            .take("warmup")
            .and_then(|node| duration("warmup", Bounds::from(Duration::ZERO), node, errors))
        {
            self.warmup = warmup;
        }
        self.server_warmup = fields
            .take("server-warmup")
            .and_then(|node| duration("server-warmup", Bounds::from(Duration::ZERO), node, errors));

        self.fill_window(fields, errors);
        self.fill_comparing(fields, errors);

        let mut times = |key, errors: &mut Vec<ValidationError>| {
            let times = fields.take(key).and_then(|node| count(key, (1, 1000), node, errors));
            times.and_then(|times| u32::try_from(times).ok())
        };
        self.trials = times("trials", errors);
        self.repeat = times("repeat", errors);
        if let Some(controls) =
            fields.take("controls").and_then(|node| flag("controls", node, errors))
        {
            self.controls = controls;
        }

        if let Some(node) = fields.take("slo") {
            (self.slo_response, self.slo_percentile) = slo::read(node, errors);
        }
        self.neighbour = fields.take("neighbour").and_then(|node| read_neighbour(node, errors));

        if let Some(prefix) = fields.take("prefix").and_then(|node| prefix(node, errors)) {
            self.prefix = prefix;
        }
        let keeps = [("all", Keep::All), ("violations", Keep::Violations)];
        if let Some(keep) =
            fields.take("keep").and_then(|node| choice("keep", &keeps, node, errors))
        {
            self.keep = keep;
        }
    }
}

fn clients(node: &Node, errors: &mut Vec<ValidationError>) -> Option<Clients> {
    let mut fields = Fields::open(node, "clients", errors)?;
    let mut read_count = |key: &'static str, max: u64, errors: &mut Vec<ValidationError>| {
        let node = fields.take(key)?;
        Some((node, count(key, (1, max), node, errors)))
    };
    let instances = read_count("instances", 10_000, errors);
    let workers = read_count("workers", 100_000, errors);
    let agents = read_count("agents", 256, errors);
    fields.finish(errors);

    let instances_count = instances.map_or(Some(2), |(_, count)| count)?;
    let workers_count = workers.map_or(Some(8), |(_, count)| count)?;
    let agents_count =
        agents.map_or(Some(instances_count.min(DEFAULT_AGENTS_MAX)), |(_, count)| count)?;

    if instances_count * workers_count > CLIENTS_MAX {
        errors.push(
            ValidationError::at(node.place, format!("{} clients", instances_count * workers_count))
                .remedy("instances times workers must be at most 100000"),
        );
        return None;
    }
    if let Some((node, _)) = agents
        && agents_count > instances_count
    {
        errors.push(
            ValidationError::at(
                node.place,
                format!("agents: {agents_count}, but instances: {instances_count}"),
            )
            .remedy("each agent needs at least one instance; raise instances or lower agents"),
        );
        return None;
    }

    let narrow = |count: u64| u32::try_from(count).ok();
    Some(Clients {
        agents: narrow(agents_count)?,
        instances: narrow(instances_count)?,
        workers: narrow(workers_count)?,
    })
}

fn prefix(node: &Node, errors: &mut Vec<ValidationError>) -> Option<String> {
    let text = &scalar("prefix", "a short word", node, errors)?.text;
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_:.".contains(&byte);
    if text.len() <= PREFIX_MAX && text.bytes().all(plain) {
        return Some(text.clone());
    }

    errors.push(
        ValidationError::at(node.place, "invalid prefix")
            .remedy("up to 40 letters, digits and - _ : ."),
    );
    None
}
