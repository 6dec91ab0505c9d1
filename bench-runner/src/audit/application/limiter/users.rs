//! What the users of a rate limiter do in a case, and how they get a whole quota for it.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::join_all;
use results::audit::message::Code;
use results::history::event::Outcome as Reply;
use results::history::verdict::ViolationKind;
use results::internal::http::{Excess, Quota};
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::internal::USER;

use crate::application::commands::Verb;
use crate::application::wire::Sent;
use crate::audit::application::ending::{Ending, Events, Failure, Need};
use crate::audit::application::lock_state::{Held, expire_now, keys_of, shown};
use crate::audit::application::measurement::{Counter, Measurement, Repeated};
use crate::audit::application::stage::{Case, Stage};

/// The longest window that is observed.
pub(super) const WINDOW_MAX: Duration = Duration::from_mins(1);

/// The longest wait for a quota, which may take two such windows.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(130);

/// The bounds of the requests, and of the time, within which an instance must limit a user.
const REQUESTS: (u32, u32) = (200, 10_000);
const ASKS_FOR: (Duration, Duration) = (Duration::from_secs(3), Duration::from_secs(30));

/// An excess is proved if edges explain all its repetitions with at most this chance.
const CHANCE_MAX: f64 = 1e-4;
const REPETITIONS_MAX: usize = 12;

pub(super) struct Limiter<'a, 'b> {
    pub(super) stage: &'a Stage<'b>,
    pub(super) quota: Quota,
    /// See `Measurement::can_reset`.
    pub(super) can_reset: bool,
}

pub(super) fn too_long() -> Ending {
    Ending::not_applicable(Code::WindowTooLong.with([WINDOW_MAX.as_secs()]))
}

impl<'a, 'b> Limiter<'a, 'b> {
    pub(super) fn new(stage: &'a Stage<'b>, seen: &Measurement) -> Self {
        Self { stage, quota: seen.quota(), can_reset: seen.can_reset }
    }

    fn has_new_quotas(&self) -> bool {
        !self.quota.is_shared() && self.stage.has_new_buyers()
    }

    /// Whether the user of a new case certainly has a whole quota.
    pub(super) fn begins_whole(&self) -> bool {
        self.has_new_quotas() || self.can_reset || self.quota.refilled_after() <= WAIT_MAX
    }

    /// A new case, and its user.
    pub(super) async fn begin(&self) -> Result<(Case, u32)> {
        let stage = self.stage;
        let is_new = self.has_new_quotas();
        let user = stage.buyer();
        if !is_new && self.can_reset {
            let case = stage.offer(1, 0).await?;
            self.drain(&case, user, 0).await;
            self.expire(&self.counted_in(&case, user).await?).await?;
        } else if !is_new && self.begins_whole() {
            let idle = stage.idle_since((!self.quota.is_shared()).then_some(user));
            sleep((idle + self.quota.refilled_after()).since(Moment::now())).await;
        }
        Ok((stage.offer(1, 0).await?, user))
    }

    /// Lets `user` ask `instance` one request after another. See [`Self::rounds`].
    pub(super) async fn drain(&self, case: &Case, user: u32, instance: usize) -> Option<usize> {
        self.rounds(case, user, &[instance]).await
    }

    /// Lets `user` ask these `instances` at once, again and again until none admits them. Returns the
    /// admissions, unless they were not limited or a request failed at the end.
    pub(super) async fn rounds(
        &self,
        case: &Case,
        user: u32,
        instances: &[usize],
    ) -> Option<usize> {
        let deadline = Moment::now() + (self.quota.window() * 2).clamp(ASKS_FOR.0, ASKS_FOR.1);
        let enough = 3 * self.quota.burst + 4;
        let mut admitted = 0;
        for _ in (0..enough.clamp(REQUESTS.0, REQUESTS.1)).step_by(instances.len()) {
            let round =
                join_all(instances.iter().map(|instance| self.stage.ask(case, *instance, user)))
                    .await;
            match round.iter().filter(|asked| asked.succeeded()).count() {
                0 => {
                    return round
                        .iter()
                        .all(|asked| asked.request.was_answered())
                        .then_some(admitted);
                }
                _ if Moment::now() > deadline => break,
                more => admitted += more,
            }
        }
        None
    }

    /// The commands of one more request of `user`.
    pub(super) async fn commands(&self, case: &Case, user: u32) -> Vec<Sent> {
        let before = self.stage.wire.sent().len();
        self.stage.ask(case, self.stage.other(0), user).await;
        self.stage
            .wire
            .sent_after(before)
            .into_iter()
            .filter(|sent| sent.shape.verb != Verb::Poll)
            .collect()
    }

    /// The keys of the counter of `user`, who is limited.
    pub(super) async fn counted_in(&self, case: &Case, user: u32) -> Result<Vec<Held>> {
        for sent in self.commands(case, user).await.iter().rev() {
            let keys = keys_of(self.stage, sent).await?;
            if !keys.is_empty() {
                return Ok(keys);
            }
        }
        Ok(Vec::new())
    }

