//! Lays out a timeline as one lane for each client. Steps are evenly spaced, because a race has
//! both microseconds and seconds between them.

use history::timeline::changes::{changes, reply_to};
use history::timeline::meaning::SCRIPTS;
use history::timeline::{Kind, Step, essentials};
use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::escape::{clipped, plain};
use text::lang::Lang;
use text::order::Ordered;

use crate::audit::layout::{Row, rows};

/// The number of steps that have room for a label.
const STEPS: usize = 24;

/// The most labels on the time axis.
const TIME_LABELS_MAX: usize = 8;

/// One hold, in the times of its timeline.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditHold")]
#[serde(default)]
pub struct HoldSpan {
    /// The client, as the steps name it.
    pub client: String,
    /// The end of the key's name; empty for the key of the case.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub key: String,
    /// Whether it is a reader.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub shared: bool,
    /// When the acquire returned.
    pub from_us: u64,
    /// When the release was called, if it was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until_us: Option<u64>,
    /// The earliest end of a fixed lease.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease_end_us: Option<u64>,
}

/// The diagram of a timeline.
pub struct Picture {
    pub lanes: Vec<Lane>,
    /// The span in which two clients conflict.
    pub overlap: Option<Mark>,
    /// The labels of the time axis.
    pub times: Vec<Mark>,
}

pub struct Lane {
    pub client: String,
    pub marks: Vec<Mark>,
}

/// A bar or a point. Positions are percentages of the width.
#[derive(Default)]
pub struct Mark {
    pub left: f64,
    pub width: f64,
    pub class: &'static str,
    pub label: String,
    pub title: String,
}

/// The times of the steps that are drawn.
struct Scale(Vec<u64>);

impl Scale {
    /// The position of a time. Any time between two steps is drawn half-way between them.
    fn position(&self, at_us: u64) -> f64 {
        let before = self.0.partition_point(|time| *time < at_us);
        let offset = if self.0.get(before) == Some(&at_us) { 0.5 } else { 0.0 };
        self.of_index(before as f64 + offset)
    }

    /// The position of a fractional step `index`, as a percentage with two decimals.
    fn of_index(&self, index: f64) -> f64 {
        (1e4 * index / (self.0.len() as f64 + 1.0)).round() / 100.0
    }

    fn bar(&self, class: &'static str, label: &str, from_us: u64, until_us: Option<u64>) -> Mark {
        let left = self.position(from_us);
        let width = (until_us.map_or(100.0, |until| self.position(until)) - left).max(0.5);
        Mark { left, width, class, label: label.to_owned(), title: label.to_owned() }
    }
}

/// The steps of a timeline that are drawn.
struct DrawnSteps {
    steps: Vec<Step>,
    /// For each step, whether it is a request that may have changed something.
    is_change: Vec<bool>,
    /// The text of each step.
    rows: Vec<Row>,
    scale: Scale,
}

impl DrawnSteps {
    fn of(timeline: &[Step], lang: Lang) -> Self {
        let (steps, is_change): (Vec<Step>, Vec<bool>) =
            essentials(timeline, STEPS).into_iter().unzip();
        let scale = Scale(steps.iter().map(|step| step.at_us).collect());
        let rows = rows(&steps, lang);
        Self { steps, is_change, rows, scale }
    }

    fn position(&self, index: usize) -> f64 {
        self.scale.of_index(index as f64 + 0.5)
    }

    /// A point for each request and each fault of `client`.
    fn points(&self, client: &str) -> impl Iterator<Item = Mark> {
        let indices = self.steps.iter().positions(move |step| step.client == client);
        indices.filter_map(|index| self.point(index))
    }

    fn point(&self, index: usize) -> Option<Mark> {
        let step = &self.steps[index];
        let (class, label) = match step.kind {
            Kind::Request => {
                let class = if self.is_change[index] { "change" } else { "read" };
                (class, clipped(step.command(), 8))
            }
            Kind::Event => ("fault", "!".to_owned()),
            _ => return None,
        };
        let title = self.rows[index].text.clone();
        Some(Mark { left: self.position(index), class, label, title, ..Mark::default() })
    }

