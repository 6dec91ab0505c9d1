//! A client with many threads and many keys. The other checks make too few calls to exhaust a pool.

use agents::agent::directed::protocol::Answer;
use futures_util::future::try_join_all;
use itertools::Itertools as _;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::checks::check::{Check, Need, Phase, Premise};
use crate::checks::steps::{RECOVERS_WITHIN, ms};
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Hold};
use crate::rig::stop::{Checked, Harm, Stop};

// These run alone and last, because a pool that they exhaust may serve a whole process.
pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::AcquireCrowd, &[], |rig| Box::pin(timeouts(rig)))
        .given(&[Premise::GivesUp])
        .during(Phase::Alone),
    Check::new(PropertyId::AcquireCrowd, &[Need::Lease], |rig| Box::pin(overruns(rig)))
        .given(&[Premise::LeaseEnds])
        .during(Phase::Alone),
    Check::new(PropertyId::AcquireCrowd, &[Need::Renewal, Need::Lease], |rig| {
        Box::pin(renewals(rig))
    })
    .given(&[Premise::GivesUp, Premise::Renews])
    .during(Phase::Alone),
];

/// More than the ten connections that many pools have by default.
const THREADS: u32 = 12;
/// How often each thread of `B` waits at least.
const ROUNDS: u32 = 6;
const WAIT: Ask = Ask::LONG.waiting(ms(200));
/// The suffix of a key that nobody holds.
const FREE: &str = ":free";

/// The thread of `A` that holds a key, and that of `B` which wants it.
struct Contest {
    holder: Actor,
    hold: Hold,
    waiter: Actor,
}

/// The clients of a crowded case, and the keys that `A` has got.
struct Crowd {
    a: Actor,
    b: Actor,
    contests: Vec<Contest>,
}

async fn timeouts(rig: &Rig<'_>) -> Checked {
    let crowd = Crowd::holding(rig, Trigger::NoFault, Code::Crowded, Ask::LONG).await?;
    crowd.waits(rig, Moment::now()).await?;
    crowd.goes_on(rig).await
}

async fn overruns(rig: &Rig<'_>) -> Checked {
    let ask = Ask::lease(rig.short());
    let crowd = Crowd::holding(rig, Trigger::SlowRequest, Code::CrowdOverran, ask).await?;
    sleep(rig.short_hold() + ms(200)).await;
    crowd.goes_on(rig).await
}

async fn renewals(rig: &Rig<'_>) -> Checked {
    let lease = rig.session.get();
    let crowd = Crowd::holding(rig, Trigger::NoFault, Code::Crowded, Ask::renewed(lease)).await?;
    crowd.waits(rig, Moment::now() + rig.measured(lease * 3 / 2)).await?;
    crowd.goes_on(rig).await
}

impl Crowd {
    /// Lets each thread of `A` acquire a key of its own. A pool may rightly be too small for all.
    async fn holding(rig: &Rig<'_>, trigger: Trigger, what: Code, ask: Ask) -> Checked<Self> {
        rig.threads.set(THREADS);
        let names = (0..THREADS).map(|index| format!(":{index:02}")).chain([FREE.to_owned()]);
        let names = names.collect_vec();
        let [a, b] = rig.case_with(trigger, vec![what.with([THREADS])], &names).await?;

        let began = Moment::now();
        let ask = ask.waiting(ms(500));
        let acquiring = (0..THREADS).zip(&names).map(async |(index, name)| {
            let holder = a.thread(index).on(name);
            let hold = holder.hold(ask, &holder.acquire(ask).await?);
            Checked::Ok(hold.map(|hold| Contest { holder, hold, waiter: b.thread(index).on(name) }))
        });
        let contests = try_join_all(acquiring).await?.into_iter().flatten().collect_vec();
        if contests.is_empty() {
            return Err(Stop::undecided(Code::FreeKeyDenied.with([a.name()])));
        }
        rig.journal.sum_up(began, "A", Code::HoldsKeys.with([contests.len()]));
        Ok(Self { a, b, contests })
    }

    /// Lets the threads of `B` wait again and again, at least `until` then. A call that fails ends
    /// that, but only what follows shows whether it was a defect.
    async fn waits(&self, rig: &Rig<'_>, until: Moment) -> Checked {
        let began = Moment::now();
        let mut timeouts = 0;
        for round in 1.. {
            let waiting = self.contests.iter().map(|contest| contest.waiter.acquire(WAIT));
            let replies = try_join_all(waiting).await?;
            for (Contest { hold, waiter, .. }, reply) in self.contests.iter().zip(&replies) {
                if let Answer::Granted(_) = reply.answer {
                    return Err(hold.overlap(&waiter.name(), reply.returned));
                }
            }

            let denials = replies.iter().filter(|reply| reply.answer == Answer::Denied).count();
            timeouts += denials;
            rig.journal.sum_up(began, "B", Code::WaitsTimedOut.with([timeouts]));
            if denials < replies.len() || round >= ROUNDS && Moment::now() > until {
                break;
            }
        }
        Ok(())
    }

    /// Releases all keys, and expects both clients to get one that nobody has used.
    async fn goes_on(&self, rig: &Rig<'_>) -> Checked {
        let began = Moment::now();
        try_join_all(self.contests.iter().map(|contest| contest.holder.release())).await?;
        rig.journal.sum_up(began, "A", Code::ReleasedKeys.with([self.contests.len()]));

        for client in [self.b.on(FREE), self.a.on(FREE)] {
            if client.poll(Ask::LONG, Moment::now() + RECOVERS_WITHIN).await?.is_err() {
                let stuck = Code::StuckAfterCrowd.with([client.name()]);
                return Err(Stop::suspect(Harm::Blocked, stuck));
            }
            client.give_up().await?;
        }
        Ok(())
    }
}
