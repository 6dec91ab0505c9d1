//! `fresh-client.json`: what a new client of a driver found when it tried the locks after a trial.
//!
//! A driver hides its requests, so the history cannot tell a hold that the server keeps from a
//! client that sleeps. These attempts can, and they add to the findings `leak` and `phantom-hold`.

use history::aftermath::Leftover;
use history::event::{Nanos, Released};
use history::hold::Hold;
use history::injection::property::Property;
use history::trial::TrialFacts;
use history::verdict::{Finding, Proof, Verdict, ViolationKind};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use text::message::{Message, message};

use crate::analysis::checker::History;
use crate::analysis::lockouts::lockout::was_blocked;
use crate::analysis::tally::{Millis, Tally, reported};
use crate::analysis::wait::of_key;
use crate::checkers::lock::leak::last_user;

/// The file of a [`FreshClient`]; present only in trials of drivers.
pub const FRESH_CLIENT_FILE: &str = "fresh-client.json";

/// The attempts of a client that was opened after all others had closed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FreshClient {
    /// Whether the user declared the lock's objects. One that never expires may then be harmless,
    /// such as a counter, and is a leak only if it blocks the lock.
    pub declared: bool,
    /// Whether the lock needs a quorum, and so may also be denied because its nodes are slow.
    pub quorum: bool,
    /// How long an abandoned hold may last, in nanoseconds.
    pub expiry_ns: Nanos,
    /// One entry for each key that was to be tried.
    pub attempts: Vec<Attempt>,
}

/// How the attempts on one key ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// The index of the key.
    pub key: u32,
    /// The key's objects on the server, when they were last read.
    pub objects: Vec<Leftover>,
    /// The name of the object that marks the lock as held: the first that is declared.
    pub marker: String,
    /// Whether the client acquired and released the lock. It then tried again as another worker.
    pub released: bool,
    /// If the lock stayed unavailable: the time from the first denial to the reading of `objects`,
    /// in nanoseconds. It was denied again after that.
    pub denied_ns: Option<Nanos>,
    /// Why the attempts were not completed.
    pub error: Option<String>,
}

impl Attempt {
    /// Whether the objects show a lock that ends by itself.
    pub fn expires(&self) -> bool {
        match self.marked() {
            Some(marker) => marker.expires_in_ms.is_some(),
            None => !self.objects.is_empty() && self.permanent().next().is_none(),
        }
    }

    /// The object that marks the lock as held, if it is on the server.
    fn marked(&self) -> Option<&Leftover> {
        self.objects.iter().find(|it| it.name == self.marker)
    }

    /// The objects that never expire.
    fn permanent(&self) -> impl Iterator<Item = &Leftover> {
        self.objects.iter().filter(|it| it.expires_in_ms.is_none())
    }

    /// Describes the denials or the error; `None` if the lock was available.
    fn obstacle(&self) -> Option<Message> {
        let count_key = self.key;
        Some(match (&self.error, self.denied_ns) {
            (Some(why), _) => message!("new-client-failed", count_key, why),
            (None, denied) => message!("new-client-denied", count_key, time = Millis(denied?)),
        })
    }
}

impl FreshClient {
    /// Adds what the attempts show to the `findings` of `history`.
    pub(super) fn amend(&self, facts: &TrialFacts, history: &History, findings: &mut [Finding]) {
        for finding in findings {
            match finding.kind {
                ViolationKind::Leak if self.declared => *finding = self.leak(facts, history),
                ViolationKind::PhantomHold if finding.verdict != Verdict::Violated => {
                    let from_attempts = self.phantom_hold(facts, history);
                    if from_attempts.verdict == Verdict::Violated
                        || finding.verdict == Verdict::Valid
                    {
                        *finding = from_attempts;
                    }
                }
                _ => {}
            }
        }
    }

    /// Counts the keys that an object without an expiry keeps unavailable.
    fn leak(&self, facts: &TrialFacts, history: &History) -> Finding {
        let mut tally = Tally::new(ViolationKind::Leak);
        let Some(leftovers) = &history.aftermath.leftovers else {
            return tally.undecided(history, &message!("unknown-leftovers-unchecked"));
        };

        if self.attempts.is_empty() && leftovers.iter().any(|it| it.expires_in_ms.is_none()) {
            let reason = &message!("new-client-missing");
            let untried = !facts.host.remote.is_empty() && history.truncated.is_none();
            return Finding { untried, ..tally.undecided(history, reason) };
        }

        tally.add_opportunities(history.holds().len() as u64);
        let mut doubt = None;
        for attempt in self.attempts.iter().filter(|it| !it.released && !it.expires()) {
            let Some(what) = attempt.obstacle() else { continue };
            let names = attempt.permanent().map(|it| format!("`{}`", it.name)).join(", ");
            match self.leak_doubt(attempt, &what, history) {
                // An error alone is no sign of a leak.
                Some(_) if attempt.error.is_some() && names.is_empty() => {}
                Some(why) => doubt = doubt.or(Some(why)),
                None => tally.violation(1, || {
                    let what = message!("new-client-leak", what, names);
                    (what, last_user(history, attempt.key))
                }),
            }
        }
        conclude(tally, history, doubt)
    }

