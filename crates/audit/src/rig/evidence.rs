//! What a case that has failed leaves for the report.

use agents::agent::directed::protocol::Mode;
use history::timeline::{Step, condensed};
use itertools::Itertools as _;
use results::audit::failed_check::disturbed_command;
use results::audit::impact::{Consequence, Rating, Trigger};
use results::audit::lanes::HoldSpan;
use results::audit::property_id::PropertyId;
use strategies::clock::Moment;
use text::audit::{Code, Message};

use crate::rig::actor::Actor;
use crate::rig::ask::{Attempt, Expiry};
use crate::rig::state::Lifetimes;
use crate::rig::stop::Harm;
use crate::rig::{Rig, actor_of};

#[derive(Debug, Clone, Default)]
pub(crate) struct Evidence {
    pub(crate) timeline: Vec<Step>,
    pub(crate) holds: Vec<HoldSpan>,
    /// The command that the first fault has hit. The timeline may omit it.
    pub(crate) command: Option<String>,
}

impl Rig<'_> {
    /// The rating of the current case, which has found this `harm` in `property`. If a lease limits
    /// the harm, a sentence in `messages` says so.
    pub(crate) async fn rate(
        &self,
        property: PropertyId,
        harm: Harm,
        messages: &mut Vec<Message>,
    ) -> Rating {
        let consequence = match harm {
            Harm::Unsafe => Consequence::Unsafe,
            Harm::StaysTaken if self.has_left_lasting_object().await => Consequence::Blocked,
            Harm::StaysTaken if self.may_end_with_lease() => {
                messages.push(Code::UntilLeaseEnds.into());
                Consequence::Contract
            }
            Harm::Blocked | Harm::StaysTaken => Consequence::Blocked,
            Harm::FailedCall if property.needs_service() => Consequence::Blocked,
            Harm::FailedCall | Harm::Contract => Consequence::Contract,
        };
        Rating { consequence, trigger: self.trigger.get() }
    }

    /// Whether the current case is about a failure of a request or a server, and has not got as far
    /// as injecting it.
    pub(crate) fn lacks_its_fault(&self) -> bool {
        let needs_fault = matches!(self.trigger.get(), Trigger::FailedRequest | Trigger::Failover);
        needs_fault && !self.journal.has_fault()
    }

    /// The actor of the current case that has held its lock since `moment`.
    pub(crate) fn holder_since(&self, moment: Moment) -> Option<Actor> {
        let first = self.first.borrow().clone()?;
        let began_then = |it: &&Attempt| it.hold.as_ref().is_some_and(|it| it.returned == moment);
        let attempt = first.attempts().iter().filter(|it| it.is_held()).find(began_then)?.clone();

        let clients = self.clients.borrow();
        let mut actors = clients.iter().flatten().flat_map(|client| {
            let main = actor_of(client, &first.case).on(&attempt.suffix);
            [main.sibling(), main]
        });
        actors.find(|actor| actor.name() == attempt.actor)
    }

    /// Finds out what the undisturbed hold of `holder` keeps on the servers for good, such as the
    /// counter of its tokens.
    pub(super) async fn note_lasting_objects(&self, holder: &Actor) {
        let known = &self.subject.lasting_objects;
        if known.get().is_none()
            && let Some(Lifetimes { shortest: Some(_), lasting }) =
                holder.objects().lifetimes().await
        {
            known.set(Some(lasting));
        }
    }

    /// Whether the current case has left an object without a TTL that an undisturbed hold does not have.
    async fn has_left_lasting_object(&self) -> bool {
        let Some(actor) = self.first.borrow().clone() else { return false };
        let Some(usual) = self.subject.lasting_objects.get() else { return false };
        let keys = actor.attempts().iter().map(|attempt| &attempt.suffix).unique().count();
        actor.objects().lifetimes().await.is_some_and(|left| left.lasting > usual * keys)
    }

    /// Whether what `A` has left in the current case may still be within its lease.
    fn may_end_with_lease(&self) -> bool {
        let Some(actor) = &*self.first.borrow() else { return false };
        self.subject.expiry == Expiry::Lease && actor.attempts().iter().any(may_still_last)
    }

    /// The evidence of the current case. Its description goes before `messages`, which say how it
    /// ended.
    pub(crate) async fn evidence(&self, messages: &mut Vec<Message>) -> Evidence {
        let mut attempts = Vec::new();
        if let Some(actor) = self.first.take() {
            actor.show_state().await;
            attempts.clone_from(&actor.attempts());
        }

        messages.splice(..0, self.description.take());

        let steps = self.journal.take();
        let start_us = steps.iter().map(|step| step.at_us).min().unwrap_or_default();
        let holds = attempts.iter().filter_map(|attempt| span(attempt, start_us)).collect();
        Evidence { command: disturbed_command(&steps), timeline: condensed(steps), holds }
    }
}

/// Whether `attempt` was made by `A`, and what it has left on the servers may still be within its
/// lease.
fn may_still_last(attempt: &Attempt) -> bool {
    attempt.actor.starts_with('A')
        && (attempt.hold.is_some() || attempt.suffix.is_empty())
        && attempt.called + attempt.ask.lock.lease > Moment::now()
}

/// The hold of `attempt`, unless it is one of those that a timeline sums up.
fn span(attempt: &Attempt, start_us: u64) -> Option<HoldSpan> {
    if !attempt.suffix.is_empty() && !attempt.is_held() {
        return None;
    }
    let hold = attempt.hold.as_ref()?;

    let since_start = |moment: Moment| (moment.0 / 1_000).saturating_sub(start_us);
    Some(HoldSpan {
        client: attempt.actor.clone(),
        key: attempt.suffix.clone(),
        shared: attempt.ask.mode == Mode::Shared,
        from_us: since_start(hold.returned),
        until_us: attempt.released.map(since_start),
        lease_end_us: hold.certain_until.filter(|end| *end != Moment::NEVER).map(since_start),
    })
}
