//! The parts of the time that explain a rate or a latency.
//!
//! Waiting for a worker or for a held key is a symptom. Its source is the time for which a request
//! occupies a worker, or the length of one turn of the key, so those are looked at first.

use itertools::Itertools as _;
use text::lang::{Lang, tr};
use text::order::Ordered;

use crate::comparison::pace::masks_lock_speed;
use crate::metrics::account::Account;
use crate::metrics::account::key::KeyPart;
use crate::metrics::account::request::RequestPart;
use crate::run::CellResult;
use crate::run::difference::{PartChange, Scope};
use crate::run::latency::Latency;
use crate::run::metric::Metric;
use crate::run::wording::duration;
use crate::stats::percentiles::Percentile;

/// A share above this is most of a whole.
const MOST: f64 = 0.5;
/// A part is named only if it has this share of a change.
const NAMED_SHARE_MIN: f64 = 0.3;
/// The most parts that are named for a change.
const NAMED_MAX: usize = 2;
/// A relative change of a metric below this needs no explanation.
pub(super) const EFFECT_MIN: f64 = 0.02;
/// Under open-loop load a queue amplifies its source, so a relative change of the source by this
/// much explains any change of latency.
const AMPLIFIED_CHANGE: f64 = 0.1;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Part {
    Key(KeyPart),
    Request(RequestPart),
}

const WORKER: Part = Part::Request(RequestPart::Worker);
const RELEASE: Part = Part::Request(RequestPart::Release);
const FREE_WANTED: Part = Part::Key(KeyPart::FreeWanted);
const KEY_HELD: Part = Part::Request(RequestPart::KeyHeld);

impl Part {
    /// Its name as a message.
    fn name(self, cell: &CellResult) -> String {
        match self {
            Self::Key(part) => part.name(),
            Self::Request(part) => part.name(cell.head.is_application()),
        }
    }
}

/// A span of time, and the parts of it that are looked at.
#[derive(Debug, Clone)]
struct Span {
    scope: Scope,
    parts: Vec<Part>,
}

impl Span {
    /// The span that `metric` measures, or whose length sets it.
    fn of(metric: Metric) -> Option<Self> {
        let of_request = |scope, parts: &[RequestPart]| {
            Some(Self { scope, parts: parts.iter().copied().map(Part::Request).collect() })
        };
        let scope_of = |rank| match rank {
            Percentile::P50 | Percentile::P90 | Percentile::P95 => Scope::Request,
            Percentile::P99 | Percentile::P999 | Percentile::Max => Scope::Slowest,
        };

        if is_rate(metric) {
            return of_request(Scope::Request, &RequestPart::ALL);
        }
        if let Metric::SloAttainment | Metric::TimeoutShare | Metric::Goodput = metric {
            return of_request(Scope::Slowest, &RequestPart::ALL);
        }

        match metric.latency()? {
            (Latency::Response, at) => of_request(scope_of(at), &RequestPart::ALL),
            (Latency::Wait, at) => {
                of_request(scope_of(at), &[RequestPart::KeyHeld, RequestPart::KeyFree])
            }
            // The slowest requests need not have the longest holds.
            (Latency::Hold, _) => {
                of_request(Scope::Request, &[RequestPart::Work, RequestPart::RoundTrips])
            }
            _ => None,
        }
    }

    fn turn() -> Self {
        let parts = [KeyPart::Work, KeyPart::RoundTrips, KeyPart::Blocked, KeyPart::FreeWanted];
        Self { scope: Scope::Turn, parts: parts.map(Part::Key).into() }
    }

    /// The time for which the mean request occupies a worker.
    fn service() -> Self {
        let parts = RequestPart::ALL.into_iter().map(Part::Request);
        Self { scope: Scope::Request, parts: parts.filter(|part| *part != WORKER).collect() }
    }

    /// The length of `part` in microseconds; 0 if it was not measured.
    fn part_us(&self, account: &Account, part: Part) -> f64 {
        match part {
            Part::Key(part) => account.busiest_key.map_or(0.0, |key| key.turn_us(part)),
            Part::Request(part) if self.scope == Scope::Slowest => account.slowest.part_us(part),
            Part::Request(part) => account.requests.part_us(part),
        }
    }

    fn total_us(&self, account: &Account) -> f64 {
        self.parts.iter().map(|part| self.part_us(account, *part)).sum()
    }

    /// The part that takes most of the span in `account`, if one does.
    fn dominant(&self, account: &Account) -> Option<Part> {
        let most = MOST * self.total_us(account);
        self.parts.iter().copied().find(|part| self.part_us(account, *part) > most)
    }
}

const fn is_rate(metric: Metric) -> bool {
    matches!(metric, Metric::Served | Metric::Throughput)
}

fn is_key_busy(account: &Account) -> bool {
    account.busiest_key.is_some_and(|key| key.busy() > MOST)
}

/// The accounts of the two cells that are compared.
struct Accounts<'a> {
    base: &'a Account,
    candidate: &'a Account,
}

