//! Who may hold a lock at the same time.

use std::num::NonZeroU32;

use agents::agent::directed::protocol::{Answer, Mode};
use proxy::tap::Effect;
use results::audit::Outcome;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use text::audit::Code;

use crate::checks::check::{Check, Need};
use crate::checks::steps::{REQUESTS_MAX, each_request, ms, sleep_until};
use crate::rig::Rig;
use crate::rig::ask::Ask;
use crate::rig::stop::{Checked, Harm, Stop};

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::ExclusionProcesses, &[], |rig| Box::pin(new_client(rig))),
    Check::new(PropertyId::ExclusionThreads, &[], |rig| Box::pin(instances(rig))),
    Check::generated(PropertyId::ExclusionRace, &[]),
    Check::new(PropertyId::ExclusionReaders, &[Need::Readers], |rig| Box::pin(readers(rig))),
    Check::new(PropertyId::ExclusionReaders, &[Need::Lease, Need::Readers], |rig| {
        Box::pin(shorter_reader(rig))
    }),
    Check::new(PropertyId::ExclusionPermits, &[Need::Permits], |rig| Box::pin(permits(rig))),
    Check::new(PropertyId::ExclusionPermits, &[Need::Permits], |rig| Box::pin(last_permit(rig)))
        .slow(),
    Check::new(PropertyId::ExclusionPermits, &[Need::Permits], |rig| Box::pin(resent_release(rig))),
    Check::new(PropertyId::ExclusionPermits, &[Need::Lease, Need::Permits], |rig| {
        Box::pin(shorter_permit(rig))
    }),
    Check::new(PropertyId::ExclusionPermits, &[Need::Lease, Need::Permits], |rig| {
        Box::pin(late_permit(rig))
    })
    .slow(),
    Check::new(PropertyId::ExclusionKeys, &[], |rig| Box::pin(similar_keys(rig))).of_progress(),
    Check::new(PropertyId::ExclusionKeys, &[], |rig| Box::pin(nested_keys(rig))).of_progress(),
    Check::new(PropertyId::ExclusionKeys, &[], |rig| Box::pin(several_keys(rig))),
];

const SHARED: Ask = Ask::LONG.in_mode(Mode::Shared);
const PERMIT: Ask = Ask::LONG.in_mode(Mode::Permit(NonZeroU32::new(3).unwrap()));

pub(super) async fn processes(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::NoFault, Code::OtherProcess).await?;
    b.is_denied(&a.take(Ask::LONG).await?).await
}

async fn new_client(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::NoFault, Code::NewClient).await?;
    let hold = a.take(Ask::LONG).await?;
    rig.reopen(&b).await?.is_denied(&hold).await
}

pub(super) async fn threads(rig: &Rig<'_>) -> Checked {
    let [a] = rig.case(Trigger::NoFault, Code::OtherThread).await?;
    let hold = a.take(Ask::LONG).await?;
    a.sibling().is_denied(&hold).await
}

async fn instances(rig: &Rig<'_>) -> Checked {
    let [a, _, _, d] = rig.case(Trigger::NoFault, Code::OtherInstance).await?;
    let hold = a.take(Ask::LONG).await?;
    d.is_denied(&hold).await
}

async fn readers(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::NoFault, Code::TwoReaders).await?;
    let first = a.take(SHARED).await?;
    let second = b.acquires(SHARED, ms(1_000), Harm::Contract, Code::ReaderDenied).await?;
    c.is_denied(&first).await?;
    a.give_up().await?;
    c.is_denied(&second).await?;
    b.give_up().await?;

    let writer = c.finds_free(Code::NotFree).await?;
    a.is_denied_for(SHARED, &writer).await
}

async fn shorter_reader(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::SlowRequest, Code::ShorterLeaseBeside).await?;
    let long = a.take(SHARED).await?;
    let short = b.take(Ask::lease(rig.short()).in_mode(Mode::Shared)).await?;
    sleep_until(short.returned + rig.short_hold() + ms(300)).await;
    c.is_denied(&long).await
}

async fn permits(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::NoFault, Code::PermitsTaken).await?;
    let hold = a.take(PERMIT).await?;
    for other in [&b, &b.sibling()] {
        other.acquires(PERMIT, ms(1_000), Harm::StaysTaken, Code::PermitDenied).await?;
    }

    for ask in [PERMIT, Ask::lease(rig.short()).in_mode(PERMIT.mode)] {
        exceeds(c.is_denied_for(ask, &hold).await)?;
    }

    b.give_up().await?;
    c.acquires(PERMIT, ms(1_000), Harm::StaysTaken, Code::PermitDenied).await?;
    exceeds(a.sibling().is_denied_for(PERMIT, &hold).await)
}

async fn last_permit(rig: &Rig<'_>) -> Checked {
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b, c] = rig.case(Trigger::NoFault, Code::InterleavedForPermit.with([nth])).await?;
        let hold = c.take(PERMIT).await?;
        c.sibling().take(PERMIT).await?;

        let trap = (Effect::HoldRequest, nth);
        let replies = a.interrupted(trap, a.acquire(PERMIT), b.acquire(PERMIT)).await?;
        let Some((first, second)) = replies else { return Ok(false) };
        if a.hold(PERMIT, &first).and(b.hold(PERMIT, &second)).is_some() {
            exceeds(Err(hold.overlap(&a.name(), first.returned)))?;
        }
        Ok(true)
    })
    .await
}

async fn resent_release(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::FailedRequest, Code::ReleaseReplyLost).await?;
    let hold = b.take(PERMIT).await?;
    b.sibling().take(PERMIT).await?;
    a.take(PERMIT).await?;
    a.faulted((Effect::LoseReply, 1), a.release()).await?;
    // The release may not have taken effect yet.
    if let Answer::Granted(_) = c.acquire(PERMIT).await?.answer {
        exceeds(c.sibling().is_denied_for(PERMIT, &hold).await)?;
    }
    Ok(())
}