    fn time_labels(&self) -> Vec<Mark> {
        let label = |index: usize| Mark {
            left: self.position(index),
            label: self.rows[index].time.clone(),
            ..Mark::default()
        };
        let count = self.steps.len();
        (0..count).step_by(count.div_ceil(TIME_LABELS_MAX)).map(label).collect()
    }
}

/// The picture of `timeline`, if it has several clients. With `has_overlap`, it marks the last time
/// that two clients held the lock, or else that two served a request.
pub fn picture(
    timeline: &[Step],
    holds: &[HoldSpan],
    has_overlap: bool,
    lang: Lang,
) -> Option<Picture> {
    let clients = timeline.iter().map(|step| &step.client).filter(|client| !client.is_empty());
    let clients = clients.ordered().dedup().collect_vec();
    if clients.len() < 2 {
        return None;
    }

    // The finding of an application has no saved `holds`, so they are inferred from its traffic.
    let is_lock =
        timeline.iter().any(|step| step.kind == Kind::Call && step.is_one_of(&["acquire"]));
    let inferred_holds = if is_lock { Vec::new() } else { set_nx_holds(timeline) };
    let calls = calls(timeline);

    let drawn = DrawnSteps::of(timeline, lang);
    let scale = &drawn.scale;
    let lane_of = |client: &String| {
        let is_own = |span: &&HoldSpan| span.client == *client;
        let own_calls = calls.iter().filter(is_own);
        let own_holds = holds.iter().chain(&inferred_holds).filter(is_own);

        let mut marks = Vec::new();
        marks.extend(own_calls.map(|call| scale.bar("call", "", call.from_us, call.until_us)));
        marks.extend(own_holds.flat_map(|hold| bars(hold, scale, lang)));
        marks.extend(drawn.points(client));
        Lane { client: plain(client), marks }
    };

    let overlap = if !has_overlap {
        None
    } else if is_lock {
        overlap(holds)
    } else {
        overlap(&inferred_holds).or_else(|| overlap(&calls))
    };
    let label = lang.pick("overlap", "重叠");
    Some(Picture {
        lanes: clients.into_iter().map(lane_of).collect(),
        overlap: overlap.map(|span| scale.bar("", label, span.from_us, span.until_us)),
        times: drawn.time_labels(),
    })
}

/// The bar of `hold`, and a second one for the time after its lease.
fn bars(hold: &HoldSpan, scale: &Scale, lang: Lang) -> impl Iterator<Item = Mark> + use<> {
    // The end of the lease matters only if it comes before the release, or before the last step if
    // there is no release.
    let last = hold.until_us.or_else(|| scale.0.last().copied());
    let lease_end =
        hold.lease_end_us.filter(|end| Some(*end) < last).map(|end| end.max(hold.from_us));

    let mode =
        if hold.shared { lang.pick("reads", "持有读锁") } else { lang.pick("holds", "持有") };
    let (class, key) = if hold.key.is_empty() {
        ("hold", String::new())
    } else {
        ("hold other", clipped(&hold.key, 20))
    };

    let within_lease =
        scale.bar(class, &format!("{mode} {key}"), hold.from_us, lease_end.or(hold.until_us));
    let ended = lang.pick("lease ended", "租约已结束");
    [within_lease]
        .into_iter()
        .chain(lease_end.map(|end| scale.bar("hold expired", ended, end, hold.until_us)))
}

/// The time that the last pair of conflicting spans have in common.
fn overlap(spans: &[HoldSpan]) -> Option<HoldSpan> {
    let conflicts = spans.iter().cartesian_product(spans).filter(|(first, second)| {
        first.client != second.client
            && first.key == second.key
            && !(first.shared && second.shared)
            && (first.from_us..first.until_us.unwrap_or(u64::MAX)).contains(&second.from_us)
    });

    let (first, second) =
        conflicts.max_by_key(|(first, second)| (second.from_us, first.from_us))?;
    Some(HoldSpan {
        until_us: first.until_us.into_iter().chain(second.until_us).min(),
        ..second.clone()
    })
}

