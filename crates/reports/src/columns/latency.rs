//! The percentiles of the response time.

use results::metrics::latency::LatencyKind;
use results::run::{CellResult, RunResult};
use results::stats::percentiles::Percentile;

use crate::column::Column;
use crate::value::Value;

pub(crate) fn response(cell: &CellResult, at: Percentile) -> Value {
    Value::ranked(cell, LatencyKind::Response, cell.response_us.and_then(|it| it.granted), at)
}

pub(crate) const P50: Column = Column {
    name: ["p50", "p50"],
    meaning: [
        "Median latency of successful operations, from scheduled start to release.",
        "成功操作从计划发起到释放锁的延迟中位数。",
    ],
    read: |cell| response(cell, Percentile::P50),
};

pub(crate) const P99: Column = Column {
    name: ["p99", "p99"],
    meaning: [
        "99th percentile of that latency. Under closed-loop load it is service time, without queueing.",
        "该延迟的第 99 百分位。闭环负载下为服务时间，不含排队。",
    ],
    read: |cell| response(cell, Percentile::P99),
};

const P90: Column = Column {
    name: ["p90", "p90"],
    meaning: ["90th percentile of that latency.", "该延迟的第 90 百分位。"],
    read: |cell| response(cell, Percentile::P90),
};

const P95: Column = Column {
    name: ["p95", "p95"],
    meaning: ["95th percentile of that latency.", "该延迟的第 95 百分位。"],
    read: |cell| response(cell, Percentile::P95),
};

const P999: Column = Column {
    name: ["p99.9", "p99.9"],
    meaning: ["99.9th percentile of that latency.", "该延迟的第 99.9 百分位。"],
    read: |cell| response(cell, Percentile::P999),
};

/// The latency at the percentile of the SLO of `run`, or else at p99.
pub(crate) fn tail(run: &RunResult) -> &'static Column {
    latency_at(run.scenario.slo_percentile())
}

pub(crate) const fn latency_at(rank: Percentile) -> &'static Column {
    match rank {
        Percentile::P50 => &P50,
        Percentile::P90 => &P90,
        Percentile::P95 => &P95,
        Percentile::P99 => &P99,
        Percentile::P999 | Percentile::Max => &P999,
    }
}
