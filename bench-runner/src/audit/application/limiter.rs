//! The checks of a rate limiter. Each case has a user of its own.

use std::cell::Cell;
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
use tokio::time::{Instant, sleep_until, timeout};
use traffic::proxy::condition::Condition;

use crate::application::commands::Verb;
use crate::application::storefront::Asked;
use crate::application::wire::{Recording, Sent, Target};
use crate::audit::application::anatomy::Anatomy;
use crate::audit::application::holder::{Hold, Holder, patience};
use crate::audit::application::lock_state::{look, shown};
use crate::audit::application::stage::{Case, Closed, Ending, Stage, reset};

/// The longest window that is waited for.
const WINDOW_MAX: Duration = Duration::from_mins(1);

/// The most requests of one burst, and the most of them in flight on one instance.
const REQUESTS_MAX: u32 = 10_000;
const AT_ONCE_MAX: u32 = 8;

/// When the first burst of each user comes, in windows after their first request. With a second burst
/// [`BURSTS_APART`] later, every possible edge lies between the bursts of one user.
const PHASES: [f64; 4] = [0.1, 0.35, 0.6, 0.85];
const BURSTS_APART: f64 = 0.3;

pub(super) struct Limiter<'a, 'b> {
    pub(super) stage: &'a Stage<'b>,
    pub(super) anatomy: Option<&'a Anatomy>,
    pub(super) quota: Quota,
}

const fn window(quota: &Quota) -> Duration {
    Duration::from_nanos(quota.window_ns)
}

/// A case in which no request was limited has not tested the quota.
fn pass_if_limited(closed: &Closed) -> Ending {
    if closed.requests.iter().any(|it| it.outcome == Reply::Refused) {
        Ending::PASS
    } else {
        Ending::of(Outcome::Inconclusive, Code::NeverLimited.into())
    }
}

fn too_long() -> Ending {
    Ending::of(Outcome::NotApplicable, Code::WindowTooLong.with([WINDOW_MAX.as_secs()]))
}

/// Sends requests of `user` to `instances` until none is admitted, or clearly too many were.
async fn burst(stage: &Stage<'_>, quota: &Quota, case: &Case, user: u32, instances: &[usize]) {
    let width = instances.len() * (quota.burst / 20).clamp(1, AT_ONCE_MAX) as usize;
    for _ in (0..(3 * quota.burst + 4).min(REQUESTS_MAX)).step_by(width) {
        let asking = instances.iter().cycle().take(width).map(|it| stage.ask(case, *it, user));
        if !join_all(asking).await.iter().any(Asked::succeeded) {
            return;
        }
    }
}

impl Limiter<'_, '_> {
    fn everyone(&self) -> Vec<usize> {
        (0..self.stage.count()).collect()
    }

    /// What single requests show that explains an excess.
    fn causes(&self) -> Option<Message> {
        let Anatomy { again, user, .. } = self.anatomy?;
        let sent = &again.recording.sent;
        if sent.iter().all(|it| !it.shape.is_change() && it.shape.verb != Verb::Unknown) {
            return Some(Code::NoLimiterCommand.into());
        }
        let mut pairs = sent.iter().filter(|it| !it.key.is_empty()).tuple_combinations();
        let (read, _) = pairs.find(|(read, change): &(&Sent, &Sent)| {
            read.shape.verb == Verb::Read && change.shape.is_change() && read.key == change.key
        })?;
        Some(Code::ReadsThenCounts.with([shown(self.stage, &read.key).replace(user, "{{user}}")]))
    }

    /// The sentence for an excess over `quota` in `closed`.
    fn violation(&self, quota: &Quota, closed: &Closed) -> Option<Message> {
        let what = self.quota.describe(&quota.excess(&closed.requests, 0)?);
        Some(Code::Violated.with([ViolationKind::OverAdmission.name(), &what]))
    }

    /// Judges the case that `play` plays for a new user. An edge of fixed windows explains up to twice
    /// the limit, but not for two users within one window.
    async fn judge(
        &self,
        situation: Code,
        play: impl AsyncFn() -> Result<Closed>,
    ) -> Result<Ending> {
        let (began, closed) = (Moment::now(), play().await?);
        let defect = |what: &[Message]| {
            closed.with(
                Outcome::Defect,
                [&[situation.into()], what, self.causes().as_slice()].concat(),
            )
        };
        if let Some(what) = self.violation(&self.quota, &closed) {
            return Ok(defect(&[what]));
        }
        let strict = Quota { algorithm: Limiting::SlidingWindow, ..self.quota };
        let is_fixed = self.quota.algorithm == Limiting::FixedWindow;
        if let Some(what) = self.violation(&strict, &closed).filter(|_| is_fixed)
            && self.violation(&strict, &play().await?).is_some()
        {
            return Ok(if Moment::now().since(began) < window(&self.quota) {
                defect(&[what, Code::SeenTwice.into()])
            } else {
                closed.with(
                    Outcome::Inconclusive,
                    vec![situation.into(), Code::EdgeNotExcluded.into()],
                )
            });
        }
        Ok(pass_if_limited(&closed))
    }

    pub(super) async fn shared(&self) -> Result<Ending> {
        let Self { stage, quota, .. } = self;
        let play = async || {
            let case = stage.offer(1, 0).await?;
            burst(stage, quota, &case, stage.buyer(), &self.everyone()).await;
            stage.close(case).await
        };
        let ending = self.judge(Code::UserAsksAll, play).await?;
        Ok(ending
            .with_timeline(self.anatomy.map_or(&Recording::default(), |it| &it.again.recording)))
    }

