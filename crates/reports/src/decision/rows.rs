//! The rows of the decision matrix.

use history::injection::property::Property;
use itertools::Itertools as _;
use results::metrics::impact::Span;
use results::run::cell::NO_FAULT;
use results::run::decision::{Entry, Row, Safety};
use results::run::{CellResult, RunResult, wording};
use text::lang::{Lang, tr};

use crate::column::Column;
use crate::columns::{
    FSYNCS, HANDOFF, OUTAGE, P99, RECOVERY, ROUND_TRIPS, SERVED, SLO_ATTAINMENT, THROUGHPUT,
    WAITING,
};
use crate::decision::safety;
use crate::decision::settings::{differences, ownership};
use crate::group::Group;
use crate::side_columns::{MAJORITY, MINORITY};
use crate::summary::slo::SloResult;
use crate::value::Value;

/// A test condition, such as a fault.
pub(super) struct Condition<'a> {
    /// Its label in the matrix.
    pub(super) label: String,
    /// The cells that ran under it, one per strategy.
    pub(super) group: &'a Group<'a>,
}

impl Condition<'_> {
    fn fault(&self) -> &str {
        &self.group.cells[0].head.fault
    }
}

/// The `throughput` column, under the name that it has in the matrix rows of `run.json`.
pub(super) const ACQUISITIONS: Column = Column { name: ["acquisitions/s"; 2], ..THROUGHPUT };

/// The rows of the matrix while they are being added.
struct Table<'a> {
    rows: Vec<Row>,
    strategies: &'a [&'a str],
    lang: Lang,
}

impl Table<'_> {
    /// Adds a row. `entry` gives its entry for each strategy that ran under the condition.
    fn add(
        &mut self,
        topic: &str,
        metric: &str,
        Condition { label, group }: &Condition<'_>,
        entry: impl Fn(&CellResult, Lang) -> Entry,
    ) {
        let lang = self.lang;
        let plain = |text: &str| Entry { text: text.to_owned(), ..Entry::default() };
        let entries = self.strategies.iter().map(|name| {
            let Some(cell) = group.cell_of(name) else { return plain(wording::DASH) };
            let entry = match cell.verdict {
                _ if !cell.head.applicable => Entry {
                    safety: Some(Safety::NotApplicable),
                    ..plain(lang.pick("not applicable", "不适用"))
                },
                None => plain(lang.pick("not run", "未运行")),
                Some(_) => entry(cell, lang),
            };
            Entry { cell: Some(cell.head.id.clone()), ..entry }
        });

        self.rows.push(Row {
            topic: topic.to_owned(),
            metric: metric.to_owned(),
            condition: label.clone(),
            entries: entries.collect(),
        });
    }

    /// Adds the row that says when the lock of each strategy expires. Its entry refers to the first
    /// cell of the strategy that ran, preferring one of the `healthy` conditions, which have no
    /// fault.
    fn ownership(&mut self, conditions: &[Condition<'_>], healthy: &[&Condition<'_>]) {
        let first = |name: &&str| {
            healthy
                .iter()
                .copied()
                .chain(conditions)
                .find_map(|it| it.group.cell_of(name).filter(|cell| cell.trials > 0))
        };
        let firsts = Group {
            title: String::new(),
            family: String::new(),
            cells: self.strategies.iter().filter_map(first).collect(),
        };

        self.add(
            "mechanism",
            self.lang.pick("held by", "持锁方式"),
            &Condition { label: String::new(), group: &firsts },
            |cell, lang| {
                let cells = measured(conditions, cell).into_iter();
                let mut each = cells.map(|cell| ownership(cell, lang)).unique();
                Entry { text: each.join(lang.pick(", or ", "，或")), ..Entry::default() }
            },
        );
    }

    /// Adds a row for each of `conditions` that has a setting to list.
    fn settings(&mut self, conditions: &[Condition<'_>]) {
        let lang = self.lang;
        let listed = |cell: &CellResult| differences(cell, &measured(conditions, cell), lang);
        for condition in conditions {
            if condition.group.cells.iter().any(|cell| cell.trials > 0 && !listed(cell).is_empty())
            {
                self.add("settings", lang.pick("settings", "设置"), condition, |cell, _| {
                    let text = Some(listed(cell).join("; ")).filter(|text| !text.is_empty());
                    Entry { text: text.unwrap_or_else(|| wording::DASH.into()), ..Entry::default() }
                });
            }
        }
    }

    /// Adds a row for each of `conditions` under which a strategy missed the SLO.
    fn missed_slo(&mut self, run: &RunResult, conditions: &[Condition<'_>]) {
        let entry = |cell: &CellResult, lang| {
            let attainment = SLO_ATTAINMENT.value(cell);
            let share = attainment.show(lang);
            let text = match SloResult::of(run, cell).map(|result| result.show(lang)) {
                Some(result) => tr!(lang, "{result} ({share})", "{result}（{share}）"),
                None => share,
            };
            Entry { text, value: attainment.magnitude(), ..Entry::default() }
        };

        for condition in conditions {
            if condition.group.cells.iter().any(|cell| SloResult::is_missed(run, cell)) {
                self.add("slo", SLO_ATTAINMENT.name(self.lang), condition, entry);
            }
        }
    }

    /// Adds a row for each of `columns` in which any strategy has a value.
    fn metrics(&mut self, topic: &str, columns: &[Column], condition: &Condition<'_>) {
        for column in columns.iter().filter(|column| condition.group.has(column)) {
            // Strip the `minority:` or `majority:` prefix, because the topic already names the
            // side.
            let name = column.name(self.lang).rsplit([':', '：']).next().unwrap_or_default().trim();
            self.add(topic, name, condition, |cell, lang| {
                let value = column.value(cell);
                let exact = match value {
                    Value::AtLeastMicros(_) => None,
                    _ => value.magnitude(),
                };
                Entry {
                    text: value.show(lang),
                    value: exact,
                    injections: cell.injections.map(|it| it.proved),
                    ..Entry::default()
                }
            });
        }
    }
}

/// The cells with the strategy of `cell` that ran, in the order of `conditions`.
fn measured<'a>(conditions: &[Condition<'a>], cell: &CellResult) -> Vec<&'a CellResult> {
    let cells = conditions.iter().filter_map(|it| it.group.cell_of(cell.head.strategy_label()));
    cells.filter(|cell| cell.trials > 0).collect()
}

