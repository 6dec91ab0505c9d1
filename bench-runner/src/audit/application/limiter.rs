//! The checks of a rate limiter. Each case has a user of its own.

use std::time::Duration;

use anyhow::Result;
use futures_util::future::join_all;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::history::verdict::ViolationKind;
use results::internal::http::{Limiting, Quota};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::time::{Instant, sleep_until};
use traffic::proxy::condition::Condition;
use workloads::internal::Terms;

use crate::application::client::Asked;
use crate::application::commands::Verb;
use crate::application::wire::{Recording, Sent, Target};
use crate::audit::application::check::Check;
use crate::audit::application::ending::{Ending, Events, Failure, Need};
use crate::audit::application::holder::{Hold, Holder, patience};
use crate::audit::application::lock_state::{look, shown};
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::{Case, Stage, reset};

pub(super) const CHECKS: &[Check] = &[
    Check::new("limiter.quota", |stage, profile| {
        Box::pin(Limiter::new(stage, Some(profile)).shared())
    })
    .or_by_replies(|stage| Box::pin(Limiter::new(stage, None).shared())),
    Check::new("limiter.interleaved", |stage, profile| {
        Box::pin(Limiter::new(stage, Some(profile)).interleaved(profile))
    })
    .after(&["limiter.quota"]),
    Check::new("limiter.edge", |stage, profile| {
        Box::pin(Limiter::new(stage, Some(profile)).edge())
    })
    .or_by_replies(|stage| Box::pin(Limiter::new(stage, None).edge()))
    .after(&["limiter.quota"]),
    Check::new("limiter.server-down", |stage, profile| {
        Box::pin(Limiter::new(stage, Some(profile)).server_down(profile))
    }),
    Check::new("limiter.crash", |stage, profile| Box::pin(crash(stage, profile))),
];

/// The longest window that is waited for.
const WINDOW_MAX: Duration = Duration::from_mins(1);

/// The most requests of one burst, and the most of them in flight on one instance.
const REQUESTS_MAX: u32 = 10_000;
const AT_ONCE_MAX: u32 = 8;

/// When the first burst of each user comes, in windows after their first request. With a second burst
/// [`BURSTS_APART`] later, every possible edge lies between the bursts of one user.
const PHASES: [f64; 4] = [0.1, 0.35, 0.6, 0.85];
const BURSTS_APART: f64 = 0.3;

struct Limiter<'a, 'b> {
    stage: &'a Stage<'b>,
    profile: Option<&'a Profile>,
    quota: Quota,
}

const fn window(quota: &Quota) -> Duration {
    Duration::from_nanos(quota.window_ns)
}

/// A case in which no request was limited has not tested the quota.
fn pass_if_limited(events: &Events, situation: Code, need: Need) -> Ending {
    let [admitted, limited] = [Reply::Granted, Reply::Refused]
        .map(|reply| events.requests.iter().filter(|request| request.outcome == reply).count());
    let proof = events.prove(
        [situation.into(), Code::AdmittedAndLimited.with([admitted, limited])],
        [need, Need::Reply(Reply::Refused)],
    );
    Ending::pass_or(
        proof,
        if admitted.min(limited) == 0 { Code::NeverLimited } else { Code::StepNotReached },
    )
}

fn quota_of(stage: &Stage<'_>) -> Quota {
    let Terms::Limit { quota, .. } = stage.client.workload.terms else {
        unreachable!("only a limiter has these checks")
    };
    quota
}

fn too_long() -> Ending {
    Ending::not_applicable(Code::WindowTooLong.with([WINDOW_MAX.as_secs()]))
}

/// Sends requests of `user` to `instances` until none is admitted, or clearly too many were.
async fn burst(stage: &Stage<'_>, quota: &Quota, case: &Case, user: u32, instances: &[usize]) {
    let width = instances.len() * (quota.burst / 20).clamp(1, AT_ONCE_MAX) as usize;
    for _ in (0..(3 * quota.burst + 4).min(REQUESTS_MAX)).step_by(width) {
        let asking =
            instances.iter().cycle().take(width).map(|instance| stage.ask(case, *instance, user));
        if !join_all(asking).await.iter().any(Asked::succeeded) {
            return;
        }
    }
}

impl<'a, 'b> Limiter<'a, 'b> {
    fn new(stage: &'a Stage<'b>, profile: Option<&'a Profile>) -> Self {
        Self { stage, profile, quota: quota_of(stage) }
    }

    fn everyone(&self) -> Vec<usize> {
        (0..self.stage.count()).collect()
    }

