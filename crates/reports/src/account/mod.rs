//! The time accounts of a group of cells, as the formats show them: HTML as stacked bars, and the
//! others as a table.

#[cfg(test)]
mod tests;

use results::metrics::account::Account;
use results::metrics::account::key::KeyPart;
use results::metrics::account::request::{RequestPart, RequestTime};
use results::metrics::bottleneck::Bottleneck;
use results::run::wording::{DASH, number};
use results::run::{CellResult, RunResult};
use text::lang::{Lang, tr};

use crate::value::Value;

/// The accounts of some cells.
pub(crate) struct Accounts<'r> {
    pub(crate) subjects: Vec<Subject<'r>>,
    lang: Lang,
}

/// What has an account: a cell, or the probes at which its capacity search failed.
pub(crate) struct Subject<'r> {
    pub(crate) label: String,
    pub(crate) cell: &'r CellResult,
    pub(crate) limited_by: Option<String>,
    account: &'r Account,
}

/// Whose time is divided.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    Requests,
    Slowest,
    Key,
}

/// One part of the time of a request or a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Request(RequestPart),
    Key(KeyPart),
}

impl Scope {
    pub(crate) const ALL: [Self; 3] = [Self::Requests, Self::Slowest, Self::Key];

    pub(crate) const fn name(self, lang: Lang) -> &'static str {
        match self {
            Self::Requests => lang.pick("all requests", "全部请求"),
            Self::Slowest => lang.pick("the slowest", "最慢的请求"),
            Self::Key => lang.pick("busiest key", "最忙的键"),
        }
    }

    /// Its parts, in order.
    pub(crate) fn parts(self) -> Vec<Part> {
        match self {
            Self::Requests | Self::Slowest => RequestPart::ALL.map(Part::Request).into(),
            Self::Key => KeyPart::ALL.map(Part::Key).into(),
        }
    }
}

impl Subject<'_> {
    /// The mean time that `part` took, or for a key its share of the window.
    pub(crate) fn amount(&self, scope: Scope, part: Part) -> Value {
        match part {
            Part::Request(RequestPart::RoundTrips) => {
                Value::micros(self.requests(scope).and_then(|time| time.round_trips_us))
            }
            Part::Request(part) => Value::micros(self.requests(scope).map(|it| it.part_us(part))),
            Part::Key(KeyPart::RoundTrips) => {
                Value::share(self.account.busiest_key.and_then(|key| key.round_trips))
            }
            Part::Key(part) => Value::share(self.account.busiest_key.map(|key| key.share(part))),
        }
    }

    /// The mean time of a request, or how much of the time the key was held or wanted.
    pub(crate) fn total(&self, scope: Scope, lang: Lang) -> String {
        match self.account.busiest_key {
            Some(key) if scope == Scope::Key => {
                let busy = Value::Share(key.busy()).show(lang);
                tr!(lang, "{busy} busy", "利用率 {busy}")
            }
            _ => Value::micros(self.requests(scope).map(RequestTime::total_us)).show(lang),
        }
    }

    /// The requests of `scope`; `None` if it has none.
    fn requests(&self, scope: Scope) -> Option<&RequestTime> {
        let time = match scope {
            Scope::Requests => &self.account.requests,
            Scope::Slowest => &self.account.slowest,
            Scope::Key => return None,
        };
        (time.count > 0.0).then_some(time)
    }
}

impl<'r> Accounts<'r> {
    pub(crate) fn of(run: &'r RunResult, cells: &[&'r CellResult], lang: Lang) -> Self {
        let subjects = cells.iter().flat_map(|cell| subjects(run, cell, lang));
        Self { subjects: subjects.collect(), lang }
    }

    /// The parts that took any time in one of the `scopes`, which must have the same parts.
    pub(crate) fn parts(&self, scopes: &[Scope]) -> Vec<Part> {
        let took_time = |scope: Scope, part: Part| {
            self.subjects.iter().any(|it| it.amount(scope, part).magnitude() > Some(0.0))
        };
        let mut parts = scopes.first().map_or_default(|scope| scope.parts());
        parts.retain(|part| scopes.iter().any(|scope| took_time(*scope, *part)));
        parts
    }

    pub(crate) fn name(&self, part: Part) -> String {
        let is_application = self.subjects.iter().all(|it| it.cell.head.is_application());
        self.lang.show(&match part {
            Part::Request(part) => part.name(is_application),
            Part::Key(part) => part.name(),
        })
    }

    /// A heading row and a row for each part, with a column for each subject; empty without any.
    pub(crate) fn rows(&self) -> Vec<Vec<String>> {
        const REQUESTS: [Scope; 2] = [Scope::Requests, Scope::Slowest];
        if self.subjects.is_empty() {
            return Vec::new();
        }

        let lang = self.lang;
        let row = |name: &str, value: &dyn Fn(&Subject<'_>) -> String| -> Vec<String> {
            [name.to_owned()].into_iter().chain(self.subjects.iter().map(value)).collect()
        };
        let total = lang.pick("mean request: all / slowest", "请求平均耗时：全部 / 最慢");
        let mut rows = vec![
            row(lang.pick("time account", "耗时分解"), &|it| it.label.clone()),
            row("limited_by", &|it| it.limited_by.as_deref().unwrap_or(DASH).to_owned()),
            row(total, &|it| REQUESTS.map(|scope| it.total(scope, lang)).join(" / ")),
        ];

        for part in self.parts(&REQUESTS) {
            rows.push(row(&format!("· {}", self.name(part)), &|it| {
                REQUESTS.map(|scope| it.amount(scope, part).show(lang)).join(" / ")
            }));
        }

        let of_key = self.parts(&[Scope::Key]);
        if !of_key.is_empty() {
            rows.push(row(Scope::Key.name(lang), &|it| it.total(Scope::Key, lang)));
        }
        for part in of_key {
            let name = format!("· {}", self.name(part));
            rows.push(row(&name, &|it| it.amount(Scope::Key, part).show(lang)));
        }
        rows
    }
}

/// The account of `cell`, and that of the failed probes of its search.
fn subjects<'r>(run: &'r RunResult, cell: &'r CellResult, lang: Lang) -> Vec<Subject<'r>> {
    let strategy = cell.head.strategy_label();
    let search = run.capacity.iter().find(|it| it.cell == cell.head.id);
    let mut subjects = Vec::new();

    if let Some(account) = cell.time_account.as_deref() {
        let label = match search {
            Some(found) if found.rate > 0.0 => {
                let rate = number(found.rate);
                tr!(lang, "{strategy} at {rate}/s", "{strategy}（{rate}/s）")
            }
            _ => strategy.to_owned(),
        };
        subjects.push(Subject { label, cell, limited_by: cell.limited_by.map(value_of), account });
    }

    if let Some(found) = search
        && let Some(account) = &found.time_account
        && let Some(rate) = found.high.map(number)
    {
        // Without a rate that passed, the account of the cell is that of the same probes.
        if found.rate <= 0.0 {
            subjects.clear();
        }
        let label = tr!(lang, "{strategy} failing at {rate}/s", "{strategy}（{rate}/s，未通过）");
        let limited_by = Some(value_of(found.limited_by));
        subjects.push(Subject { label, cell, limited_by, account });
    }
    subjects
}

/// `bottleneck` as `limited_by` in `run.json` spells it.
pub(crate) fn value_of(bottleneck: Bottleneck) -> String {
    serde_json::json!(bottleneck).as_str().unwrap_or_default().to_owned()
}
