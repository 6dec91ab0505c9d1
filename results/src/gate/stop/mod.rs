//! The rules of `stop-on`, which end a load while it runs.
//!
//! Agents report their `Responses` as totals. `Recent` turns those into the last second, which the
//! terminal shows. A `Streak` follows one `StopRule` from second to second, and says when it has
//! held for long enough. Nothing here reads a clock.
//!
//! The runner saves a `LoadStop` with the trial that a rule ended. This file turns it into a failed
//! gate, so that the exit code and every format agree, and into the alert at the top of a report.

pub mod responses;
pub mod rule;
pub mod streak;

use text::lang::{Lang, tr};

use crate::gate::stop::rule::StopRule;
use crate::run::stops::LoadStop;
use crate::run::{GateDetail, GateOutcome, GateResult, RunResult, wording};

impl LoadStop {
    /// Its value, in the unit of its rule.
    fn shown_value(&self) -> String {
        match StopRule::parse(&self.rule) {
            Ok(rule) => rule.show(self.value),
            Err(_) => wording::number(self.value),
        }
    }

    /// The failed gate that stands for it in `run`.
    pub(crate) fn as_gate(&self, run: &RunResult) -> GateResult {
        let detail = GateDetail {
            cell: self.cell.clone(),
            outcome: GateOutcome::Fail,
            measured: self.shown_value().into(),
            allowed: StopRule::parse(&self.rule).map_or_default(|rule| rule.allowed().into()),
            command: format!("lockbench report {}", run.run),
        };
        GateResult {
            added: false,
            rule: format!("stop-on: {}", self.rule),
            outcome: GateOutcome::Fail,
            cells: vec![self.cell.clone()],
            details: vec![detail],
        }
    }

    /// Says which rule ended which load, when, and at what value.
    pub fn alert(&self, lang: Lang) -> String {
        let Self { rule, cell, trial, .. } = self;
        let value = self.shown_value();
        let time = wording::duration(self.after_us);
        let phase = if self.in_warmup {
            lang.pick("warm-up", "预热")
        } else {
            lang.pick("measured window", "测量窗口")
        };
        tr!(
            lang,
            "STOPPED: the rule `{rule}` ended the load of {cell}, trial {trial}, {time} into its \
             {phase}. The value was {value} in the last second.",
            "已停止：规则 `{rule}` 在{phase}开始 {time} 后终止了 {cell} 第 {trial} 轮的负载。\
             最后一秒的值为 {value}。"
        )
    }
}

#[cfg(test)]
mod tests;
