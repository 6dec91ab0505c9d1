//! `csv`: a table for spreadsheets, with one row per `CellResult` (one combination of strategy,
//! workload and fault). Durations are in microseconds; unmeasured values are empty.

use std::io;

use history::event::Outcome;
use history::verdict::{Verdict, ViolationKind};
use results::run::latency::Latency;
use results::run::metric::Metric;
use results::run::{CellResult, LatencyByOutcome, RunResult};
use results::stats::percentiles::{Percentile, Percentiles};
use text::escape::field;

use crate::account::value_of;
use crate::reporter::{Entry, Reporter};
use crate::summary::slo::SloResult;

pub(super) const ENTRY: Entry = Entry {
    name: "csv",
    summary: "one row per cell, for spreadsheets",
    extension: "csv",
    reporter: &Csv,
};

struct Csv;

impl Reporter for Csv {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        let mut writer = csv::Writer::from_writer(out);
        let empty = RowOf { run, cell: None };
        writer.write_record(empty.fields().into_iter().map(|(name, _)| name))?;
        for cell in &run.cells {
            let row = RowOf { run, cell: Some(cell) };
            writer.write_record(row.fields().into_iter().map(|(_, value)| value))?;
        }
        writer.flush()
    }
}

/// The CSV row for one `CellResult`. If `cell` is `None`, it supplies the field names for the
/// header.
struct RowOf<'a> {
    run: &'a RunResult,
    cell: Option<&'a CellResult>,
}

type Fields = Vec<(String, String)>;

impl RowOf<'_> {
    fn fields(&self) -> Fields {
        let mut fields = self.names();
        let mut add = |name: &str, value: Option<String>| {
            fields.push((name.to_owned(), value.unwrap_or_default()));
        };

        let cell = self.cell;
        add("verdict", cell.and_then(|c| c.verdict).map(verdict));
        add("violations", count(cell.and_then(CellResult::violation_count)));
        add("exposures", count(cell.and_then(CellResult::exposures)));
        add("damage", count(cell.and_then(|c| c.damage)));
        let stale = cell.and_then(|c| c.stale_writes);
        add("stale_writes_accepted", count(stale.map(|stale| stale.accepted)));
        add("stale_writes_rejected", count(cell.and_then(CellResult::fenced_off)));

        add("trials", cell.map(|c| c.trials.to_string()));
        for outcome in Outcome::ALL {
            let outcomes = cell.and_then(|c| c.outcomes.as_ref());
            add(outcome.name(), count(outcomes.map(|outcomes| *outcomes.get(outcome))));
        }

        let throughput = cell.and_then(|c| c.throughput.as_ref());
        add("throughput_median", number(throughput.map(|spread| spread.median)));
        add("throughput_min", number(throughput.map(|spread| spread.min)));
        add("throughput_max", number(throughput.map(|spread| spread.max)));
        add("goodput", number(cell.and_then(|c| c.goodput)));
        add("offered", number(cell.and_then(|c| c.offered)));

        let fairness = cell.and_then(|c| c.fairness);
        add("jain", number(fairness.and_then(|f| f.jain)));
        add("overtakes", count(fairness.and_then(|f| f.overtakes)));
        add("longest_wait_us", number(fairness.and_then(|f| f.longest_wait_us)));

        let cost = cell.and_then(|c| c.cost);
        add("commands_per_grant", number(cost.and_then(|c| c.commands_per_grant)));
        add("bytes_per_grant", number(cost.and_then(|c| c.bytes_per_grant)));
        add("agent_cpu_us_per_grant", number(cost.and_then(|c| c.agent_cpu_us_per_grant)));
        add("server_cpu_us_per_grant", number(cost.and_then(|c| c.server_cpu_us_per_grant)));

        let saturated = cell.and_then(|c| c.saturated);
        add("generator_saturated", flag(saturated.and_then(|s| s.generator)));
        add("witness_saturated", flag(saturated.and_then(|s| s.witness)));

        self.latencies(&mut fields);
        let (of_applications, others): (Vec<_>, Vec<_>) =
            ViolationKind::ALL.into_iter().partition(|kind| kind.is_of_application());
        self.kinds(&mut fields, others);
        self.caveats(&mut fields);
        self.serving(&mut fields);
        self.kinds(&mut fields, of_applications);

        let limited_by = cell.and_then(|cell| cell.limited_by).map(value_of);
        fields.push(("limited_by".to_owned(), limited_by.unwrap_or_default()));
        self.over_time(&mut fields);
        fields
    }

    fn names(&self) -> Fields {
        let head = self.cell.map(|cell| &cell.head);
        let text = |name: &str, value: Option<&str>| (name.to_owned(), value.map_or_default(field));
        vec![
            text("run", Some(&self.run.run)),
            text("trusted", Some(if self.run.trusted { "true" } else { "false" })),
            text("cell", head.map(|h| h.id.as_str())),
            text("strategy", head.map(|h| h.strategy.as_str())),
            text("workload", head.map(|h| h.workload.as_str())),
            text("load", head.map(|h| h.load.as_str())),
            text("caller", head.map(|h| h.caller.as_str())),
            text("guard", head.map(|h| h.guard.as_str())),
            text("fault", head.map(|h| h.fault.as_str())),
            text("applicable", head.map(|h| if h.applicable { "true" } else { "false" })),
            text("reason", head.and_then(|h| h.reason.as_deref())),
        ]
    }

    fn latencies(&self, fields: &mut Fields) {
        let granted = |of: fn(&CellResult) -> &Option<LatencyByOutcome>| {
            self.cell.and_then(|cell| of(cell).as_ref()?.get(Outcome::Granted).as_ref())
        };
        let whole = |of: fn(&CellResult) -> &Option<Percentiles>| {
            self.cell.and_then(|cell| of(cell).as_ref())
        };
        let all = [
            ("response", granted(|c| &c.response_us)),
            ("wait", granted(|c| &c.wait_us)),
            ("hold", granted(|c| &c.hold_us)),
            ("release", granted(|c| &c.release_us)),
            ("pacer_lag", whole(|c| &c.pacer_lag_us)),
            ("queue", whole(|c| &c.queue_us)),
            ("hand_over", whole(|c| &c.hand_over_us)),
            ("recovery", whole(|c| &c.recovery_us)),
            ("loss_notice", whole(|c| &c.loss_notice_us)),
        ];

        for (name, latency) in all {
            for percentile in Percentile::TABULATED {
                let value = number(latency.and_then(|latency| latency.at(percentile)));
                let name = format!("{name}_{}_us", percentile.name());
                fields.push((name, value.unwrap_or_default()));
            }
        }
    }

    /// Adds the fields for errors, and for caveats that affect how to read the other fields.
    fn caveats(&self, fields: &mut Fields) {
        let cell = self.cell;
        let errors = |cell: &CellResult| {
            let lines: Vec<String> =
                cell.request_errors.lines().iter().map(|line| field(line)).collect();
            lines.join("; ")
        };
        let values = [
            ("lower_bounds", cell.map(lower_bounds)),
            ("error_share", number(cell.and_then(|cell| Metric::ErrorShare.measure(cell)))),
            ("failed_releases", count(cell.and_then(|cell| cell.failed_releases))),
            ("request_errors", cell.map(errors)),
            ("uncontended", flag(cell.map(|cell| cell.uncontended))),
            ("host_cpu_percent", count(cell.and_then(|cell| cell.host_cpu_percent))),
        ];
        fields.extend(values.map(|(name, value)| (name.to_owned(), value.unwrap_or_default())));
    }

    fn serving(&self, fields: &mut Fields) {
        let served = self.cell.and_then(CellResult::served);
        let values = [
            ("served_median", served.as_ref().map(|it| it.median)),
            ("served_min", served.as_ref().map(|it| it.min)),
            ("served_max", served.as_ref().map(|it| it.max)),
            ("slo_attainment", self.cell.and_then(CellResult::slo_attainment)),
        ];
        fields.extend(values.map(|(name, it)| (name.to_owned(), number(it).unwrap_or_default())));
    }

    /// Adds the fields for what the rate and the latency of successful requests hide.
    fn over_time(&self, fields: &mut Fields) {
        let cell = self.cell;
        let slo = cell.and_then(|cell| SloResult::of(self.run, cell));
        let stalls = cell.and_then(CellResult::stalls);
        let values = [
            ("slo_met", flag(slo.map(|result| result == SloResult::Met))),
            ("timeout_share", number(cell.and_then(CellResult::timeout_share))),
            ("offered_peak", number(cell.and_then(|cell| Some(cell.peak()?.per_second)))),
            ("stall_max_us", count(stalls.and_then(|stalls| stalls.longest_us()))),
        ];
        fields.extend(values.map(|(name, value)| (name.to_owned(), value.unwrap_or_default())));

        let wait = cell.and_then(CellResult::user_wait);
        for percentile in Percentile::TABULATED {
            let value = number(wait.and_then(|wait| wait.time_us.at(percentile)));
            fields.push((user_wait_field(percentile), value.unwrap_or_default()));
        }
    }

    fn kinds(&self, fields: &mut Fields, kinds: Vec<ViolationKind>) {
        for kind in kinds {
            let finding = self.cell.and_then(|cell| cell.finding(kind));
            let parts = [
                ("verdict", finding.map(|f| verdict(f.verdict))),
                ("count", count(finding.map(|f| f.count))),
                ("exposures", count(finding.map(|f| f.exposures))),
            ];
            for (part, value) in parts {
                fields.push((format!("{}_{part}", kind.name()), value.unwrap_or_default()));
            }
        }
    }
}