async fn shorter_permit(rig: &Rig<'_>) -> Checked {
    if rig.subject.has_one_lease() {
        return Ok(());
    }
    let [a, b, c] = rig.case(Trigger::SlowRequest, Code::ShorterLeaseBeside).await?;
    let long = a.take(PERMIT).await?;
    a.sibling().take(PERMIT).await?;
    b.take(Ask::lease(rig.short()).in_mode(PERMIT.mode)).await?;
    c.acquires(PERMIT, rig.outlives(rig.short()), Harm::StaysTaken, Code::PermitDenied).await?;
    exceeds(c.sibling().is_denied_for(PERMIT, &long).await)
}

async fn late_permit(rig: &Rig<'_>) -> Checked {
    if rig.subject.has_one_lease() {
        return Ok(());
    }
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b, c] = rig.case(Trigger::SlowRequest, Code::LateForPermit.with([nth])).await?;
        let short = c.sibling().take(Ask::lease(rig.short()).in_mode(PERMIT.mode)).await?;
        let joining = async {
            sleep_until(short.returned + rig.short_hold() + ms(300)).await;
            b.take(PERMIT).await?;
            b.sibling().take(PERMIT).await
        };
        let interrupted = a.interrupted((Effect::HoldRequest, nth), a.acquire(PERMIT), joining);
        let Some((reply, _)) = interrupted.await? else { return Ok(false) };
        if let Some(hold) = a.hold(PERMIT, &reply) {
            exceeds(c.is_denied_for(PERMIT, &hold).await)?;
        }
        Ok(true)
    })
    .await
}

/// Rewords an overlap for a semaphore, where only the fourth holder is one too many.
fn exceeds(checked: Checked) -> Checked {
    checked.map_err(|stop| match stop.message.code {
        Code::Overlap => Stop { message: Code::PermitsExceeded.into(), ..stop },
        _ => stop,
    })
}

/// Pairs of suffixes of lock names that truncation, normalisation or a weak hash would merge.
fn similar_names() -> Vec<[String; 2]> {
    let long = "x".repeat(500);
    let short = [
        [":1", ":10"],
        [":12", ":21"],
        [":order", ":Order"],
        [":Aa", ":BB"],
        [":a:b", ":a_b"],
        [":c-d", ":cd"],
        [":e f", ":e g"],
        [":订单", ":库存"],
    ];
    let long =
        [["1", "2"].map(|it| format!(":{long}{it}")), ["1", "2"].map(|it| format!(":{it}{long}"))];
    short.map(|it| it.map(str::to_owned)).into_iter().chain(long).collect()
}

async fn similar_keys(rig: &Rig<'_>) -> Checked {
    are_independent(rig, Code::SimilarKeys, &similar_names()).await
}

async fn nested_keys(rig: &Rig<'_>) -> Checked {
    let pairs = [[":a/b", ":a"], [":a", ":a/b"], [":a:b", ":a"]];
    are_independent(rig, Code::NestedKeys, &pairs.map(|pair| pair.map(str::to_owned))).await
}

/// Expects the second key of each of the `pairs` to be free while the first is held. `what`
/// describes them.
async fn are_independent(rig: &Rig<'_>, what: Code, pairs: &[[String; 2]]) -> Checked {
    let mut errors = Vec::new();
    for names in pairs {
        let [a, b] = rig.case_with(Trigger::NoFault, vec![what.into()], names).await?;
        let first = a.on(&names[0]);
        let second = b.on(&names[1]);

        let trying = async {
            first.take(Ask::LONG).await?;
            second.acquires(Ask::LONG, ms(500), Harm::Contract, Code::OtherKeyDenied).await
        };
        let Err(stop) = trying.await else { continue };
        if stop.message.code != Code::CallFailed {
            return Err(stop);
        }

        // The lock rejects a name if that also fails without a rival, and an ordinary name does not.
        let has_first_failed = stop.outcome == Outcome::Inconclusive;
        if !has_first_failed {
            first.give_up().await?;
        }
        let alone = if has_first_failed { &first } else { &second }.acquire(Ask::LONG).await?;
        if !matches!(alone.answer, Answer::Failed(_)) {
            return Err(stop);
        }
        a.take(Ask::LONG).await?;
        errors.extend(stop.message.values.last().cloned());
    }

    let Some(error) = errors.first() else { return Ok(()) };
    let note =
        Code::NamesRejected.with([&errors.len().to_string(), &pairs.len().to_string(), error]);
    Err(Stop::pass_with(note))
}

async fn several_keys(rig: &Rig<'_>) -> Checked {
    let names = [":left", ":right", ":third"].map(str::to_owned);
    let [a, b] = rig.case_with(Trigger::NoFault, vec![Code::SeveralKeys.into()], &names).await?;
    let holders = [a.on(&names[0]), a.on(&names[1]), a.sibling().on(&names[2])];
    for (holder, name) in holders.iter().zip(&names) {
        let hold =
            holder.acquires(Ask::LONG, ms(500), Harm::Contract, Code::OtherKeyDenied).await?;
        b.on(name).is_denied(&hold).await?;
    }

    // The locks of one transaction are freed together.
    let step = if rig.subject.cell.strategy.releases_together() { holders.len() } else { 1 };
    for (holders, names) in holders.chunks(step).zip(names.chunks(step)) {
        for holder in holders {
            holder.release().await?;
        }
        for name in names {
            b.on(name).finds_free(Code::NotFree).await?;
        }
    }
    Ok(())
}
