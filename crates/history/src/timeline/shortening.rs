//! Shortens a timeline. Every request that may have changed something stays, and so does every
//! fault.

use std::collections::HashSet;

use itertools::Itertools as _;
use text::audit::Code;
use text::order::{Order, Ordered};

use crate::timeline::changes::{changes, reply_to};
use crate::timeline::step::{Kind, Step, disturbed_position};

/// The number of steps that a saved timeline is shortened to.
const STEPS: usize = 70;

/// The most steps that are kept if more than the requested number are essential.
const STEPS_MAX: usize = 400;

/// A sequence of steps is shortened if it occurs at least this many times in a row.
const ROUNDS_MIN: usize = 4;

/// The longest sequence of steps that is recognised as one attempt of a polling client.
const PERIOD_MAX: usize = 24;

/// How much a step explains, from the most to the least. The later variants are omitted first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    /// A change, a fault, an acquisition, or the last return.
    Essential,
    /// The calls around changes, the step that a fault affected, and the final state.
    Frame,
    /// The first step of its kind.
    First,
    /// The reply to a change, the first call of its kind, or a remark on repeated reads.
    Reply,
    /// Any other step.
    Repetition,
}

/// The SQL statements that name a table.
const STATEMENTS: &[&str] = &["SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "MERGE", "WITH"];

/// What the attempts of a polling client have in common. Their values differ, but not the table or
/// the kind of key in a request, nor the status of a reply.
fn shape(step: &Step) -> (Kind, &str, &str) {
    let text = &*step.text;
    let start = match step.kind {
        Kind::Request if step.is_one_of(STATEMENTS) => before_first_value(text),
        Kind::Request => before_first_digit(first_words(text, 2)),
        Kind::Return => first_words(text, 1),
        _ => before_first_digit(first_words(text, 1)),
    };
    (step.kind, &step.client, start)
}

fn first_words(text: &str, count: usize) -> &str {
    text.match_indices(' ').nth(count - 1).map_or(text, |(at, _)| &text[..at])
}

fn before_first_digit(text: &str) -> &str {
    text.split(char::is_numeric).next().unwrap_or_default()
}

/// The SQL `statement` up to its first string or number. Digits within a name are no number.
fn before_first_value(statement: &str) -> &str {
    let mut signs = statement.char_indices().tuple_windows();
    let value = signs.find(|((_, before), (_, sign))| {
        let is_in_name = before.is_alphanumeric() || *before == '_';
        *sign == '\'' || sign.is_numeric() && !is_in_name
    });
    value.map_or(statement, |(_, (at, _))| &statement[..at])
}

/// Orders `steps`, shortens repetitions to their first and last round, omits steps if there
/// are too many, and counts the time from the first.
pub fn condensed(mut steps: Vec<Step>) -> Vec<Step> {
    steps.order_by_key(|step| step.at_us);
    let start = steps.first().map_or(0, |step| step.at_us);

    let steps = without_repetitions(&steps);
    let mut is_kept = choose(&steps, &weights(&steps), STEPS);
    // The cause of a defect is read from these, however many other requests surround them.
    for request in resent_after_fault(&steps).into_iter().flatten() {
        is_kept[request] = true;
    }

    // A remark replaces each run of omitted steps, unless the run is a single step.
    let mut kept = Vec::new();
    for (is_kept, run) in &steps.into_iter().zip(is_kept).chunk_by(|(_, is_kept)| *is_kept) {
        let run = run.map(|(step, _)| Step { at_us: step.at_us - start, ..step }).collect_vec();
        if is_kept || run.len() == 1 {
            kept.extend(run);
        } else {
            kept.push(Step::event(run[0].at_us, "", Code::Omitted.with([run.len()])));
        }
    }
    kept
}

/// The positions of the request that the first fault has hit, and of its client's next one with the
/// same command and first argument.
fn resent_after_fault(steps: &[Step]) -> Option<[usize; 2]> {
    let identity = |index: usize| {
        let step = &steps[index];
        (step.kind, &step.client, &step.server, first_words(&step.text, 2))
    };
    let first = disturbed_position(steps)?;
    let second = (first + 1..steps.len()).find(|index| identity(*index) == identity(first))?;
    Some([first, second])
}

/// The `count` steps that explain the most, or more if more are essential, each with whether it is
/// a change. A request to several servers is shown once.
pub fn essentials(steps: &[Step], count: usize) -> Vec<(Step, bool)> {
    let changes = changes(steps);
    let weights = weights(steps);
    let with_room = |room| {
        let is_kept = choose(steps, &weights, room);
        let is_shown = |index: &usize| {
            is_kept[*index] && (steps.len() <= count || weights[*index] < Weight::Repetition)
        };
        merged(
            (0..steps.len()).filter(is_shown).map(|index| (steps[index].clone(), changes[index])),
        )
    };

    // Merging makes room for further steps, so choose more of them while the result fits.
    let fitting =
        (count..=steps.len()).map(with_room).take_while(|shown| shown.len() <= count).last();
    let shown = fitting.unwrap_or_else(|| with_room(count));

    // Up to a fifth more steps than requested are shown without folding.
    if shown.len() > count + count / 5 { folded(&shown) } else { shown }
}

/// Replaces repeated changes, such as those of a polling client, with one remark that counts them.
/// The first two and the last of each kind stay.
fn folded(steps: &[(Step, bool)]) -> Vec<(Step, bool)> {
    let is_like = |one: &Step, (other, _): &(Step, bool)| shape(one) == shape(other);
    let repeats = |index: usize| {
        let (step, is_change) = &steps[index];
        (*is_change || step.code() == Some(Code::RepeatedChanges))
            && steps[..index].iter().filter(|other| is_like(step, other)).count() > 1
            && steps[index + 1..].iter().any(|other| is_like(step, other))
    };
    let is_folded = (0..steps.len()).map(repeats).collect_vec();

    let count = is_folded.iter().filter(|is_folded| **is_folded).count();
    let mut has_remark = false;
    let mut shown = Vec::new();
    for ((step, is_change), is_folded) in steps.iter().zip(is_folded) {
        if !is_folded {
            shown.push((step.clone(), *is_change));
        } else if !has_remark {
            has_remark = true;
            shown.push((Step::event(step.at_us, "", Code::FoldedChanges.with([count])), false));
        }
    }
    shown
}

/// Joins the steps that differ only in their server, unless a call or a return lies between them.
fn merged(steps: impl Iterator<Item = (Step, bool)>) -> Vec<(Step, bool)> {
    let mut kept: Vec<(Step, bool)> = Vec::new();
    for (step, is_change) in steps {
        let mut recent = kept.iter_mut().rev().take_while(|(other, _)| !other.server.is_empty());
        let twin = recent.find(|(other, was_change)| {
            (other.kind, &other.client, &other.text, *was_change)
                == (step.kind, &step.client, &step.text, is_change)
                && other.server.split(',').all(|server| !step.server.ends_with(server))
        });

        match twin {
            Some((twin, _)) if !step.server.is_empty() => {
                // `redis-1` and `redis-2` become `redis-1,2`.
                twin.server.extend([",", step.server.rsplit('-').next().unwrap_or_default()]);
            }
            _ => kept.push((step, is_change)),
        }
    }
    kept
}

/// Replaces all but the first and the last round of each repeated sequence with a remark.
fn without_repetitions(steps: &[Step]) -> Vec<Step> {
    let shapes =
        steps.iter().map(|step| (shape(step), &step.server)).zip(changes(steps)).collect_vec();

    let mut kept = Vec::new();
    let mut index = 0;
    while index < steps.len() {
        let rest = &shapes[index..];
        let rounds =
            |period| rest.chunks_exact(period).take_while(|round| rest.starts_with(round)).count();
        let repeated = (1..=PERIOD_MAX)
            .map(|period| (period, rounds(period)))
            .find(|(_, rounds)| *rounds >= ROUNDS_MIN);
        let Some((period, rounds)) = repeated else {
            kept.push(steps[index].clone());
            index += 1;
            continue;
        };

        let has_change = rest[..period].iter().any(|(_, is_change)| *is_change);
        let code = if has_change { Code::RepeatedChanges } else { Code::Repeated };
        kept.extend_from_slice(&steps[index..index + period]);
        kept.push(Step::event(steps[index + period].at_us, "", code.with([rounds - 2])));
        // Continue at the last round, so that it is kept too.
        index += period * (rounds - 1);
    }
    kept
}

/// For each step, whether it is among the `count` that explain the most. Of equal ones, those near
/// the first fault or the end are chosen.
fn choose(steps: &[Step], weights: &[Weight], count: usize) -> Vec<bool> {
    let fault = steps.iter().position(Step::is_fault).unwrap_or_default();
    let distance = |index: usize| index.abs_diff(fault).min(steps.len() - index);
    let essential = weights.iter().filter(|weight| **weight == Weight::Essential).count();

    let order = (0..steps.len()).ordered_by_key(|index| (weights[*index], distance(*index)));
    let mut is_kept = vec![false; steps.len()];
    order.take(count.max(essential.min(STEPS_MAX))).for_each(|index| is_kept[index] = true);

    // A reply without its request would look like the reply to another request.
    for index in steps.iter().positions(|step| step.kind == Kind::Request) {
        if let Some(reply) = reply_to(steps, index) {
            is_kept[reply] &= is_kept[index];
        }
    }
    is_kept
}

/// The weight of each step.
fn weights(steps: &[Step]) -> Vec<Weight> {
    let changes = changes(steps);
    let mut seen = HashSet::new();
    let last = |kind| steps.iter().rposition(|step| step.kind == kind);
    let last_return = last(Kind::Return);
    let last_state = last(Kind::State);

    let mut weights = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let precedes_fault =
            steps.get(index + 1).is_some_and(|next| next.is_fault() && next.client == step.client);
        let follows_delivery =
            steps[..index].last().is_some_and(|previous| previous.code() == Some(Code::Delivered));
        let is_first = seen.insert(shape(step));

        weights.push(match (step.kind, step.code()) {
            _ if changes[index] || step.is_fault() || last_return == Some(index) => {
                Weight::Essential
            }
            (_, Some(Code::RepeatedChanges)) => Weight::Essential,
            _ if step.is_grant() => Weight::Essential,
            (_, Some(Code::Omitted | Code::DeniedAgain)) => Weight::Repetition,
            (_, Some(Code::Repeated)) => Weight::Reply,
            _ if last_state == Some(index) => Weight::Frame,
            (Kind::Request, _) if precedes_fault => Weight::Frame,
            (Kind::Reply, _) if follows_delivery => Weight::Frame,
            (Kind::Call, _) if step.is_one_of(&["release"]) => Weight::Frame,
            // Calls of an application are HTTP requests, and those of one case may differ.
            (Kind::Call, _) if is_first && step.text.contains(" /") => Weight::Frame,
            (Kind::Event, Some(code)) if code != Code::NoObjects => Weight::Frame,
            (Kind::Request | Kind::Return, _) if is_first => Weight::First,
            (Kind::Call, _) if is_first => Weight::Reply,
            _ => Weight::Repetition,
        });
    }

    // A reply gains weight from its request.
    for index in steps.iter().positions(|step| step.kind == Kind::Request) {
        // What a read returned is the reason for the next step.
        let weight = if changes[index] { Weight::Reply } else { weights[index].max(Weight::First) };
        if let Some(reply) = reply_to(steps, index) {
            weights[reply] = weights[reply].min(weight);
        }
    }
    weights
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timeline(exchanges: impl Iterator<Item = [String; 2]>) -> Vec<Step> {
        let steps = exchanges.flat_map(|texts| [Kind::Request, Kind::Reply].into_iter().zip(texts));
        let steps = (100..).zip(steps).map(|(at, (kind, text))| Step::new(at, kind, "B", text));
        let steps = condensed(steps.collect());
        assert_eq!(steps[0].at_us, 0);
        steps
    }

    fn texts<'a>(steps: impl IntoIterator<Item = &'a Step>) -> Vec<&'a str> {
        steps.into_iter().map(|step| &*step.text).collect()
    }

    /// Reads that never repeat in a pattern, with a change after each `every` of them.
    fn irregular(every: usize) -> Vec<Step> {
        let read = |number: usize| [format!("GET {number}"), "x".repeat(number)];
        let change = |number| [format!("PEXPIRE k {number}"), "1".to_owned()];
        timeline(
            (1..=200).map(|number| if number % every == 0 { change(number) } else { read(number) }),
        )
    }

    #[test]
    fn polling_keeps_its_first_and_last_attempt_and_the_one_that_succeeds() {
        let reply = |number| if number < 10 { "(nil)" } else { "OK" }.to_owned();
        let steps = timeline((0..=10).map(|number| [format!("SET {number}"), reply(number)]));
        let expected = ["SET 0", "(nil)", "8 more times", "SET 9", "(nil)", "SET 10", "OK"];
        assert_eq!(texts(&steps), expected);
    }

    #[test]
    fn writes_to_different_tables_or_kinds_of_key_are_no_repetition() {
        let names = ["visits", "invoices", "parcels", "orders_1", "orders_2"];
        let shown = |request: fn(&str, usize) -> String| {
            let requests = names.iter().enumerate().map(|(number, name)| request(name, number));
            timeline(requests.map(|request| [request, "OK".to_owned()])).len()
        };

        assert_eq!(shown(|table, _| format!("INSERT INTO {table} VALUES (7, 'a')")), 10);
        assert_eq!(shown(|key, _| format!("SET {key}:7 a")), 10);
        assert_eq!(shown(|_, number| format!("INSERT INTO locks VALUES ({number})")), 5);
        assert_eq!(shown(|owner, _| format!("UPDATE locks SET owner = '{owner}'")), 5);
    }

    #[test]
    fn a_change_is_not_taken_for_a_repetition_of_a_refused_request() {
        let reply = |number| u8::from(number == 7).to_string();
        let steps = timeline((0..15).map(|number| [format!("PEXPIRE {number}"), reply(number)]));
        assert!(texts(&steps).contains(&"PEXPIRE 7") && steps.len() < 15, "{steps:?}");
    }

    #[test]
    fn every_change_is_saved_and_a_summary_shows_or_counts_it() {
        for (every, shown_changes) in [(3, 3), (41, 4), (67, 2)] {
            let saved = irregular(every);
            let shown = essentials(&saved, 8).into_iter().map(|(step, _)| step).collect_vec();
            let count =
                |steps| texts(steps).iter().filter(|text| text.starts_with("PEXPIRE")).count();
            assert_eq!([count(&saved), count(&shown)], [200 / every, shown_changes]);
            let folded = shown
                .iter()
                .flat_map(|step| &step.message)
                .find(|remark| remark.code == Code::FoldedChanges);
            assert_eq!(
                folded.map_or(0, |remark| remark.values[0].parse().unwrap()),
                200 / every - shown_changes
            );
            assert!(shown.len() <= 8, "{shown:?}");
        }
    }

    #[test]
    fn a_long_timeline_counts_the_steps_that_it_omits() {
        let steps = irregular(500);
        let count = |step: &Step| {
            step.message.as_ref().map_or(1, |omitted| omitted.values[0].parse().unwrap())
        };
        assert_eq!((steps.len(), steps.iter().map(count).sum::<usize>()), (STEPS + 1, 400));
    }

    #[test]
    fn the_steps_around_a_fault_are_kept_wherever_it_is() {
        for fault in [1, 12, 18, 19, 50, 90, 100] {
            let kind = |number| if number == fault { Kind::Event } else { Kind::Reply };
            let step = |number| Step::new(number as u64, kind(number), "B", "x".repeat(number));
            let steps = condensed((1..=100).map(step).collect());
            let mut around = (fault.max(10) - 9..=100.min(fault + 20)).chain([100]);
            assert!(around.all(|number| texts(&steps).contains(&&*"x".repeat(number))), "{fault}");
        }
    }

    #[test]
    fn a_request_that_is_sent_again_after_a_fault_is_kept_among_many_changes() {
        let mut exchanges = vec![["SET k 1 NX".to_owned(), "OK".to_owned()]];
        exchanges.extend((1..=100).map(|it| [format!("DEL {}", "x".repeat(it)), "1".to_owned()]));
        exchanges.insert(50, ["SET k 2 NX".to_owned(), "(nil)".to_owned()]);
        let steps =
            exchanges.into_iter().flat_map(|it| [Kind::Request, Kind::Reply].into_iter().zip(it));
        let mut steps =
            (0..).zip(steps).map(|(at, (kind, text))| Step::new(at, kind, "A", text)).collect_vec();
        assert!(!texts(&condensed(steps.clone())).contains(&"SET k 2 NX"));

        steps.insert(2, Step::event(1, "A", Code::ReplyLost.into()));
        assert!(texts(&condensed(steps)).contains(&"SET k 2 NX"));
    }

    #[test]
    fn a_request_to_every_node_is_one_line() {
        let request = |node| Step {
            server: format!("redis-{node}"),
            ..Step::new(0, Kind::Request, "A", "DEL k".into())
        };
        let shown = essentials(&[1, 2, 3, 1].map(request), 8);
        assert_eq!(
            shown.iter().map(|(step, _)| &step.server).collect_vec(),
            ["redis-1,2,3", "redis-1"]
        );
    }
}