/// All rows of the matrix, in the order in which they are shown.
pub(super) fn all(
    run: &RunResult,
    conditions: &[Condition<'_>],
    strategies: &[&str],
    lang: Lang,
) -> Vec<Row> {
    let mut table = Table { rows: Vec::new(), strategies, lang };
    let healthy = conditions.iter().filter(|it| it.fault() == NO_FAULT).collect_vec();

    table.ownership(conditions, &healthy);
    if let Some(first) = healthy.first() {
        table.metrics("mechanism", &[ROUND_TRIPS, FSYNCS], first);
    }
    table.settings(conditions);

    let speed = [ACQUISITIONS, P99, SERVED, SLO_ATTAINMENT];
    for (topic, columns) in [("throughput", &speed[..]), ("wake-up", &[HANDOFF, WAITING])] {
        for condition in &healthy {
            table.metrics(topic, columns, condition);
        }
    }

    for condition in conditions {
        table.add("consistency", lang.pick("violations", "违规"), condition, safety::consistency);
    }
    let fails_over = |condition: &&Condition<'_>| {
        condition.fault().split('+').any(|fault| Property::CausesFailover.holds_for(fault))
    };
    for condition in conditions.iter().filter(fails_over) {
        table.add(
            "failover",
            lang.pick("double grants", "重复授予"),
            condition,
            safety::double_grants,
        );
    }

    table.missed_slo(run, conditions);
    for condition in conditions {
        table.metrics("recovery", &[recovery(condition.group)], condition);
    }
    for (topic, columns) in [("minority", MINORITY), ("majority", MAJORITY)] {
        for condition in conditions {
            table.metrics(topic, columns, condition);
        }
    }
    table.rows
}

/// The column that measures recovery. For a server fault it is the longest outage; for a client
/// fault, the time until the client's keys are acquired again.
fn recovery(group: &Group<'_>) -> Column {
    if group.has(&OUTAGE) { OUTAGE } else { RECOVERY }
}

/// The longest recovery time of `strategy`, over the conditions under which all `strategies` ran.
/// `None` if there is no such time, or if a key never recovered.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
pub(super) fn worst_recovery(
    conditions: &[Condition<'_>],
    strategies: &[&str],
    strategy: &str,
) -> Option<Span> {
    let shared = conditions.iter().filter(|it| {
        strategies.iter().all(|name| it.group.cell_of(name).is_some_and(|cell| cell.trials > 0))
    });
    let values = shared
        .filter_map(|Condition { group, .. }| Some(recovery(group).value(group.cell_of(strategy)?)))
        .filter(|value| *value != Value::NoData)
        .collect_vec();
    if values.iter().any(|value| matches!(value, Value::Never | Value::Incomplete { .. })) {
        return None;
    }

    let spans = values.into_iter().map(|value| Span {
        us: value.magnitude().unwrap_or_default() as u64,
        at_least: !matches!(value, Value::Micros(_)),
    });
    spans.reduce(Span::worst).filter(|span| span.us > 0)
}
