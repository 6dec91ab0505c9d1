//! What differs between two cells: parts of their time, and commands of an acquisition.

use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::lang::{Lang, tr};

use crate::run::wording::duration;

/// The most commands that a clause names.
const COMMANDS_MAX: usize = 4;

/// What explains the change of a metric from a base to a candidate.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Difference {
    /// The parts of the time that account for most of the change, the largest first.
    pub parts: Vec<PartChange>,
    /// The commands whose number changed by more than noise and in the direction of the metric, the largest
    /// change first.
    pub(crate) commands: Vec<CommandChange>,
    /// The commands that are round trips of their own, if only the base runs scripts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) unscripted: Vec<String>,
    /// Whether the commands are counted per request to an application, and not per acquisition.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) per_request: bool,
}

/// The span of time that is divided into parts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "TimeScope")]
pub enum Scope {
    /// One acquisition of the busiest key, without the time in which no client wanted it.
    Turn,
    /// The mean request.
    Request,
    /// The mean of the slowest requests.
    Slowest,
}

/// One part of the time on both sides.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PartChange {
    /// What it is a part of.
    pub scope: Scope,
    /// Its name, as text.
    pub part: String,
    /// Its length in the base.
    pub base_us: f64,
    /// Its length in the candidate.
    pub candidate_us: f64,
}

/// How often the lock's servers executed one command for each acquisition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct CommandChange {
    /// The name of the command.
    pub(crate) name: String,
    /// Its number in the base.
    pub(crate) base: f64,
    /// Its number in the candidate.
    pub(crate) candidate: f64,
}

impl Scope {
    /// The words that begin a clause about its parts.
    pub const fn phrase(self, lang: Lang) -> &'static str {
        match self {
            Self::Turn => lang.pick("in each turn of the busiest key", "最忙的键每易手一次"),
            Self::Request => lang.pick("in the mean request", "平均每个请求中"),
            Self::Slowest => lang.pick("in the slowest requests", "最慢的请求中"),
        }
    }
}

impl Difference {
    /// `None` if it names nothing.
    pub(crate) fn non_empty(self) -> Option<Self> {
        let is_empty =
            self.parts.is_empty() && self.commands.is_empty() && self.unscripted.is_empty();
        (!is_empty).then_some(self)
    }

    /// A clause about the parts and one about the commands, without a full stop.
    pub fn show(&self, lang: Lang) -> String {
        let clauses = [self.show_parts(lang), self.show_commands(lang)];
        clauses.into_iter().flatten().join(lang.pick("; ", "；"))
    }

    fn show_parts(&self, lang: Lang) -> Option<String> {
        let scope = self.parts.first()?.scope.phrase(lang);
        let mut parts = self.parts.iter().map(|change| {
            let part = lang.show(&change.part);
            let base = duration(change.base_us);
            let candidate = duration(change.candidate_us);
            tr!(
                lang,
                "\"{part}\" takes {candidate} instead of {base}",
                "“{part}”耗时从 {base} 变为 {candidate}"
            )
        });
        let parts = parts.join(lang.pick(", and ", "，"));
        Some(tr!(lang, "{scope}, {parts}", "{scope}，{parts}"))
    }

    /// A clause such as `an acquisition runs 2 more INFO`.
    pub fn show_commands(&self, lang: Lang) -> Option<String> {
        if !self.unscripted.is_empty() {
            let names = lang.list(&self.unscripted.iter().map(String::as_str).collect_vec());
            return Some(tr!(
                lang,
                "{names} are now requests of their own, in place of scripts",
                "{names} 现在各是一次单独的请求，不再使用脚本"
            ));
        }
        if self.commands.is_empty() {
            return None;
        }

        let each = self.commands.iter().take(COMMANDS_MAX).map(|change| {
            let name = &change.name;
            let count = ((change.candidate - change.base).abs() * 10.0).round() / 10.0;
            if change.candidate > change.base {
                tr!(lang, "{count} more {name}", "多 {count} 次 {name}")
            } else {
                tr!(lang, "{count} fewer {name}", "少 {count} 次 {name}")
            }
        });
        let more = self.commands.len().saturating_sub(COMMANDS_MAX);
        let rest = (more > 0)
            .then(|| tr!(lang, "and {more} more with a change", "另有 {more} 种命令有变化"));

        let commands = each.chain(rest).join(lang.pick(", ", "，"));
        Some(if self.per_request {
            tr!(lang, "a request runs {commands}", "每个请求{commands}")
        } else {
            tr!(lang, "an acquisition runs {commands}", "每次加锁{commands}")
        })
    }
}
