//! The time accounts of a group of cells as stacked bars, which `account.html` draws.

use results::metrics::account::key::KeyPart;
use results::metrics::account::request::RequestPart;
use results::run::CellResult;
use results::run::wording::percentage;
use text::lang::Lang;

use crate::account::{Accounts, Part, Scope, Subject};
use crate::group::Group;
use crate::model::Report;

/// A segment shows its value if it has at least this share of its bar. Any has it in its tooltip.
const LABELLED: f64 = 0.1;

/// All accounts of one group.
pub(super) struct Figure<'r> {
    pub(super) legends: Vec<Legend>,
    pub(super) stacks: Vec<Stacks<'r>>,
}

/// The colours of the parts of a request, or of a key.
pub(super) struct Legend {
    pub(super) title: &'static str,
    pub(super) swatches: Vec<Swatch>,
}

pub(super) struct Swatch {
    pub(super) class: &'static str,
    pub(super) name: String,
}

/// The bars of one account.
pub(super) struct Stacks<'r> {
    pub(super) label: String,
    pub(super) cell: &'r CellResult,
    pub(super) limited_by: Option<String>,
    pub(super) bars: Vec<Bar>,
}

pub(super) struct Bar {
    pub(super) name: &'static str,
    pub(super) segments: Vec<Segment>,
    pub(super) total: String,
}

pub(super) struct Segment {
    pub(super) class: &'static str,
    pub(super) percent: f64,
    /// Its value; empty if it is too narrow for that.
    pub(super) label: String,
    pub(super) tooltip: String,
}

/// The figure of `group`; `None` if no cell has an account.
pub(super) fn of_group<'r>(report: &Report<'r>, group: &Group<'r>) -> Option<Figure<'r>> {
    let lang = report.lang;
    let accounts = Accounts::of(report.run, &group.cells, lang);
    if accounts.subjects.is_empty() {
        return None;
    }

    let legend = |title, scopes: &[Scope]| {
        let swatch = |part| Swatch { class: class(part), name: accounts.name(part) };
        Legend { title, swatches: accounts.parts(scopes).into_iter().map(swatch).collect() }
    };
    let mut legends = vec![
        legend(lang.pick("requests", "请求"), &[Scope::Requests, Scope::Slowest]),
        legend(Scope::Key.name(lang), &[Scope::Key]),
    ];
    legends.retain(|legend| !legend.swatches.is_empty());

    let stacks = accounts.subjects.iter().map(|subject| Stacks {
        label: subject.label.clone(),
        cell: subject.cell,
        limited_by: subject.limited_by.clone(),
        bars: Scope::ALL.iter().filter_map(|it| bar(&accounts, subject, *it, lang)).collect(),
    });
    Some(Figure { legends, stacks: stacks.collect() })
}

/// The bar of one `scope` of an account, whose parts fill it; `None` if that was not measured.
fn bar(accounts: &Accounts<'_>, subject: &Subject<'_>, scope: Scope, lang: Lang) -> Option<Bar> {
    let size = |part: Part| subject.amount(scope, part).magnitude().unwrap_or(0.0);
    let mut parts = scope.parts();
    parts.retain(|part| size(*part) > 0.0);
    if parts.is_empty() {
        return None;
    }

    let whole: f64 = parts.iter().map(|part| size(*part)).sum();
    let segment = |part: Part| {
        let share = size(part) / whole;
        let value = subject.amount(scope, part).show(lang);
        let named = [accounts.name(part), value.clone()].join(lang.colon());
        let is_share = scope == Scope::Key;
        Segment {
            class: class(part),
            percent: (1e4 * share).round() / 100.0,
            label: if share >= LABELLED { value } else { String::new() },
            tooltip: if is_share { named } else { format!("{named} ({})", percentage(share)) },
        }
    };

    let segments = parts.into_iter().map(segment).collect();
    Some(Bar { name: scope.name(lang), segments, total: subject.total(scope, lang) })
}

/// The class in `report.css` that colours `part`. What a request and a key share has one colour.
const fn class(part: Part) -> &'static str {
    match part {
        Part::Request(RequestPart::Worker) => "part-worker",
        Part::Request(RequestPart::KeyHeld) | Part::Key(KeyPart::Blocked) => "part-held",
        Part::Request(RequestPart::KeyFree) | Part::Key(KeyPart::FreeWanted) => "part-free",
        Part::Request(RequestPart::Work) | Part::Key(KeyPart::Work) => "part-work",
        Part::Request(RequestPart::RoundTrips) | Part::Key(KeyPart::RoundTrips) => "part-trips",
        Part::Request(RequestPart::Release) => "part-release",
        Part::Request(RequestPart::Other) => "part-other",
        Part::Key(KeyPart::Idle) => "part-idle",
    }
}