    /// Explains why `what`, the obstacle that `attempt` met, may not be permanent. Returns `None`
    /// if it proves a leak.
    fn leak_doubt(&self, attempt: &Attempt, what: &Message, history: &History) -> Option<Message> {
        // Other objects may be a token counter, or a queue that drops dead waiters one by one.
        let explained = !history.tokens().is_empty()
            || of_key(history.waits(), attempt.key).iter().any(|it| !was_blocked(history, it));

        if attempt.error.is_some() {
            Some(what.clone())
        } else if attempt.marked().is_none() && (explained || attempt.objects.is_empty()) {
            Some(message!("new-client-undeclared", what))
        } else if attempt.objects.iter().any(|it| it.expires_in_ms.is_some()) {
            Some(message!("new-client-not-yet-expired", what))
        } else if attempt.denied_ns <= Some(self.expiry_ns) {
            Some(message!("new-client-within-lease", what))
        } else {
            let shifted = history.injections.iter().any(|it| it.has(Property::ShiftsClock));
            shifted.then(|| message!("new-client-clock-jump", what))
        }
    }

    /// Counts the keys that stayed locked, with their marker on the server, although every client
    /// had released them.
    fn phantom_hold(&self, facts: &TrialFacts, history: &History) -> Finding {
        let mut tally = Tally::new(ViolationKind::PhantomHold);
        tally.add_opportunities(history.holds().len() as u64);

        let mut doubt = None;
        for attempt in &self.attempts {
            let Some(what) = attempt.obstacle() else { continue };
            let what = if attempt.released {
                message!("new-client-own-release", what)
            } else if is_all_released(facts, history, attempt.key) {
                message!("new-client-all-released", what)
            } else {
                continue;
            };

            match (attempt.marked(), &attempt.error) {
                (None, Some(_)) => {}
                (None, None) => doubt = doubt.or(Some(message!("new-client-undeclared", what))),
                (Some(marker), None) if !self.quorum => {
                    tally.by(Proof::Server).violation(1, || {
                        let what = message!("new-client-marker-left", what, name = marker.name);
                        (what, last_user(history, attempt.key))
                    });
                }
                (Some(_), _) => doubt = doubt.or(Some(what)),
            }
        }

        let mut keys = history.holds().chunk_by(|one, next| one.key == next.key);
        let doubt = doubt.or_else(|| keys.find_map(|holds| self.monopoly(facts, history, holds)));
        conclude(tally, history, doubt)
    }

    /// Describes a worker that alone acquired a key from its own failed acquire until the end of
    /// the load, for longer than a lease. It may re-enter a hold that the failure left, which ends
    /// with the load and so escapes the new client. An unfair lock can look the same.
    fn monopoly(&self, facts: &TrialFacts, history: &History, holds: &[Hold]) -> Option<Message> {
        let holds = &holds[..holds.partition_point(|it| it.start < facts.window_end)];
        let last = holds.last()?;
        let key = last.key;
        let worker = last.op.worker();

        // Find the worker's last failed acquire after any other worker had the key.
        let since = holds.iter().rfind(|it| it.op.worker() != worker).map_or(0, |it| it.start);
        let waits = of_key(history.waits(), key);
        let failed = waits
            .iter()
            .rfind(|it| it.op.worker() == worker && it.to > since && !was_blocked(history, it))?;

        let expired = failed.to.saturating_add(self.expiry_ns);
        let denied = waits.iter().any(|it| it.op.worker() != worker && it.to > expired);
        (denied && last.start > expired)
            .then(|| message!("new-client-monopoly", count_key = key, count_worker = worker))
    }
}

fn conclude(tally: Tally, history: &History, doubt: Option<Message>) -> Finding {
    match doubt {
        Some(reason) => tally.undecided(history, &reason),
        None => tally.conclude(history, &message!("unknown-no-acquisition")),
    }
}

/// Whether nothing entitles the server to keep `key`: there was no fault, every hold was released,
/// and no request failed. A client releases what its cancelled waiters acquire before it closes.
fn is_all_released(facts: &TrialFacts, history: &History, key: u32) -> bool {
    let replies = [Released::Removed, Released::NotHeld, Released::Unverified];
    history.truncated.is_none()
        && history.injections.is_empty()
        && facts.agents.iter().all(|it| !it.gone() && it.request_errors.reason("close").is_none())
        && history.holds_of(key).iter().all(|hold| replies.iter().any(|it| reported(hold, *it)))
        && of_key(history.waits(), key).iter().all(|wait| was_blocked(history, wait))
}
