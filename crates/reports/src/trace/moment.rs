//! The entries of a trace's timeline, described in plain words.
//!
//! A lane holds the events of one operation.

use history::event::{Event, EventKind, Nanos, Outcome, Released, StepOutcome, flags};
use history::marks::late_reply::LateReply;
use history::marks::outside_work;
use history::marks::user_mark::UserMark;
use history::verdict::{Violation, ViolationKind};
use text::lang::{Lang, tr};
use text::message::text;
use text::order::Order;

use crate::trace::breach::Breach;
use crate::trace::lane::Lane;
use crate::trace::lease_term::LeaseTerm;
use crate::trace::ruler::Ruler;

/// The type of a timeline entry, which selects its marker in the diagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sign {
    /// An acquire call.
    Asked,
    /// An acquisition.
    Granted,
    /// A request that was rejected, failed or got no reply.
    Refused,
    /// A read of the resource.
    Read,
    /// A write to the resource.
    Write,
    /// A lease check, a renewal, or a notification that the lock was lost.
    Look,
    /// The expiry of the lease.
    LeaseEnd,
    /// A release.
    Release,
    /// Anything else.
    Other,
}

/// One entry of a trace's timeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Moment {
    /// Its timestamp.
    pub at: Nanos,
    /// The index of its lane.
    pub lane: usize,
    /// The lock key.
    pub key: u32,
    /// Its type.
    pub sign: Sign,
    /// The description in the text trace.
    pub words: String,
    /// A label of one or two words for the diagram.
    pub label: String,
    /// Its relevance. When space is short, entries with the lowest weight are omitted first.
    pub weight: u8,
}

impl Moment {
    /// An entry for the violation itself, used if no event was recorded at that time.
    pub(crate) fn of_violation(breach: &Breach, violation: &Violation, lang: Lang) -> Self {
        Self {
            at: breach.from,
            lane: breach.lane,
            key: violation.evidence.first().map_or(0, |event| event.key),
            sign: Sign::Other,
            words: match violation.kind {
                ViolationKind::LostWakeUp => lang.pick("still waiting", "仍在等待").to_owned(),
                _ => lang.pick("from here on", "从此刻起").to_owned(),
            },
            label: String::new(),
            weight: 10,
        }
    }
}

/// The timeline of `lanes`, in time order. Includes lease expiries before `last`.
pub(crate) fn moments(lanes: &[Lane], ruler: &Ruler, last: Nanos, term: LeaseTerm) -> Vec<Moment> {
    let mut moments = Vec::new();
    for (index, lane) in lanes.iter().enumerate() {
        for (number, event) in lane.events.iter().enumerate() {
            let (before, rest) = lane.events.split_at(number);
            let context = EventContext { event, before, after: &rest[1..], ruler, term };
            moments.extend(context.moment(index));
        }
        moments.extend(lease_ends(lane, index, last, *ruler));
    }
    moments.order_by_key(|moment| (moment.at, moment.lane));
    moments
}

/// The expiries of a lane's leases that came before both `last` and the release.
fn lease_ends(
    lane: &Lane,
    index: usize,
    last: Nanos,
    ruler: Ruler,
) -> impl Iterator<Item = Moment> {
    let released_at = |key| {
        let removed = |event: &&Event| event.kind == EventKind::ReleaseReturn && event.key == key;
        lane.events.iter().find(removed).map(|event| event.at)
    };
    let expired = lane.holds.iter().filter(move |hold| {
        (hold.start..last).contains(&hold.valid_until())
            && released_at(hold.key).is_none_or(|at| at > hold.valid_until())
    });
    expired.map(move |hold| Moment {
        at: hold.valid_until(),
        lane: index,
        key: hold.key,
        sign: Sign::LeaseEnd,
        words: ruler.lang().pick("lease expires", "租约过期").to_owned(),
        label: ruler.lang().pick("expired", "已过期").to_owned(),
        weight: 9,
    })
}

/// How an event is shown. The fields are those of [`Moment`].
struct Description {
    sign: Sign,
    weight: u8,
    label: &'static str,
    words: String,
}

impl Description {
    const fn new(sign: Sign, weight: u8, label: &'static str, words: String) -> Self {
        Self { sign, weight, label, words }
    }
}

/// An event, with the other events of its operation as context.
struct EventContext<'a> {
    event: &'a Event,
    before: &'a [Event],
    after: &'a [Event],
    ruler: &'a Ruler,
    term: LeaseTerm,
}