/// The span of each call whose start and end are both in `timeline`, or which never returned.
fn calls(timeline: &[Step]) -> Vec<HoldSpan> {
    let span = |index: usize| {
        let call = &timeline[index];
        let mut later = timeline[index + 1..].iter().filter(|step| step.client == call.client);
        let end = later.find(|step| step.kind == Kind::Return);
        HoldSpan {
            client: call.client.clone(),
            from_us: call.at_us,
            until_us: end.map(|step| step.at_us),
            ..HoldSpan::default()
        }
    };
    timeline.iter().positions(|step| step.kind == Kind::Call).map(span).collect()
}

/// The holds of an application that its traffic proves: from a `SET NX` that succeeded, until the
/// same instance deletes the key or runs a script on it for the last time in that request.
fn set_nx_holds(timeline: &[Step]) -> Vec<HoldSpan> {
    let changes = changes(timeline);
    let hold = |index: usize| {
        let request = &timeline[index];
        let granted = reply_to(timeline, index)?;
        let acquires =
            request.is_one_of(&["SETNX"]) || request.is_one_of(&["SET"]) && request.has_word("NX");
        if !acquires || !changes[index] {
            return None;
        }
        let key = request.text.split(' ').nth(1)?;

        let later_steps = timeline[granted..].iter().filter(|step| step.client == request.client);
        let releases = |step: &&Step| {
            step.has_word(key) && (step.is_one_of(SCRIPTS) || step.is_one_of(&["DEL", "UNLINK"]))
        };
        let until_us = later_steps
            .take_while(|step| step.kind != Kind::Return)
            .filter(releases)
            .last()
            .map(|step| step.at_us);

        Some(HoldSpan {
            client: request.client.clone(),
            key: key.to_owned(),
            from_us: timeline[granted].at_us,
            until_us,
            ..HoldSpan::default()
        })
    };
    (0..timeline.len()).filter_map(hold).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn classes(picture: &Picture) -> Vec<String> {
        let of = |lane: &Lane| {
            format!("{}: {}", lane.client, lane.marks.iter().map(|mark| mark.class).join(", "))
        };
        picture.lanes.iter().map(of).collect()
    }

    #[test]
    fn the_overlap_is_that_of_the_last_holder_and_not_the_overrun_before_it() {
        let hold = |client: &str, from_us, lease_end| HoldSpan {
            client: client.into(),
            from_us,
            lease_end_us: Some(lease_end),
            ..HoldSpan::default()
        };
        let holds = [hold("A", 10, 15), hold("B", 20, 99), hold("C", 30, 99)];
        let mut steps = vec![Step::new(0, Kind::Call, "A", "acquire(lease 1s)".into())];
        steps.extend(
            holds
                .iter()
                .map(|hold| Step::new(hold.from_us, Kind::Return, &hold.client, "granted".into())),
        );
        let drawn = picture(&steps, &holds, true, Lang::En).unwrap();
        assert_eq!(classes(&drawn), ["A: call, hold, hold expired", "B: hold", "C: hold"]);
        assert_eq!(drawn.overlap.map(|mark| [mark.left, mark.width]), Some([70.0, 30.0]));
        assert!(picture(&steps, &holds, false, Lang::En).unwrap().overlap.is_none());
    }

    #[test]
    fn an_application_holds_a_key_only_if_it_has_set_it() {
        let lines = [
            (Kind::Call, "1", "POST /buy"),
            (Kind::Request, "1", "SET k a NX"),
            (Kind::Reply, "1", "OK"),
            (Kind::Call, "2", "POST /buy"),
            (Kind::Request, "2", "SET k b NX"),
            (Kind::Reply, "2", "(nil)"),
            (Kind::Return, "2", "200"),
            (Kind::Request, "1", "DEL k"),
        ];
        let steps = (0..)
            .zip(lines)
            .map(|(at, (kind, client, text))| Step::new(at, kind, client, text.into()));
        let drawn = picture(&steps.collect_vec(), &[], true, Lang::En).unwrap();
        assert_eq!(classes(&drawn), ["1: call, hold other, change, change", "2: call, read"]);
        assert!(drawn.overlap.is_some());
    }
}
