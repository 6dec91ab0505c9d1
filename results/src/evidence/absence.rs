//! Why a cell has no value for a metric, and which setting supplies one.

use history::verdict::ViolationKind;
use text::message::text;

use crate::evidence::events;
use crate::evidence::question::Question;
use crate::metrics::over_time::growth::Doubt;
use crate::run::CellResult;
use crate::run::latency::Latency;
use crate::run::metric::{Metric, Unit};
use crate::stats::percentiles::Percentile;

pub(super) fn reason(question: Question<'_>) -> String {
    let Question { metric, cell, .. } = question;
    let reason = match metric {
        Metric::Capacity if question.search.is_some() => {
            Some(text!("gate-capacity-without-traffic"))
        }
        Metric::Capacity => Some(text!("gate-capacity-not-measured")),
        _ if cell.trials == 0 => None,
        Metric::MissedTicks => Some(text!("metric-no-job")),
        Metric::Growth(_) => Some(Doubt::NotSampled.text()),
        Metric::SloAttainment | Metric::Goodput if cell.goodput.is_none() => {
            Some(text!("metric-no-slo"))
        }
        Metric::RoundTrips | Metric::Latency(Latency::Hold, Percentile::P50)
            if cell.head.is_application() =>
        {
            let is_traced = cell.round_trips_per_grant.is_some();
            Some(if is_traced {
                text!("metric-no-shared-lock")
            } else {
                text!("metric-not-traced")
            })
        }
        _ if metric.unit() == Unit::Count => Some(of_count(metric, cell)),
        _ if metric.unit() == Unit::Micros => of_time(metric, cell),
        _ => events::missing_work(cell),
    };
    reason.unwrap_or_else(|| text!("gate-not-measured"))
}

fn of_count(metric: Metric, cell: &CellResult) -> String {
    let kinds = metric.kinds(cell);
    if kinds.iter().any(|kind| cell.finding(*kind).is_some())
        && let Some(why) = metric.doubt(cell)
    {
        return why;
    }

    match kinds[..] {
        [ViolationKind::Oversell] if cell.sale.is_some() => {
            text!("metric-not-sold-out")
        }
        [kind] => text!("metric-kind-impossible", kind = kind.name()),
        _ => text!("metric-nothing-to-check"),
    }
}

fn of_time(metric: Metric, cell: &CellResult) -> Option<String> {
    let latency = metric.latency();
    let needs_waiter = metric == Metric::Stall || matches!(latency, Some((Latency::HandOver, _)));
    if needs_waiter && cell.head.tries_once() {
        return Some(text!("metric-never-times-out"));
    }

    let scarcity = latency.and_then(|(latency, at)| latency.scarcity(at, cell));
    if let Some(why) = scarcity.or_else(|| metric.doubt(cell)) {
        return Some(why);
    }

    match latency.map(|(latency, _)| latency) {
        Some(Latency::PacerLag | Latency::Queue) if cell.head.load == "closed" => {
            Some(text!("metric-needs-open-load"))
        }
        Some(Latency::Response | Latency::PacerLag | Latency::Queue) => events::missing_work(cell),
        _ if cell.head.is_application() => Some(text!("metric-stall-application")),
        Some(Latency::Wait | Latency::Hold | Latency::Release) => events::missing_work(cell),
        Some(Latency::HandOver) => Some(text!("metric-no-handoff")),
        Some(Latency::Recovery) => Some(text!("metric-no-recovery")),
        Some(Latency::LossNotice) => Some(text!("metric-no-loss-notice")),
        None => events::missing_work(cell).or_else(|| Some(text!("metric-no-outage"))),
    }
}
