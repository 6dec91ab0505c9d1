//! Tells from commands and replies which requests may have changed something. In doubt, a request
//! counts as a change, unless only its size is known.

use std::collections::HashMap;

use crate::timeline::meaning::{Access, Answered};
use crate::timeline::step::{Kind, Step};

/// The position of the reply to the request at `index`, if it came before the client's next
/// request.
pub fn reply_to(steps: &[Step], index: usize) -> Option<usize> {
    let is_on_same_link = |step: &Step| {
        matches!(step.kind, Kind::Request | Kind::Reply)
            && (&step.client, &step.server) == (&steps[index].client, &steps[index].server)
    };
    let next = index + 1 + steps[index + 1..].iter().position(is_on_same_link)?;
    (steps[next].kind == Kind::Reply).then_some(next)
}

/// For each step, whether it is a request that may have changed something.
pub fn changes(steps: &[Step]) -> Vec<bool> {
    // Both maps are keyed by client and server. They hold the last script or `SELECT` with its
    // reply, and whether the current transaction has changed something.
    let mut last_attempt = HashMap::new();
    let mut has_written = HashMap::new();
    let is_change = |index: usize| {
        let step = &steps[index];
        if step.kind != Kind::Request {
            return false;
        }

        let link = (&*step.client, &*step.server);
        let effect = step.effect();
        match effect {
            Access::Neutral | Access::Read | Access::Undecoded => return false,
            Access::EndsTransaction => return has_written.insert(link, false).unwrap_or(true),
            Access::Poll | Access::Opaque | Access::Write => {}
        }

        // The text of a script or a locking `SELECT` does not tell whether it took effect. If it is
        // repeated and rejected in the same way, it is a poll, and only the first counts.
        let reply = reply_to(steps, index).map(|reply| &steps[reply]);
        let outcome = reply.map(|reply| reply.outcome(step));
        let attempt = (opening(&step.text), reply.map(|reply| opening(&reply.text)));
        let is_poll = effect == Access::Opaque
            && last_attempt.insert(link, attempt.clone()) == Some(attempt)
            && outcome.is_some_and(|outcome| outcome != Answered::Success);

        let changed = !is_poll && !matches!(outcome, Some(Answered::NoEffect | Answered::Error));
        *has_written.entry(link).or_default() |= changed;
        changed
    };
    (0..steps.len()).map(is_change).collect()
}

/// What stays the same from one attempt to the next: the start of `text`, without its long numbers.
fn opening(text: &str) -> String {
    let start =
        text.split(' ').take(2).filter(|word| word.len() < 3 || word.parse::<i64>().is_err());
    start.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_a_change_unless_it_reads_is_refused_or_repeats_a_poll() {
        let exchanges = [
            ("SET k o NX PX 9", "OK", true),
            ("set k o nx px 9", "(nil)", false),
            ("TTL k", "0", false),
            ("ZRANGEBYSCORE k 0 9", "[a]", false),
            ("XRANGE k - +", "[]", false),
            ("PEXPIRE k 9", "1", true),
            ("PEXPIRE k 9", "0", false),
            ("DECR k", "0", true),
            ("EVALSHA 1f 1 k a", "980", true),
            ("EVALSHA 1f 1 k b", "870", false),
            ("EVALSHA 1f 1 k c", "(nil)", true),
            ("EVALSHA 2e 1 k", "1", true),
            ("EVALSHA 2e 1 k", "1", true),
            ("COMMIT", "OK", true),
            ("SET autocommit=0", "OK", false),
            ("SELECT owner FROM locks", "['a']", false),
            ("UPDATE locks SET owner = 'b'", "OK, affected rows: 0", false),
            ("COMMIT", "OK", false),
            ("SELECT GET_LOCK('k', 0)", "[1]", true),
        ];
        let step = |kind, text: &str| Step::new(0, kind, "B", text.to_owned());
        let steps = exchanges
            .map(|(request, reply, _)| [step(Kind::Request, request), step(Kind::Reply, reply)]);
        let expected = exchanges.map(|(_, _, is_change)| [is_change, false]);
        assert_eq!(changes(&steps.concat()), expected.concat());
    }
}