    /// What single requests show that explains an excess.
    fn causes(&self) -> Option<Message> {
        let Profile { again, user, .. } = self.profile?;
        let sent = &again.recording.sent;
        if sent.iter().all(|sent| !sent.shape.is_change() && sent.shape.is_understood()) {
            return Some(Code::NoLimiterCommand.into());
        }
        let mut pairs = sent.iter().filter(|sent| !sent.key.name.is_empty()).tuple_combinations();
        let (read, _) = pairs.find(|(read, change): &(&Sent, &Sent)| {
            read.shape.verb == Verb::Read && change.shape.is_change() && read.key == change.key
        })?;
        Some(Code::ReadsThenCounts.with([shown(self.stage, &read.key).replace(user, "{{user}}")]))
    }

    /// The sentence for an excess over `quota` in `events`.
    fn violation(&self, quota: &Quota, events: &Events) -> Option<Message> {
        let users = self
            .stage
            .client
            .briefing
            .users
            .names(events.requests.iter().map(|request| request.buyer));
        let what = self.quota.describe(&quota.excess(&events.requests, 0)?, &users);
        Some(Code::Violated.with([ViolationKind::OverAdmission.name(), &what]))
    }

    /// Judges the case that `play` plays for a new user. An edge of fixed windows explains up to twice
    /// the limit, but not for two users within one window.
    async fn judge(
        &self,
        situation: Code,
        need: Need,
        play: impl AsyncFn() -> Result<Events>,
    ) -> Result<Ending> {
        let (began, events) = (Moment::now(), play().await?);
        let defect = |what: &[Message]| {
            events.fail(
                Failure::Defect,
                [&[situation.into()], what, self.causes().as_slice()].concat(),
            )
        };
        if let Some(what) = self.violation(&self.quota, &events) {
            return Ok(defect(&[what]));
        }
        let strict = Quota { algorithm: Limiting::SlidingWindow, ..self.quota };
        let is_fixed = self.quota.algorithm == Limiting::FixedWindow;
        if let Some(what) = self.violation(&strict, &events).filter(|_| is_fixed)
            && self.violation(&strict, &play().await?).is_some()
        {
            return Ok(if Moment::now().since(began) < window(&self.quota) {
                defect(&[what, Code::SeenTwice.into()])
            } else {
                events.fail(
                    Failure::Inconclusive,
                    vec![situation.into(), Code::EdgeNotExcluded.into()],
                )
            });
        }
        Ok(pass_if_limited(&events, situation, need))
    }

    async fn shared(self) -> Result<Ending> {
        let Self { stage, quota, .. } = &self;
        let play = async || {
            let mut case = stage.offer(1, 0).await?;
            burst(stage, quota, &case, stage.buyer(), &self.everyone()).await;
            stage.close(&mut case).await
        };
        let ending = self.judge(Code::UserAsksAll, Need::Reply(Reply::Granted), play).await?;
        if ending.outcome() == Outcome::Pass {
            return Ok(ending);
        }
        Ok(ending.with_timeline(
            self.profile.map_or(&Recording::default(), |profile| &profile.again.recording),
        ))
    }

    /// Holds back each change of a user's first and second request, while they use up their quota.
    async fn interleaved(self, profile: &Profile) -> Result<Ending> {
        let mut best = None;
        for (earlier, trace) in (0..self.quota.burst).zip([&profile.first, &profile.again]) {
            for step in trace.changes() {
                let play =
                    async || Box::pin(self.race(profile, earlier, step.target.clone())).await;
                let ending =
                    self.judge(Code::LimiterHeld, Need::Event(Code::RivalCame), play).await?;
                match ending.outcome() {
                    Outcome::Pass => best = Some(ending),
                    _ if ending.says(&[Code::StepNotReached]) => best = best.or(Some(ending)),
                    _ => return Ok(ending),
                }
            }
        }
        Ok(best.unwrap_or_else(|| Ending::not_applicable(Code::UsesNoServer)))
    }

    /// Holds back the command `step` of the request that follows `earlier` ones.
    async fn race(&self, profile: &Profile, earlier: u32, step: Target) -> Result<Events> {
        let Self { stage, quota, .. } = self;
        let (mut case, user, others) = (stage.offer(1, 0).await?, stage.buyer(), [stage.other(0)]);
        for _ in 0..earlier {
            stage.ask(&case, 0, user).await;
        }
        let bursting = async |holder: Holder| {
            holder
                .deliver_after(
                    stage,
                    patience(profile),
                    Moment::NEVER,
                    burst(stage, quota, &case, user, &others),
                )
                .await;
            Ok(())
        };
        Hold { case: &case, user, step }.run(stage, profile, bursting).await?;
        burst(stage, quota, &case, user, &others).await;
        stage.close(&mut case).await
    }

