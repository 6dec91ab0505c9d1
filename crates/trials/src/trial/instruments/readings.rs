//! The readings that accompany those of the server counters.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use servers::backends::backend::Snapshot;
use servers::backends::redis::statistics::Usage;
use servers::backends::server_info::Info;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use system::process::Process;
use tokio::time::timeout;

use crate::testbed::Testbed;

/// The longest wait for the statistics of external servers, during which the load is not monitored.
const EXTERNAL_TIMEOUT: Duration = Duration::from_secs(1);

/// One end of the measured window, or of a slice of it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Edge {
    Start,
    End,
}

/// The values at one edge.
pub(super) struct Reading {
    took: Range<Moment>,
    /// The statistics of each Redis, by name.
    statistics: BTreeMap<String, Info>,
    /// The CPU time of each instance of the application; `None` for one that does not run.
    instances: Vec<Option<InstanceCpu>>,
}

struct InstanceCpu {
    process: Process,
    cpu_us: u64,
}

impl Reading {
    /// Reads the application and the `external` backends. This precedes the counters, so that the
    /// time that is saved for those stays right.
    pub(super) async fn begin(testbed: &mut Testbed, external: &[BackendKind]) -> Self {
        let began = Moment::now();
        let statistics = timeout(EXTERNAL_TIMEOUT, testbed.statistics(external)).await;

        let instances = testbed.application().into_iter().flat_map(|it| &it.instances);
        let instances = instances.map(|instance| {
            let process = instance.group()?;
            Some(InstanceCpu { process, cpu_us: process.group_cpu_us()? })
        });
        Self {
            took: began..began,
            statistics: statistics.unwrap_or_default(),
            instances: instances.collect(),
        }
    }

    /// Adds the statistics of the `managed` servers whose `counters` were just read.
    pub(super) async fn complete(
        &mut self,
        testbed: &mut Testbed,
        managed: &[BackendKind],
        counters: &Snapshot,
    ) {
        let mut statistics = testbed.statistics(managed).await;
        statistics.retain(|name, _| counters.get(name).is_some_and(Option::is_some));
        self.statistics.extend(statistics);
        self.took.end = Moment::now();
    }
}

/// What happened between the readings at two edges.
pub(super) struct Span {
    /// When the first reading was taken.
    pub(super) first: Range<Moment>,
    /// When the second reading was complete.
    pub(super) end: Moment,
    pub(super) usage: BTreeMap<String, Usage>,
    /// `None` if an instance was down or was restarted.
    pub(super) application_cpu_us: Option<Vec<u64>>,
}

impl Span {
    fn between(before: Reading, after: Reading) -> Self {
        let usage = after.statistics.into_iter().filter_map(|(name, info)| {
            let usage = Usage::between(before.statistics.get(&name)?, &info);
            Some((name, usage))
        });
        let usage = usage.collect();

        let instances = before.instances.into_iter().zip(after.instances);
        let application_cpu_us = instances.map(|(before, after)| {
            let (before, after) = before.zip(after)?;
            if before.process == after.process {
                after.cpu_us.checked_sub(before.cpu_us)
            } else {
                None
            }
        });
        Self {
            first: before.took,
            end: after.took.end,
            usage,
            application_cpu_us: application_cpu_us.collect(),
        }
    }
}

/// The readings of a trial: one span for its window, or one for each slice.
#[derive(Default)]
pub(super) struct Readings {
    start: Option<Reading>,
    /// The spans that were begun. One whose reading was cancelled is missing from `spans`.
    begun: usize,
    spans: Vec<Span>,
}

impl Readings {
    /// Announces a reading, which an interrupt or a fault may cancel.
    pub(super) fn expect(&mut self, edge: Edge) {
        if edge == Edge::Start {
            self.start = None;
            self.begun += 1;
        }
    }

    pub(super) fn add(&mut self, edge: Edge, reading: Reading) {
        match edge {
            Edge::Start => self.start = Some(reading),
            Edge::End => {
                self.spans.extend(self.start.take().map(|start| Span::between(start, reading)));
            }
        }
    }

    /// All spans, or none if one is missing.
    pub(super) fn spans(&self) -> &[Span] {
        if self.spans.len() == self.begun { &self.spans } else { &[] }
    }
}