impl Accounts<'_> {
    /// `span` with only the parts that make up most of its change, the largest first. `None` unless
    /// the logarithm of its candidate / base has the sign of `least`, and at least its size.
    fn changed(&self, span: &Span, least: f64) -> Option<Span> {
        let before = span.total_us(self.base);
        let after = span.total_us(self.candidate);
        let is_enough = before > 0.0 && after > 0.0 && (after / before).ln() / least >= 1.0;
        if !is_enough {
            return None;
        }

        let share = |part: &Part| {
            (span.part_us(self.candidate, *part) - span.part_us(self.base, *part))
                / (after - before)
        };
        let large = span.parts.iter().copied().filter(|part| share(part) >= NAMED_SHARE_MIN);
        let parts = large.ordered_by(|a, b| share(b).total_cmp(&share(a))).take(NAMED_MAX);
        let parts = parts.collect_vec();

        let explained: f64 = parts.iter().map(share).sum();
        (explained > MOST).then_some(Span { scope: span.scope, parts })
    }

    /// Follows the `changed` parts to the source of their queue, as far as that changed by `least`.
    fn source(&self, mut changed: Span, least: f64) -> Span {
        for (queue, source) in [(WORKER, Span::service()), (KEY_HELD, Span::turn())] {
            if changed.parts.first() == Some(&queue)
                && let Some(found) = self.changed(&source, least)
            {
                changed = found;
            }
        }
        changed
    }

    /// A key counts as free from the call of its release, so a slower release can be why it is free
    /// for longer. Names the release if that has most of such a change.
    fn or_release(&self, changed: Span) -> Span {
        let release = Span { scope: Scope::Request, parts: vec![RELEASE] };
        let growth = |span: &Span| span.total_us(self.candidate) - span.total_us(self.base);
        if changed.parts == [FREE_WANTED] && growth(&release) / growth(&changed) > MOST {
            return release;
        }
        changed
    }
}

/// The parts of the time that explain why `metric` is `ratio` times as high in `candidate` as in
/// `base`; `None` if none does.
pub(super) fn changed_parts(
    base: &CellResult,
    candidate: &CellResult,
    metric: Metric,
    ratio: f64,
) -> Option<Vec<PartChange>> {
    let span = Span::of(metric)?;
    let accounts = Accounts {
        base: base.time_account.as_deref()?,
        candidate: candidate.time_account.as_deref()?,
    };

    // An account without round trips counts them as work, so its parts differ from the other's.
    let has_round_trips = |account: &Account| account.requests.round_trips_us.is_some();
    let is_comparable = has_round_trips(accounts.base) == has_round_trips(accounts.candidate);
    let is_paced = is_rate(metric) && masks_lock_speed(base) && masks_lock_speed(candidate);
    let slowdown = if metric.more_is_better() { -ratio.ln() } else { ratio.ln() };
    if !is_comparable || is_paced || slowdown.abs() < EFFECT_MIN {
        return None;
    }

    // The time must change by most of what the metric does.
    let least = MOST * slowdown;
    let [before, after] = [&base.head.options, &candidate.head.options];
    let is_amplified = !is_rate(metric)
        && accounts.candidate.evidence.open_load
        && before.load == after.load
        && before.clients == after.clients;
    let least_of_source =
        if is_amplified { least.clamp(-AMPLIFIED_CHANGE, AMPLIFIED_CHANGE) } else { least };

    let queues_for_key = span.parts.contains(&KEY_HELD)
        && is_key_busy(accounts.base)
        && is_key_busy(accounts.candidate);
    let of_turn =
        if queues_for_key { accounts.changed(&Span::turn(), least_of_source) } else { None };
    let changed = accounts.or_release(match of_turn {
        Some(changed) => changed,
        None => accounts.source(accounts.changed(&span, least)?, least_of_source),
    });

    let each = changed.parts.iter().map(|part| PartChange {
        scope: changed.scope,
        part: part.name(candidate),
        base_us: changed.part_us(accounts.base, *part),
        candidate_us: changed.part_us(accounts.candidate, *part),
    });
    Some(each.collect())
}

/// A clause on the part that takes most of the time behind `metric` in `cell`. If that is a queue
/// for a busy key, a second one is about a turn of the key.
pub(super) fn dominant_parts(cell: &CellResult, metric: Metric, lang: Lang) -> Option<String> {
    let span = Span::of(metric)?;
    let account = cell.time_account.as_deref()?;
    let clause = |span: &Span| {
        let part = span.dominant(account)?;
        let scope = span.scope.phrase(lang);
        let name = lang.show(&part.name(cell));
        let time = duration(span.part_us(account, part));
        let total = duration(span.total_us(account));
        Some(tr!(
            lang,
            "{scope}, \"{name}\" takes {time} of {total}",
            "{scope}，“{name}”占 {total} 中的 {time}"
        ))
    };

    if is_rate(metric) {
        return match (masks_lock_speed(cell), is_key_busy(account)) {
            (true, _) => None,
            (false, true) => clause(&Span::turn()),
            (false, false) => clause(&Span::service()),
        };
    }

    let is_queue = [WORKER, KEY_HELD].contains(&span.dominant(account)?);
    let source = if is_queue && is_key_busy(account) { clause(&Span::turn()) } else { None };
    Some(clause(&span).into_iter().chain(source).join(lang.pick("; ", "；")))
}