/// The names of the latency fields that are only lower bounds, because operations were unfinished
/// when their trial ended.
fn lower_bounds(cell: &CellResult) -> String {
    let mut names = Vec::new();
    for latency in Latency::ALL {
        for point in Percentile::TABULATED {
            if Metric::Latency(latency, point).measure(cell).is_some()
                && latency.unfinished(point, cell).is_some()
            {
                names.push(format!("{}_{}_us", latency.name().replace('-', "_"), point.name()));
            }
        }
    }

    if cell.stalls().is_some_and(|stalls| stalls.is_lower_bound()) {
        names.push("stall_max_us".to_owned());
    }
    if let Some(wait) = cell.user_wait() {
        let bounds = Percentile::TABULATED.into_iter().filter(|point| wait.is_lower_bound(*point));
        names.extend(bounds.map(user_wait_field));
    }
    names.join(" ")
}

fn user_wait_field(percentile: Percentile) -> String {
    format!("user_wait_{}_us", percentile.name())
}

fn verdict(verdict: Verdict) -> String {
    match verdict {
        Verdict::Valid => "valid",
        Verdict::Unknown => "unknown",
        Verdict::Violated => "violated",
    }
    .to_owned()
}

fn count(count: Option<u64>) -> Option<String> {
    count.map(|count| count.to_string())
}

fn number(number: Option<f64>) -> Option<String> {
    number.map(|number| number.to_string())
}

fn flag(flag: Option<bool>) -> Option<String> {
    flag.map(|flag| flag.to_string())
}