    async fn edge(self) -> Result<Ending> {
        let (Self { stage, quota, .. }, length) = (&self, window(&self.quota));
        if length > WINDOW_MAX {
            return Ok(too_long());
        }
        let (blank, everyone) = (stage.offer(1, 0).await?, self.everyone());
        let playing = PHASES.map(async |phase| {
            let (case, user, began) = (blank.clone(), stage.buyer(), Instant::now());
            stage.ask(&case, 0, user).await;
            for at in [phase, phase + BURSTS_APART] {
                sleep_until(began + length.mul_f64(at)).await;
                burst(stage, quota, &case, user, &everyone).await;
            }
            case
        });
        let (cases, mut endings) = (join_all(playing).await, Vec::new());
        let recording = stage.wire.end_recording().without_traffic();
        for mut case in cases {
            let events =
                Events { requests: stage.settle(&mut case).await?, recording: recording.clone() };
            if let Some(what) = self.violation(quota, &events) {
                let messages = [Code::BurstsAtEdge.into(), what].into_iter().chain(self.causes());
                return Ok(events.fail(Failure::Defect, messages.collect()));
            }
            endings.push(pass_if_limited(&events, Code::BurstsAtEdge, Need::Reply(Reply::Granted)));
        }
        Ok(endings
            .into_iter()
            .find_or_first(|ending| ending.outcome() != Outcome::Pass)
            .unwrap_or_else(Ending::unreached))
    }

    /// Says what the limiter does without its server.
    async fn server_down(self, profile: &Profile) -> Result<Ending> {
        let stage = self.stage;
        let Some(server) = profile.lock_server() else {
            return Ok(Ending::not_applicable(Code::UsesNoServer));
        };
        let (mut case, situation) =
            (stage.offer(1, 0).await?, Code::ServerResets.with([server.backend_name()]));
        stage.note(None, situation.clone());
        stage.set(server, &reset());
        let asked = stage.ask_in_time(&case, 0, stage.buyer()).await;
        stage.set(server, &Condition::default());
        let way = if asked.is_some_and(|asked| asked.succeeded()) {
            Code::FailsOpen
        } else {
            Code::FailsClosed
        };
        Ok(stage.close(&mut case).await?.fail(Failure::Inherent, vec![situation, way.into()]))
    }
}

/// Kills an instance before each command that follows the first change of a user's first request. The
/// user then uses up their quota, and must be admitted in a later window.
async fn crash(stage: &mut Stage<'_>, profile: &Profile) -> Result<Ending> {
    let quota = quota_of(stage);
    let on_redis = profile.first.steps().filter(|step| step.shape.backend == BackendKind::Redis);
    let steps = on_redis.skip_while(|step| !step.shape.is_change()).skip(1).collect_vec();
    if steps.is_empty() {
        return Ok(Ending::not_applicable(Code::OneCommand));
    }
    if window(&quota) > WINDOW_MAX {
        return Ok(too_long());
    }
    let mut victims = Vec::new();
    for step in steps.into_iter().map(|step| step.target) {
        let (mut case, user) = (stage.offer(1, 0).await?, stage.buyer());
        let Some(killed) = (Hold { case: &case, user, step }).kill(stage, profile).await? else {
            return Ok(Ending::unreached());
        };
        burst(stage, &quota, &case, user, &[stage.other(killed.instance)]).await;
        victims.push((stage.close(&mut case).await?, case, user, Instant::now()));
        stage.restart(killed.instance).await?;
    }
    let mut proof = None;
    for (mut events, case, user, since) in victims {
        let mut endless = None;
        for key in events
            .recording
            .sent
            .iter()
            .filter(|sent| sent.shape.is_change())
            .map(|sent| &sent.key)
            .unique()
        {
            endless = endless.or(look(stage, key).await?.filter(|counter| counter.ttl.is_none()));
        }
        // A limiter may weigh the previous window too.
        sleep_until(since + window(&quota).mul_f64(2.1)).await;
        stage.wire.start_recording();
        let later = stage.ask(&case, 0, user).await.request;
        events.recording.steps.extend(stage.wire.end_recording().steps);
        events.requests = vec![later];
        if later.outcome == Reply::Refused {
            let cause =
                endless.map(|counter| Code::CounterWithoutTtl.with([shown(stage, &counter.key)]));
            let messages = [
                Code::KilledInLimiter.into(),
                Code::StaysLimited.with([since.elapsed().as_millis()]),
            ];
            return Ok(events.fail(Failure::Defect, messages.into_iter().chain(cause).collect()));
        }
        proof = events.prove(
            [Code::KilledInLimiter, Code::AdmittedAgain].map(Message::from),
            [Need::Event(Code::Crashed), Need::Reply(Reply::Granted)],
        );
        if proof.is_none() {
            break;
        }
    }
    Ok(Ending::pass_or(proof, Code::NoRival))
}