impl EventContext<'_> {
    fn moment(&self, lane: usize) -> Option<Moment> {
        let Description { sign, weight, label, words } = match self.event.kind {
            EventKind::AcquireCall | EventKind::AcquireReturn | EventKind::Renew => {
                self.of_lock()?
            }
            EventKind::Enter | EventKind::Read | EventKind::Write | EventKind::Exit => {
                self.of_resource()?
            }
            EventKind::ReleaseCall | EventKind::ReleaseReturn | EventKind::Lapse => {
                self.of_release()
            }
            _ => self.of_others()?,
        };

        // If the lease expiry was not recorded (`seq` is 0), the diagram cannot draw it, so the
        // label describes the lease instead.
        let label = if sign == Sign::Granted && self.event.seq == 0 {
            let term = self.term.words(self.ruler.lang());
            tr!(self.ruler.lang(), "{label} with {term}", "{label}（{term}）")
        } else {
            label.to_owned()
        };
        Some(Moment { at: self.event.at, lane, key: self.event.key, sign, words, label, weight })
    }

    fn of_lock(&self) -> Option<Description> {
        let event = self.event;
        let key = self.event.key;
        let lang = self.ruler.lang();
        Some(match (event.kind, event.outcome) {
            (EventKind::AcquireCall, _) => Description::new(
                Sign::Asked,
                6,
                lang.pick("requests", "请求加锁"),
                text!(lang, "trace-requests", count = key),
            ),
            (EventKind::AcquireReturn, StepOutcome::Ok) => Description::new(
                Sign::Granted,
                10,
                lang.pick("acquired", "加锁成功"),
                self.granted(),
            ),
            (EventKind::AcquireReturn, StepOutcome::Fail) => Description::new(
                Sign::Refused,
                8,
                lang.pick("denied", "被拒绝"),
                text!(lang, "trace-denied", count = key),
            ),
            (EventKind::AcquireReturn, StepOutcome::Info) => {
                let words = text!(lang, "trace-acquire-unanswered", count = key);
                Description::new(Sign::Refused, 8, lang.pick("no answer", "无响应"), words)
            }
            (EventKind::Renew, StepOutcome::Info) => Description::new(
                Sign::Look,
                3,
                lang.pick("renews", "续期"),
                text!(lang, "trace-renews"),
            ),
            (EventKind::Renew, StepOutcome::Ok) => Description::new(
                Sign::Look,
                4,
                lang.pick("renewed", "已续期"),
                text!(lang, "trace-renewed"),
            ),
            (EventKind::Renew, StepOutcome::Fail) => Description::new(
                Sign::Refused,
                8,
                lang.pick("not renewed", "续期失败"),
                text!(lang, "trace-not-renewed"),
            ),
            _ => return None,
        })
    }

    fn granted(&self) -> String {
        let Event { at, key, seq: until, .. } = *self.event;
        let lang = self.ruler.lang();
        let lease = match until {
            0 => lang.pick("with ", "").to_owned() + &self.term.words(lang),
            until if until > at => {
                text!(lang, "trace-lease-left", time = self.ruler.length(until - at))
            }
            until => text!(lang, "trace-lease-over", time = self.ruler.length(at - until)),
        };

        match self.event.flags {
            mode if mode & flags::PERMIT != 0 => {
                text!(lang, "trace-acquires-permit", count = key, lease)
            }
            mode if mode & flags::SHARED != 0 => {
                text!(lang, "trace-acquires-shared", count = key, lease)
            }
            _ => text!(lang, "trace-acquires", count = key, lease),
        }
    }

    fn of_resource(&self) -> Option<Description> {
        let event = self.event;
        let lang = self.ruler.lang();
        let step = |words: String| match event.seq {
            0 => words,
            count => text!(lang, "trace-resource-step", words, count),
        };

        Some(match (event.kind, event.outcome) {
            // An entry and a read in the same access are described together, at the read.
            (EventKind::Enter, StepOutcome::Ok) if self.next_is(EventKind::Read) => return None,
            (EventKind::Enter, StepOutcome::Ok) => Description::new(
                Sign::Read,
                6,
                lang.pick("enters", "进入"),
                step(enters(event.arg, lang)),
            ),
            (EventKind::Read, StepOutcome::Ok) => {
                let entered = self
                    .before
                    .last()
                    .filter(|last| last.kind == EventKind::Enter && last.seq == event.seq);
                let value = event.arg;
                let words = match entered.map(|it| enters(it.arg, lang)) {
                    Some(entry) => tr!(lang, "{entry}, and reads {value}", "{entry}，读到 {value}"),
                    None => tr!(lang, "reads {value}", "读到 {value}"),
                };
                Description::new(Sign::Read, 7, lang.pick("reads", "读取"), step(words))
            }
            (EventKind::Write, StepOutcome::Ok) => Description::new(
                Sign::Write,
                10,
                lang.pick("writes", "写入"),
                step(text!(lang, "trace-write-accepted")),
            ),
            (EventKind::Write, StepOutcome::Fail) => {
                let label = lang.pick("write rejected", "写入被拒绝");
                Description::new(Sign::Refused, 9, label, step(label.to_owned()))
            }
            (EventKind::Write, StepOutcome::Info) => {
                let words = text!(lang, "trace-write-unanswered");
                Description::new(
                    Sign::Refused,
                    9,
                    lang.pick("write unanswered", "写入无响应"),
                    words,
                )
            }
            // An exit in the same access as the previous event is not a step of its own.
            (EventKind::Exit, StepOutcome::Ok)
                if self.before.last().is_some_and(|last| last.seq == event.seq) =>
            {
                return None;
            }
            (EventKind::Exit, StepOutcome::Ok) => {
                let label = lang.pick("leaves", "离开");
                Description::new(Sign::Other, 3, label, step(label.to_owned()))
            }
            _ if event.flags & flags::STALE != 0 => {
                let words = step(text!(lang, "trace-stale-token"));
                Description::new(Sign::Refused, 9, lang.pick("rejected", "被资源拒绝"), words)
            }
            _ => {
                let words = text!(lang, "trace-resource-unanswered");
                Description::new(Sign::Refused, 7, lang.pick("no answer", "无响应"), words)
            }
        })
    }

    /// Whether the next event has this `kind` and belongs to the same access to the resource.
    fn next_is(&self, kind: EventKind) -> bool {
        self.after.first().is_some_and(|next| next.kind == kind && next.seq == self.event.seq)
    }

    fn of_release(&self) -> Description {
        let event = self.event;
        let lang = self.ruler.lang();
        let (label, words) = match (event.kind, event.outcome) {
            (EventKind::ReleaseCall, _) => {
                (lang.pick("releases", "释放锁"), text!(lang, "trace-releases"))
            }
            (EventKind::Lapse, _) => {
                (lang.pick("left to expire", "任其过期"), text!(lang, "trace-lets-expire"))
            }
            (_, StepOutcome::Info) => (
                lang.pick("release unanswered", "释放无响应"),
                text!(lang, "trace-release-unanswered"),
            ),
            (_, StepOutcome::Fail) => {
                (lang.pick("release failed", "释放失败"), text!(lang, "trace-release-failed"))
            }
            (_, StepOutcome::Ok) => match Released::from_code(event.arg) {
                Some(Released::Removed) => {
                    (lang.pick("removed", "已删除"), text!(lang, "trace-release-removed"))
                }
                Some(Released::NotHeld) => {
                    (lang.pick("not held", "未持有"), text!(lang, "trace-release-not-held"))
                }
                _ => (lang.pick("answered", "已响应"), text!(lang, "trace-release-unverified")),
            },
        };
        Description::new(Sign::Release, 8, label, words)
    }

    fn of_others(&self) -> Option<Description> {
        let event = self.event;
        let lang = self.ruler.lang();
        Some(match event.kind {
            EventKind::Start => Description::new(Sign::Other, 1, "", text!(lang, "trace-starts")),
            EventKind::Token => Description::new(
                Sign::Other,
                5,
                "token",
                text!(lang, "trace-token", count = event.arg),
            ),
            EventKind::Check if event.outcome == StepOutcome::Ok => Description::new(
                Sign::Look,
                7,
                lang.pick("check: valid", "检查：有效"),
                text!(lang, "trace-check-valid"),
            ),
            EventKind::Check => Description::new(
                Sign::Look,
                9,
                lang.pick("check: lost", "检查：已丢失"),
                text!(lang, "trace-check-lost"),
            ),
            EventKind::LostSignal => Description::new(
                Sign::Look,
                9,
                lang.pick("loss signal", "锁丢失通知"),
                text!(lang, "trace-loss-signal"),
            ),
            EventKind::Finish => {
                let outcome = outcome(event.arg, lang);
                Description::new(
                    Sign::Other,
                    2,
                    "",
                    tr!(lang, "ends: {outcome}", "结束：{outcome}"),
                )
            }
            EventKind::Enqueued => Description::new(
                Sign::Other,
                4,
                lang.pick("queued", "已排队"),
                text!(lang, "trace-queued", count = event.arg),
            ),
            EventKind::PoolWait => {
                let words = text!(lang, "trace-pool-wait", time = self.ruler.length(event.arg));
                Description::new(Sign::Other, 2, "", words)
            }
            EventKind::Point if LateReply::of(event).is_some() => {
                let words =
                    text!(lang, "trace-late-rejection", time = self.ruler.length(event.seq));
                Description::new(Sign::Other, 2, "", words)
            }
            EventKind::Point if UserMark::of(event).is_none() && !outside_work::begins(event) => {
                Description::new(Sign::Other, 1, "", text!(lang, "trace-point", count = event.arg))
            }
            _ => return None,
        })
    }
}

/// Describes an entry into the critical section while `count` other clients are in it.
fn enters(count: u64, lang: Lang) -> String {
    match count {
        0 => lang.pick("enters", "进入").to_owned(),
        count => text!(lang, "trace-enters-occupied", count),
    }
}

fn outcome(code: u64, lang: Lang) -> &'static str {
    let Some(outcome) = Outcome::from_code(code) else {
        return lang.pick("unrecognized outcome", "无法识别的结果");
    };
    let chinese = match outcome {
        Outcome::Granted => "成功",
        Outcome::Denied => "未获得锁",
        Outcome::Refused => "被拒绝",
        Outcome::Error => "出错",
        Outcome::Unknown => "结果未知",
        Outcome::Cancelled => "已取消",
    };
    lang.pick(outcome.name(), chinese)
}
