//! The settings in which the cells of one strategy differ between the rows of the decision matrix.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use results::run::cell::options::CellOptions;
use results::run::{CellResult, wording};
use serde_json::Value;
use text::lang::{Lang, tr};

/// When an unreleased lock expires: the session timeout that the servers granted, or else the lease
/// that the client requested.
pub(crate) fn ownership(cell: &CellResult, lang: Lang) -> String {
    let lease = &cell.head.options.lock["lease"];
    let session = cell.session_timeout.map(|timeout| wording::duration(timeout.granted_us as f64));
    match (session, lease["renewed"].as_str(), lease.as_str()) {
        (Some(time), ..) => tr!(lang, "session {time}", "会话 {time}"),
        _ if cell.leased == Some(false) => lang.pick("no lease", "无租约").to_owned(),
        (_, Some(time), _) => tr!(lang, "renewed lease {time}", "续期租约 {time}"),
        (.., Some(time)) => tr!(lang, "fixed lease {time}", "固定租约 {time}"),
        _ => wording::DASH.to_owned(),
    }
}

/// The settings of `cell` that differ among `cells`, which are those of its strategy. The first
/// cell that has such a setting lists it, and the later ones only if they have another value.
pub(super) fn differences(cell: &CellResult, cells: &[&CellResult], lang: Lang) -> Vec<String> {
    let listed = |peers: &[&CellResult], value: &dyn Fn(&CellResult) -> String| {
        let first = peers.first()?;
        let varies = !peers.iter().map(|peer| value(peer)).all_equal();
        let is_news = first.head.id == cell.head.id || value(first) != value(cell);
        (varies && is_news).then(|| value(cell))
    };

    let mut differing = listed(cells, &|cell| ownership(cell, lang)).into_iter().collect_vec();
    for section in Section::ALL {
        let peers = cells.iter().copied();
        let peers = peers.filter(|peer| owner(peer, section) == owner(cell, section)).collect_vec();
        let keys = peers.iter().flat_map(|peer| settings(peer, section).into_keys()).unique();
        differing.extend(keys.filter_map(|key| {
            listed(&peers, &|cell| match settings(cell, section).get(&key) {
                Some(value) => format!("{key} {value}"),
                None => tr!(lang, "{key} not set", "{key} 未设置"),
            })
        }));
    }
    differing
}

/// A block of the options of a cell.
#[derive(Clone, Copy)]
enum Section {
    Lock,
    Clients,
    Network,
    Strategy,
    Workload,
    Load,
    Fault,
}

impl Section {
    const ALL: [Self; 7] = [
        Self::Lock,
        Self::Clients,
        Self::Network,
        Self::Strategy,
        Self::Workload,
        Self::Load,
        Self::Fault,
    ];

    const fn of(self, options: &CellOptions) -> &Value {
        match self {
            Self::Lock => &options.lock,
            Self::Clients => &options.clients,
            Self::Network => &options.network,
            Self::Strategy => &options.strategy,
            Self::Workload => &options.workload,
            Self::Load => &options.load,
            Self::Fault => &options.fault,
        }
    }
}

/// The workload, load or fault that the options in `section` belong to. Options can be compared
/// only between cells with the same owner.
fn owner(cell: &CellResult, section: Section) -> Option<&str> {
    match section {
        Section::Workload => Some(cell.head.workload_label()),
        Section::Load => Some(cell.head.load_label()),
        Section::Fault => Some(cell.head.fault_label()),
        _ => None,
    }
}

/// The settings in one `section` of the options of `cell`, by their path in it.
fn settings(cell: &CellResult, section: Section) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    flatten("", section.of(&cell.head.options), &mut found);

    found.retain(|key, value| match section {
        // `ownership` shows leases and sessions, and the planner derives agents and links from the
        // faults.
        Section::Lock => !key.starts_with("lease"),
        Section::Strategy => key != "session-timeout",
        Section::Clients => key != "agents",
        Section::Network => key != "links" && value != "0s",
        _ => true,
    });

    if let Some(timeout) = found.remove("patience") {
        found.insert("acquire-timeout".to_owned(), timeout);
    }
    found
}

/// Adds each leaf of `value` to `found`, under its dotted path. A list without objects is one leaf.
fn flatten(path: &str, value: &Value, found: &mut BTreeMap<String, String>) {
    let mut below = |key: &str, value: &Value| {
        flatten(format!("{path}.{key}").trim_start_matches('.'), value, found);
    };
    match value {
        Value::Null => {}
        Value::Object(fields) => fields.iter().for_each(|(key, value)| below(key, value)),
        Value::Array(items) if items.iter().any(Value::is_object) => {
            items.iter().enumerate().for_each(|(index, item)| below(&index.to_string(), item));
        }
        other => {
            let text = other.as_str().map_or_else(|| other.to_string(), str::to_owned);
            found.insert(path.to_owned(), text);
        }
    }
}
