//! The samples of etcd: its page of metrics, which has open descriptors but no connections.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use history::instruments::samples::Quantity;
use strategies::strategy::ServerAddress;

use crate::backends::etcd::cluster::to_count;
use crate::backends::etcd::metrics::{fetch, sum};
use crate::backends::sampler::{Opening, Sample, Sampler};

struct MetricsPage {
    member: String,
}

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    Box::pin(async move {
        ensure!(!address.is_encrypted(), "the metrics are read only over plain HTTP");
        Ok(Box::new(MetricsPage { member: address.servers().to_owned() }) as _)
    })
}

#[async_trait(?Send)]
impl Sampler for MetricsPage {
    async fn sample(&mut self) -> Result<Sample> {
        let page = fetch(&self.member, "/metrics").await?;
        let count = |name| sum(&page, name).map(to_count);
        let cpu_us = sum(&page, "process_cpu_seconds_total").map(|it| to_count(it * 1e6));

        // The counters of a trial have only gRPC calls, so a sample adds nothing to them.
        let sample = Sample::of([
            (Quantity::Descriptors, count("process_open_fds")),
            (Quantity::Memory, count("process_resident_memory_bytes")),
            (Quantity::Keys, count("etcd_debugging_mvcc_keys_total")),
            (Quantity::Watches, count("etcd_debugging_mvcc_watcher_total")),
            (Quantity::CpuTime, cpu_us),
        ]);
        ensure!(!sample.quantities.is_empty(), "the member serves no metrics");
        Ok(Sample { is_replicated: true, ..sample })
    }
}
