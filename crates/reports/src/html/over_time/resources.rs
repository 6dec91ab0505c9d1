//! The panels of what clients and servers used.

use history::instruments::samples::{Owner, Quantity};
use results::metrics::over_time::OverTime;
use results::metrics::over_time::chart::ResourceLine;
use results::metrics::over_time::growth::{Growth, Seen};
use text::lang::{Lang, tr};

use crate::growth::noun;
use crate::html::over_time::panels::{Line, Panel, Role, Unit};

/// A panel for each resource that was sampled, in the order of `over_time`.
pub(super) fn panels(over_time: &OverTime, lang: Lang) -> Vec<Panel> {
    let chart = &over_time.chart;
    let panel = |resource: &ResourceLine| {
        let values = resource.values.iter().map(|value| Some((*value)? as f64));
        let lines = vec![Line::new("level", "", chart, values)];
        let unit = if resource.quantity == Quantity::Memory { Unit::Bytes } else { Unit::Count };

        let note = growth_of(resource, &over_time.growth, lang).map(str::to_owned);
        let role = if note.is_some() { Role::Growing } else { Role::Folded };
        Panel { note, ..Panel::new(&title(resource, lang), role, unit, lines) }
    };

    let sampled = chart.resources.iter().filter(|it| it.values.iter().any(Option::is_some));
    sampled.map(panel).collect()
}

/// How `resource` grew; `None` unless the conclusion reports that.
fn growth_of(resource: &ResourceLine, growth: &Growth, lang: Lang) -> Option<&'static str> {
    let found = growth.resources.iter().filter(|grown| {
        grown.is_notable()
            && grown.owner == resource.owner
            && grown.name == resource.name
            && grown.quantity == resource.quantity
    });
    Some(match found.map(|grown| grown.seen).min()? {
        Seen::During => lang.pick("grew", "持续增长"),
        Seen::InHeap => lang.pick("the surviving heap grew", "存活堆内存持续增长"),
        Seen::Afterwards => {
            lang.pick("some remained after the clients had closed", "客户端关闭后仍有残留")
        }
    })
}

fn title(resource: &ResourceLine, lang: Lang) -> String {
    let what = noun(resource.quantity, lang);
    match resource.owner {
        Owner::Driver => tr!(lang, "Driver {what}", "驱动的{what}"),
        Owner::Application => tr!(lang, "Application {what}", "应用的{what}"),
        Owner::Server | Owner::Host => format!("{} {what}", resource.name),
    }
}