    /// Holds back each change of a user's first and second request, while they use up their quota.
    pub(super) async fn interleaved(&self, anatomy: &Anatomy) -> Result<Ending> {
        let (mut ending, reached) = (Ending::not_applicable(Code::UsesNoServer), Cell::new(false));
        for (earlier, trace) in [(0, &anatomy.first), (1, &anatomy.again)] {
            for (_, step) in
                trace.steps().filter(|it| it.0.is_change() && earlier < self.quota.burst)
            {
                let play =
                    async || Box::pin(self.race(anatomy, earlier, step.clone(), &reached)).await;
                ending = self.judge(Code::LimiterHeld, play).await?;
                if ending.outcome != Outcome::Pass {
                    return Ok(ending);
                }
            }
        }
        Ok(if ending.outcome == Outcome::Pass && !reached.get() {
            Ending::unreached()
        } else {
            ending
        })
    }

    /// Sets `reached` if the request that follows `earlier` ones sends the command `step`.
    async fn race(
        &self,
        anatomy: &Anatomy,
        earlier: u32,
        step: Target,
        reached: &Cell<bool>,
    ) -> Result<Closed> {
        let Self { stage, quota, .. } = self;
        let (case, user, others) = (stage.offer(1, 0).await?, stage.buyer(), [stage.other(0)]);
        for _ in 0..earlier {
            stage.ask(&case, 0, user).await;
        }
        let bursting = async |holder: Holder| {
            holder
                .deliver_after(stage, patience(anatomy), burst(stage, quota, &case, user, &others))
                .await;
            reached.set(true);
            Ok(())
        };
        Hold { case: &case, user, step }.run(stage, anatomy, bursting).await?;
        burst(stage, quota, &case, user, &others).await;
        stage.close(case).await
    }

    pub(super) async fn edge(&self) -> Result<Ending> {
        let (Self { stage, quota, .. }, length) = (self, window(&self.quota));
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
        let mut ending = Ending::PASS;
        for case in join_all(playing).await {
            let closed = stage.close(case).await?;
            if let Some(what) = self.violation(quota, &closed) {
                let messages = [Code::BurstsAtEdge.into(), what].into_iter().chain(self.causes());
                return Ok(Ending {
                    outcome: Outcome::Defect,
                    messages: messages.collect(),
                    timeline: Vec::new(),
                });
            }
            ending = pass_if_limited(&closed);
        }
        Ok(ending)
    }

    /// Says what the limiter does without its server.
    pub(super) async fn server_down(&self, anatomy: &Anatomy) -> Result<Ending> {
        let stage = self.stage;
        let Some(server) = anatomy.lock_server() else {
            return Ok(Ending::not_applicable(Code::UsesNoServer));
        };
        let (case, situation) =
            (stage.offer(1, 0).await?, Code::ServerResets.with([server.backend_name()]));
        stage.note(None, situation.clone());
        stage.set(server, &reset());
        let asked =
            timeout(stage.front.workload.timeout(), stage.ask(&case, 0, stage.buyer())).await;
        stage.set(server, &Condition::default());
        let way =
            if asked.is_ok_and(|it| it.succeeded()) { Code::FailsOpen } else { Code::FailsClosed };
        stage
            .unless_stuck(
                stage.close(case).await?.with(Outcome::Inherent, vec![situation, way.into()]),
            )
            .await
    }
}

/// Whether `ending` blames a race between the limiter's commands, which has a check of its own.
pub(super) fn is_race(ending: &Ending) -> bool {
    ending.messages.iter().any(|message| message.code == Code::ReadsThenCounts)
}

/// Kills an instance before each command that follows the first change of a user's first request. The
/// user then uses up their quota, and must be admitted in a later window.
pub(super) async fn crash(
    stage: &mut Stage<'_>,
    anatomy: &Anatomy,
    quota: Quota,
) -> Result<Ending> {
    let on_redis = anatomy.first.steps().filter(|it| it.0.backend == BackendKind::Redis);
    let steps = on_redis.skip_while(|it| !it.0.is_change()).skip(1).collect_vec();
    if steps.is_empty() {
        return Ok(Ending::not_applicable(Code::OneCommand));
    }
    if window(&quota) > WINDOW_MAX {
        return Ok(too_long());
    }
    let mut victims = Vec::new();
    for (_, step) in steps {
        let (case, user) = (stage.offer(1, 0).await?, stage.buyer());
        let Some(killed) = (Hold { case: &case, user, step }).kill(stage, anatomy).await? else {
            return Ok(Ending::unreached());
        };
        burst(stage, &quota, &case, user, &[stage.other(killed.instance)]).await;
        victims.push((stage.close(case.clone()).await?, case, user, Instant::now()));
        stage.restart(killed.instance).await?;
    }
    for (closed, case, user, since) in victims {
        let mut endless = None;
        for key in closed
            .recording
            .sent
            .iter()
            .filter(|it| it.shape.is_change())
            .map(|it| &it.key)
            .unique()
        {
            endless = endless.or(look(stage, key).await?.filter(|it| it.ttl.is_none()));
        }
        // A limiter may weigh the previous window too.
        sleep_until(since + window(&quota).mul_f64(2.1)).await;
        if stage.ask(&case, 0, user).await.request.outcome == Reply::Refused {
            let cause = endless.map(|it| Code::CounterWithoutTtl.with([shown(stage, &it.key)]));
            let messages = [
                Code::KilledInLimiter.into(),
                Code::StaysLimited.with([since.elapsed().as_millis()]),
            ];
            return Ok(closed.with(Outcome::Defect, messages.into_iter().chain(cause).collect()));
        }
    }
    Ok(Ending::PASS)
}
