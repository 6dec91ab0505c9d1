//! The processes and servers that a trial samples.

use std::cell::RefCell;

use agents::drivers::process::DriverProcess;
use history::instruments::samples::{Detail, Owner, Quantity};
use servers::backends::catalog::provider;
use servers::backends::sampler::{Sample, Sampler};
use strategies::clock::Moment;
use strategies::strategy::{BackendKind, ServerAddress};
use system::process::run_queue::{RunQueue, Waited};
use system::process::tree::{TreeUsage, Trees};

use super::log::{SampleLog, Source, When};
use super::ticks::Ticks;
use crate::testbed::Testbed;
use crate::trial::host_cpu::HostCpu;
use crate::trial::instruments::pings::Node;
use crate::trial::instruments::target::Target;

const OF_CLIENT: &[Quantity] =
    &[Quantity::Memory, Quantity::Threads, Quantity::Descriptors, Quantity::CpuTime];
/// The time account compares the CPU time of instances, and a companion is none.
const OF_COMPANION: &[Quantity] = &[Quantity::Memory, Quantity::Threads, Quantity::Descriptors];
const OF_SERVER: &[Quantity] = &[Quantity::Memory, Quantity::CpuTime];

/// Everything that one trial samples.
#[derive(Clone, Default)]
pub(crate) struct Subjects {
    pub(crate) trees: Vec<SampledTree>,
    pub(crate) nodes: Vec<SampledNode>,
    /// Whether the load runs on this host, and is not paused for the slices of another.
    pub(crate) has_host: bool,
    /// The processes of the trial, with their descendants, if its load runs on this host.
    pub(crate) local: Vec<u32>,
}

/// A process with its descendants.
#[derive(Clone)]
pub(crate) struct SampledTree {
    source: Source,
    root: i32,
    quantities: &'static [Quantity],
}

/// A server that is asked for its counters directly, and not along the route of the clients.
#[derive(Clone)]
pub(crate) struct SampledNode {
    pub(super) source: Source,
    kind: BackendKind,
    address: ServerAddress,
    pub(super) is_external: bool,
}

impl Subjects {
    pub(super) const fn is_empty(&self) -> bool {
        self.trees.is_empty() && self.nodes.is_empty() && self.local.is_empty()
    }

    pub(super) fn trees(&self) -> Trees {
        Trees::below(self.trees.iter().map(|tree| tree.root).collect())
    }

    pub(super) fn sample_trees(&self, trees: &mut Trees, when: When, log: &mut SampleLog) {
        trees.refresh();
        for tree in &self.trees {
            let Some(usage) = trees.usage(tree.root) else { continue };
            if tree.source.owner != Owner::Server {
                log.runtime = log.runtime.max(usage.runtime);
            }
            log.add(&tree.source, when, tree.sample(&usage));
        }
    }

    /// Samples the processes and the host at each of the `ticks`.
    pub(super) async fn follow_host(&self, mut ticks: Ticks, log: &RefCell<SampleLog>) {
        let host = Source { owner: Owner::Host, backend: String::new(), id: String::new() };
        let mut trees = self.trees();
        let mut previous = None;
        let mut run_queue = RunQueue::default();

        while ticks.next().await {
            let when = When::At(Moment::now());
            let mut log = log.borrow_mut();
            self.sample_trees(&mut trees, when, &mut log);

            if self.has_host {
                let cpu = HostCpu::now();
                let percent = previous.replace(cpu).and_then(|before| cpu.percent_since(before));
                log.add(&host, when, Sample::of([(Quantity::CpuPercent, percent)]));
            }
            if let Some(Waited { total_us, longest_us }) = run_queue.read(&self.local) {
                let details =
                    vec![(Detail::CpuWait, total_us), (Detail::LongestCpuWait, longest_us)];
                log.add(&host, when, Sample { details, ..Sample::default() });
            }
        }
    }
}

impl SampledTree {
    fn client(owner: Owner, root: i32, quantities: &'static [Quantity]) -> Self {
        let source = Source { owner, backend: String::new(), id: root.to_string() };
        Self { source, root, quantities }
    }

    pub(crate) fn drivers(drivers: &[DriverProcess]) -> Vec<Self> {
        drivers
            .iter()
            .map(|driver| Self::client(Owner::Driver, driver.group(), OF_CLIENT))
            .collect()
    }

    /// The instances and companions of the application that `testbed` has started.
    pub(crate) fn application(testbed: &Testbed) -> Vec<Self> {
        let instances = testbed.application().into_iter().flat_map(|it| &it.instances);
        let trees = instances.flat_map(|instance| {
            let own = instance.group_id().map(|root| (root, OF_CLIENT));
            own.into_iter().chain(instance.companion_groups().map(|root| (root, OF_COMPANION)))
        });
        trees.map(|(root, quantities)| Self::client(Owner::Application, root, quantities)).collect()
    }

    fn sample(&self, usage: &TreeUsage) -> Sample {
        let mut sample = Sample::of([
            (Quantity::Memory, Some(usage.memory)),
            (Quantity::Threads, Some(usage.threads)),
            (Quantity::Descriptors, usage.descriptors),
            (Quantity::CpuTime, Some(usage.cpu_us)),
        ]);
        sample.quantities.retain(|(quantity, _)| self.quantities.contains(quantity));

        if let Some(heap) = usage.heap {
            sample.details = vec![
                (Detail::SurvivingHeap, heap.surviving),
                (Detail::Collections, heap.collections),
                (Detail::OldCollections, heap.old_collections),
            ];
        }
        sample
    }
}

impl SampledNode {
    pub(crate) fn all(target: &Target) -> impl Iterator<Item = Self> {
        target.nodes.iter().map(|Node { name, address, .. }| Self {
            source: Source {
                owner: Owner::Server,
                backend: target.kind.name().to_owned(),
                id: name.clone(),
            },
            kind: target.kind,
            address: address.clone(),
            is_external: target.is_external,
        })
    }

    /// Its process, if it is managed and its counters lack the memory and the CPU time.
    pub(crate) fn tree(&self, testbed: &Testbed) -> Option<SampledTree> {
        if provider(self.kind)?.samples_its_process() {
            return None;
        }
        let pids = testbed.pids();
        let pid = pids.get(&self.source.id).or_else(|| pids.get(&self.source.backend))?;
        Some(SampledTree {
            source: self.source.clone(),
            root: pid.cast_signed(),
            quantities: OF_SERVER,
        })
    }

    pub(super) async fn open(&self) -> Option<Box<dyn Sampler>> {
        provider(self.kind)?.sampler(&self.address).await.ok()
    }

    /// Samples it at each of the `ticks`. After an error, a managed server gets a new connection,
    /// because a fault may have restarted it. An external one is left alone.
    pub(super) async fn follow(
        &self,
        mut sampler: Option<Box<dyn Sampler>>,
        mut ticks: Ticks,
        log: &RefCell<SampleLog>,
    ) {
        while ticks.next().await {
            if sampler.is_none() && !self.is_external {
                sampler = self.open().await;
            }
            let Some(open) = &mut sampler else { continue };

            let sent = Moment::now();
            match open.sample().await {
                Ok(sample) => log.borrow_mut().add_reply(&self.source, sent, sample),
                Err(_) => sampler = None,
            }
        }
    }
}