    /// The counter with these `keys`, which has seen only the requests of `user` in `case`.
    pub(super) fn counter(&self, keys: &[Held], case: &Case, user: u32) -> Option<Counter> {
        let user = self.stage.client.briefing.users.value(user, USER);
        let requests = case.requests.borrow();
        let is_plain = |held: &Held| {
            let name = String::from_utf8_lossy(&held.key.name);
            let may_be_time = |word: &str| {
                !user.contains(word)
                    && (word.len() >= 16 || word.bytes().filter(u8::is_ascii_digit).count() >= 4)
            };
            let counts = f64::from(self.quota.burst)..=2.0 * requests.len() as f64;
            held.number.is_some_and(|number| counts.contains(&number))
                && !name.split(|sign: char| !sign.is_alphanumeric()).any(may_be_time)
        };
        let age = Moment::now().since(Moment(requests.first()?.sent)) + Duration::from_millis(2);
        let window = self.quota.window();
        let left =
            keys.iter().try_fold(Duration::ZERO, |longest, held| Some(held.ttl?.max(longest)));
        Some(Counter {
            name: shown(self.stage, &keys.first()?.key),
            // It was set at some time during the case.
            ttl: left.map(|left| if (left..=left + age).contains(&window) { window } else { left }),
            is_plain: keys.iter().all(is_plain),
        })
    }

    pub(super) async fn expire(&self, keys: &[Held]) -> Result<()> {
        for held in keys {
            expire_now(self.stage, &held.key).await?;
        }
        Ok(())
    }

    /// Plays a case `at_least` so often, and on until its excess is proved or does not come again.
    pub(super) async fn repeat(
        &self,
        at_least: usize,
        play: impl AsyncFn(&Case, u32) -> Result<()>,
    ) -> Result<Repeated> {
        let mut chance = 1.0;
        let mut count = 0;
        let mut fewest = None::<Repeated>;
        loop {
            let (mut case, user) = self.begin().await?;
            Box::pin(play(&case, user)).await?;
            let events = self.stage.close(&mut case).await?;
            let excess = self.quota.between_edges().excess(&events.requests, 0);
            let certain = self.quota.bound().excess(&events.requests, 0);
            (count, chance) = (
                count + 1,
                chance
                    * excess
                        .map_or(1.0, |excess| excess.chance_of_edge(&self.quota, &events.requests)),
            );
            let mut kept =
                Repeated { events, excess: certain.or(excess), proved_by: certain.and(Some(1)) };
            let rank = |one: &Repeated| {
                (
                    one.events.count(Reply::Refused) == 0,
                    one.excess.is_some(),
                    one.events.count(Reply::Granted),
                )
            };
            kept = fewest
                .take()
                .filter(|earlier| {
                    (earlier.proved_by.is_none(), rank(earlier)) < (certain.is_none(), rank(&kept))
                })
                .unwrap_or(kept);
            kept.proved_by = kept.proved_by.or((chance <= CHANCE_MAX).then_some(count));
            let is_decided = kept.excess.is_none() || kept.proved_by.is_some();
            let is_measured = count >= at_least || kept.events.count(Reply::Refused) == 0;
            if is_decided && is_measured
                || count == REPETITIONS_MAX
                || self.quota.is_shared() && !self.begins_whole()
            {
                return Ok(kept);
            }
            fewest = Some(kept);
        }
    }

    /// The values of the users in `events`, if they are from a file.
    pub(super) fn names(&self, events: &Events) -> BTreeMap<u32, String> {
        self.stage.client.briefing.users.names(events.requests.iter().map(|request| request.buyer))
    }

    /// The defect of this `excess` in a `situation`.
    pub(super) fn over_admission(
        &self,
        situation: Code,
        events: &Events,
        excess: &Excess,
    ) -> Ending {
        let what = excess.describe(&self.quota, &self.names(events));
        events.fail(
            Failure::Defect,
            vec![
                situation.into(),
                Code::Violated.with([ViolationKind::OverAdmission.name(), &what]),
            ],
        )
    }

    /// The result of a `repeated` case. It passes only with its `need`, and if the quota was used up.
    pub(super) fn judge(&self, situation: Code, need: Need, repeated: &Repeated) -> Ending {
        let Repeated { events, excess, proved_by } = repeated;
        match (excess, proved_by) {
            (Some(excess), Some(count)) => self
                .over_admission(situation, events, excess)
                .and((*count > 1).then(|| Code::SeenRepeatedly.with([count]))),
            (Some(_), None) => events
                .fail(Failure::Inconclusive, vec![situation.into(), Code::EdgeNotExcluded.into()]),
            (None, _) => match [Reply::Granted, Reply::Refused].map(|reply| events.count(reply)) {
                [_, 0] => Ending::inconclusive(Code::NeverLimited),
                [0, _] => Ending::inconclusive(Code::QuotaNotWhole),
                counts => {
                    let sentences = [situation.into(), Code::AdmittedAndLimited.with(counts)];
                    Ending::pass_or(
                        events.prove(sentences, [need, Need::Reply(Reply::Refused)]),
                        Code::StepNotReached,
                    )
                }
            },
        }
    }
}
