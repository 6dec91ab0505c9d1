//! Collects samples into series.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use history::instruments::samples::{
    Detail, OWN_CONNECTIONS, Owner, Quantity, Runtime, SampleSeries, Samples,
};
use servers::backends::sampler::Sample;
use servers::network::ping::PingCost;
use strategies::clock::Moment;

use crate::trial::instruments::pings::PingLog;

/// What a sample describes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Source {
    pub(super) owner: Owner,
    /// The name of the backend; empty for other owners.
    pub(super) backend: String,
    /// What tells it from the other processes or nodes of its owner.
    pub(super) id: String,
}

/// When a sample was taken.
#[derive(Clone, Copy)]
pub(super) enum When {
    Before,
    At(Moment),
    After,
}

/// The samples so far, by their source.
#[derive(Default)]
pub(super) struct SampleLog {
    samples: BTreeMap<Source, Vec<(When, Sample)>>,
    /// The requests of the window by their node, each from when it was sent until its reply.
    requests: BTreeMap<String, Vec<(Range<Moment>, PingCost)>>,
    pub(super) runtime: Option<Runtime>,
}

impl SampleLog {
    pub(super) fn add(&mut self, source: &Source, when: When, sample: Sample) {
        self.samples.entry(source.clone()).or_default().push((when, sample));
    }

    /// Adds a `sample` that a server was asked for at `sent`, and has just returned.
    pub(super) fn add_reply(&mut self, source: &Source, sent: Moment, sample: Sample) {
        let now = Moment::now();
        self.requests.entry(source.id.clone()).or_default().push((sent..now, sample.cost));
        self.add(source, When::At(now), sample);
    }

    /// Adds the samples of the window.
    pub(super) fn extend(&mut self, window: Self) {
        for (source, samples) in window.samples {
            self.samples.entry(source).or_default().extend(samples);
        }
        self.requests = window.requests;
        self.runtime = self.runtime.max(window.runtime);
    }

    /// Whether a server had more connections in its last sample than before the clients connected.
    pub(super) fn has_open_connections(&self) -> bool {
        let mut all = self.series::<Quantity>(|sample| &sample.quantities).into_iter();
        all.any(|series| {
            let more = series.after.zip(series.before).map(|(now, then)| now.saturating_sub(then));
            series.owner == Owner::Server
                && matches!(series.quantity, Quantity::Connections | Quantity::Descriptors)
                && more > Some(OWN_CONNECTIONS)
        })
    }

    pub(super) fn requests_to(&self, node: &str) -> Option<PingLog> {
        let requests = self.requests.get(node)?;
        let mean = |of: fn(&PingCost) -> u64| {
            requests.iter().map(|(_, cost)| of(cost)).sum::<u64>() / requests.len() as u64
        };
        Some(PingLog {
            idle: Vec::new(),
            loaded: requests.iter().map(|(request, _)| request.clone()).collect(),
            cost: PingCost { commands: mean(|it| it.commands), bytes: mean(|it| it.bytes) },
        })
    }

    pub(super) fn samples(&self) -> Samples {
        let is_replicated = |all: &[(When, Sample)]| all.iter().any(|(_, it)| it.is_replicated);
        let replicated = self.samples.iter().filter(|(_, all)| is_replicated(all));
        let replicated: BTreeSet<_> =
            replicated.map(|(source, _)| source.backend.clone()).collect();
        Samples {
            series: self.series::<Quantity>(|sample| &sample.quantities),
            details: self.series::<Detail>(|sample| &sample.details),
            runtime: self.runtime,
            replicated: replicated.into_iter().collect(),
            ..Samples::default()
        }
    }

    /// One series for each source and each kind of its `values`.
    fn series<Q: Copy + Ord>(&self, values: fn(&Sample) -> &[(Q, u64)]) -> Vec<SampleSeries<Q>> {
        let mut all = BTreeMap::new();
        for (source, samples) in &self.samples {
            let values =
                samples.iter().flat_map(|(when, it)| values(it).iter().map(move |it| (when, it)));
            for (when, &(quantity, value)) in values {
                let series = all.entry((source, quantity)).or_insert_with(|| SampleSeries {
                    owner: source.owner,
                    name: source.backend.clone(),
                    quantity,
                    samples: Vec::new(),
                    before: None,
                    after: None,
                });
                match when {
                    When::Before => series.before = Some(value),
                    When::At(at) => series.samples.push((at.0, value)),
                    When::After => series.after = Some(value),
                }
            }
        }
        all.into_values().collect()
    }
}
