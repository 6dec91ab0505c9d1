//! The timeline of a check: the calls of its clients, their traffic, the faults and the key's state.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::audit::message::{Code, Message};
use crate::text::lang::Lang;

/// The most steps that a timeline keeps. The last ones show the result.
const STEPS_MAX: usize = 70;

/// How many steps are kept at the start, and around the first fault.
const SET_UP: usize = 6;
const BEFORE_FAULT: usize = 10;
const AFTER_FAULT: usize = 22;

/// The longest sequence of steps that is recognised as one attempt of a polling client.
const PERIOD_MAX: usize = 24;

/// What a step of a timeline records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditStepKind")]
#[non_exhaustive]
pub enum Kind {
    /// A client calls its lock.
    Call,
    /// The call returns.
    Return,
    /// A client sends a command.
    Request,
    /// A server replies.
    Reply,
    /// A fault, or a remark.
    Event,
    /// The lock's objects on a server.
    State,
}

/// One line of a timeline.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditStep")]
#[non_exhaustive]
pub struct Step {
    /// Microseconds since the first step.
    pub at_us: u64,
    /// What it records.
    pub kind: Kind,
    /// The client, such as `A`, or `A.2` for its second thread; empty if no client is involved.
    pub client: String,
    /// The server; empty for a call, or if the lock has only one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub server: String,
    /// The call, command, reply or state, without credentials. For an event, `message` in English.
    pub text: String,
    /// The message of an event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<Message>,
}

impl Step {
    /// A step without a server.
    pub fn new(at_us: u64, kind: Kind, client: &str, text: String) -> Self {
        Self { at_us, kind, client: client.to_owned(), server: String::new(), text, message: None }
    }

    /// A fault or a remark.
    pub fn event(at_us: u64, client: &str, message: Message) -> Self {
        let step = Self::new(at_us, Kind::Event, client, message.text(Lang::En));
        Self { message: Some(message), ..step }
    }

    /// Remarks that are not faults name no client.
    fn is_fault(&self) -> bool {
        self.kind == Kind::Event && !self.client.is_empty()
    }

    /// What the attempts of a polling client have in common. Their arguments and numbers differ, but not the
    /// status of a reply.
    fn shape(&self) -> (Kind, &str, Option<&str>) {
        let ends_word = |sign: char| sign == ' ' || sign.is_numeric() && self.kind != Kind::Return;
        (self.kind, &self.client, self.text.split(ends_word).next())
    }
}

/// Orders `steps`, shortens repetitions to their first and last round, omits steps if there
/// are too many, and counts the time from the first.
pub fn condensed(mut steps: Vec<Step>) -> Vec<Step> {
    steps.sort_by_key(|it| it.at_us);
    let start = steps.first().map_or(0, |it| it.at_us);
    let (mut kept, mut rest) = (Vec::new(), &steps[..]);
    while let Some(first) = rest.first() {
        let repeated = (1..=PERIOD_MAX).map(|it| (it, rounds(rest, it))).find(|(_, n)| *n > 3);
        let Some((period, rounds)) = repeated else {
            kept.push(first.clone());
            rest = &rest[1..];
            continue;
        };
        let (skipped, last) = rest.split_at(period * (rounds - 1));
        kept.extend_from_slice(&skipped[..period]);
        kept.push(Step::event(skipped[period].at_us, "", Code::Repeated.with([rounds - 2])));
        rest = last;
    }
    // The start, the surroundings of the first fault and the end matter most.
    let fault = kept.iter().position(Step::is_fault).unwrap_or_default();
    let before = (SET_UP + 1..fault.saturating_sub(BEFORE_FAULT)).len();
    let dropped = omit(&mut kept, SET_UP, before);
    omit(&mut kept, (fault - dropped + AFTER_FAULT).max(STEPS_MAX / 3), usize::MAX);
    for step in &mut kept {
        step.at_us -= start;
    }
    kept
}

/// Replaces steps after the first `head` with a remark, so that `steps` get shorter by at most `most`
/// and no shorter than [`STEPS_MAX`]. Returns by how many.
fn omit(steps: &mut Vec<Step>, head: usize, most: usize) -> usize {
    let excess = steps.len().saturating_sub(STEPS_MAX).min(most);
    if excess > 0 {
        let remark = Step::event(steps[head].at_us, "", Code::Omitted.with([excess + 1]));
        steps.splice(head..=head + excess, [remark]);
    }
    excess
}

/// How many times in a row `steps` starts with the same `period` steps.
fn rounds(steps: &[Step], period: usize) -> usize {
    let same = |round: &&[Step]| round.iter().zip(steps).all(|(a, b)| a.shape() == b.shape());
    steps.chunks_exact(period).take_while(same).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(steps: impl Iterator<Item = (Kind, String)>) -> Vec<String> {
        let steps = (100..).zip(steps).map(|(at, (kind, text))| Step::new(at, kind, "B", text));
        let steps = condensed(steps.collect());
        assert_eq!(steps[0].at_us, 0);
        steps.into_iter().map(|it| it.text).collect()
    }

    #[test]
    fn polling_keeps_its_first_and_last_attempt_and_the_one_that_succeeds() {
        let reply = |n| if n < 10 { "(nil)" } else { "OK" }.to_owned();
        let polls =
            (0..=10).flat_map(|n| [(Kind::Request, format!("SET {n}")), (Kind::Reply, reply(n))]);
        let expected = ["SET 0", "(nil)", "8 more times", "SET 9", "(nil)", "SET 10", "OK"];
        assert_eq!(texts(polls), expected);
    }

    #[test]
    fn the_steps_around_a_fault_are_kept_wherever_it_is() {
        for fault in [1, 12, 18, 19, 50, 90, 100] {
            let kind = |n| if n == fault { Kind::Event } else { Kind::Request };
            let texts = texts((1..=100).map(|n| (kind(n), "x".repeat(n))));
            let mut around = (fault.max(10) - 9..=100.min(fault + 20)).chain([1, 100]);
            assert!(around.all(|n| texts.contains(&"x".repeat(n))), "{fault}");
            assert_eq!(texts.len(), 70, "{fault}");
        }
    }

    #[test]
    fn long_timeline_keeps_its_start_and_end_and_counts_the_rest() {
        let texts = texts((1..=100).map(|n| (Kind::Request, "x".repeat(n))));
        assert_eq!((texts.len(), texts[0].len(), texts[69].len()), (70, 1, 100));
        assert_eq!(texts[23], "31 steps are not shown");
    }
}
