//! What the users of a rate limiter do in a case, and how they get a full quota for it.

use std::time::Duration;

use anyhow::Result;
use applications::commands::Verb;
use applications::wire::Sent;
use futures_util::future::join_all;
use history::event::Outcome as Reply;
use history::http::quota::Quota;
use results::http::limiter::excess::Bound;
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::http::users::USER;

use crate::application::case::Case;
use crate::application::context::AuditContext;
use crate::application::limiter::measurement::{Counter, Measurement, RepeatedCase};
use crate::application::redis_keys::{KeyState, display_name, expire_now, read_keys_of};

/// The longest window that is observed.
pub(super) const WINDOW_MAX: Duration = Duration::from_mins(1);

/// The longest wait for a quota to come back, which may take two such windows.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(130);

/// The bounds of the number of requests within which an instance must limit a user.
const DRAIN_REQUESTS_MIN: u32 = 200;
const DRAIN_REQUESTS_MAX: u32 = 10_000;

/// The bounds of the time within which it must do so.
const DRAIN_TIMEOUT_MIN: Duration = Duration::from_secs(3);
const DRAIN_TIMEOUT_MAX: Duration = Duration::from_secs(30);

/// An excess is proved if the chance that each of its repetitions met the edge of a window is at
/// most this.
const EDGE_CHANCE_MAX: f64 = 1e-4;
const REPETITIONS_MAX: usize = 12;

/// A word of a key's name may encode a time if it has this many characters, or this many digits.
const TIME_WORD_LENGTH: usize = 16;
const TIME_WORD_DIGITS: usize = 4;

/// The allowance for the rounding of a TTL, which Redis reports in milliseconds.
const TTL_MARGIN: Duration = Duration::from_millis(2);

/// Sends the requests of a rate limiter's users.
pub(super) struct Limiter<'a, 'b> {
    pub(super) context: &'a AuditContext<'b>,
    /// The quota that the limiter is expected to enforce.
    pub(super) quota: Quota,
    /// Whether the audit may expire a counter, and that restores its quota.
    pub(super) can_reset: bool,
}

/// A case, and the user who sends all its requests.
pub(super) struct UserCase {
    pub(super) case: Case,
    pub(super) user: u32,
}

impl<'a, 'b> Limiter<'a, 'b> {
    pub(super) fn new(context: &'a AuditContext<'b>, measured: &Measurement) -> Self {
        Self { context, quota: measured.effective_quota(), can_reset: measured.can_reset }
    }

    fn next_user_has_unused_quota(&self) -> bool {
        !self.quota.is_shared() && self.context.has_new_users()
    }

    /// Whether the user of a new case certainly has a full quota.
    pub(super) fn can_provide_full_quota(&self) -> bool {
        self.next_user_has_unused_quota()
            || self.can_reset
            || self.quota.refilled_after() <= WAIT_MAX
    }

    /// Begins a case for the next user. If their quota may have been used, this first expires its
    /// counter or waits for it to refill, where that is possible.
    pub(super) async fn begin_case(&self) -> Result<UserCase> {
        let context = self.context;
        let may_be_used = !self.next_user_has_unused_quota();
        let user = context.next_user();

        if may_be_used && self.can_reset {
            // Only a limited request shows which keys the counter has.
            let case = context.new_case(1, 0).await?;
            self.drain(&case, user, 0).await;
            self.expire(&self.counter_keys(&case, user).await?).await?;
        } else if may_be_used && self.can_provide_full_quota() {
            let quota_owner = if self.quota.is_shared() { None } else { Some(user) };
            let refilled_at = context.idle_since(quota_owner) + self.quota.refilled_after();
            sleep(refilled_at.since(Moment::now())).await;
        }

        Ok(UserCase { case: context.new_case(1, 0).await?, user })
    }

    /// A number of requests that clearly exceeds the quota.
    pub(super) const fn well_over_burst(&self) -> u32 {
        3 * self.quota.burst + 4
    }

    /// Uses up the quota of `user` with one request to `instance` after another. The result is that
    /// of [`Self::drain_concurrently`].
    pub(super) async fn drain(&self, case: &Case, user: u32, instance: usize) -> Option<usize> {
        self.drain_concurrently(case, user, &[instance]).await
    }

    /// Sends requests of `user` to all `instances` at once, in rounds, until none is admitted.
    /// Returns the number of admissions, or `None` if the user was never limited or a request of
    /// the last round failed.
    pub(super) async fn drain_concurrently(
        &self,
        case: &Case,
        user: u32,
        instances: &[usize],
    ) -> Option<usize> {
        let timeout = (self.quota.window() * 2).clamp(DRAIN_TIMEOUT_MIN, DRAIN_TIMEOUT_MAX);
        let deadline = Moment::now() + timeout;
        let requests_max = self.well_over_burst().clamp(DRAIN_REQUESTS_MIN, DRAIN_REQUESTS_MAX);

        let mut admitted = 0;
        for _ in (0..requests_max).step_by(instances.len()) {
            let requests =
                instances.iter().map(|instance| self.context.send(case, *instance, user));
            let round = join_all(requests).await;

            let admitted_in_round = round.iter().filter(|response| response.succeeded()).count();
            if admitted_in_round == 0 {
                let is_limited = round.iter().all(|response| response.request.was_answered());
                return is_limited.then_some(admitted);
            }
            if Moment::now() > deadline {
                break;
            }
            admitted += admitted_in_round;
        }
        None
    }

    /// Sends one more request of `user`, and returns its commands.
    pub(super) async fn commands_of_next_request(&self, case: &Case, user: u32) -> Vec<Sent> {
        let context = self.context;
        let earlier_commands = context.wire.sent().len();
        context.send(case, context.next_instance(0), user).await;

        let mut commands = context.wire.sent_after(earlier_commands);
        commands.retain(|sent| sent.shape.verb != Verb::Poll);
        commands
    }

    /// Sends one more request of `user`, who must be limited, and reads the keys of their counter.
    pub(super) async fn counter_keys(&self, case: &Case, user: u32) -> Result<Vec<KeyState>> {
        for command in self.commands_of_next_request(case, user).await.iter().rev() {
            let keys = read_keys_of(self.context, command).await?;
            if !keys.is_empty() {
                return Ok(keys);
            }
        }
        Ok(Vec::new())
    }

    /// Describes the counter with these `keys`, which has seen only the requests of `user` in
    /// `case`.
    pub(super) fn counter(&self, keys: &[KeyState], case: &Case, user: u32) -> Option<Counter> {
        let requests = case.requests.borrow();
        let case_age = Moment::now().since(Moment(requests.first()?.sent)) + TTL_MARGIN;
        let name = display_name(self.context, &keys.first()?.key);

        // The TTL was set at some time during the case. If it may have been one window then, it is
        // reported as that.
        let window = self.quota.window();
        let ttl = longest_ttl(keys)
            .map(|left| if (left..=left + case_age).contains(&window) { window } else { left });

        // The upper bound leaves room for a limiter that counts each request twice.
        let plausible_counts = f64::from(self.quota.burst)..=2.0 * requests.len() as f64;
        let user_value = self.context.client.briefing.users.value(user, USER);
        let is_plain = keys.iter().all(|state| {
            state.number.is_some_and(|number| plausible_counts.contains(&number))
                && !may_contain_time(&state.key.name, &user_value)
        });

        Some(Counter { name, ttl, is_plain })
    }

    pub(super) async fn expire(&self, keys: &[KeyState]) -> Result<()> {
        for state in keys {
            expire_now(self.context, &state.key).await?;
        }
        Ok(())
    }

    /// Runs a case until its excess of admissions is proved, or does not occur again. If the user
    /// is limited at all, the case runs at least `repetitions_min` times.
    /// It stops after [`REPETITIONS_MAX`] repetitions, and after the first if a shared quota cannot
    /// be made full again.
    ///
    /// One excess may prove nothing, because a new window can begin in the middle of a case.
    pub(super) async fn repeat(
        &self,
        repetitions_min: usize,
        send_requests: impl AsyncFn(&Case, u32) -> Result<()>,
    ) -> Result<RepeatedCase> {
        let mut repetitions = 0;
        let mut chance_of_edges = 1.0;
        let mut best_so_far: Option<RepeatedCase> = None;
        loop {
            let UserCase { mut case, user } = self.begin_case().await?;
            Box::pin(send_requests(&case, user)).await?;
            let events = self.context.finish(&mut case).await?;
            repetitions += 1;

            let possible_excess = Bound::between_edges(&self.quota).excess(&events.requests, 0);
            let certain_excess = Bound::of(&self.quota).excess(&events.requests, 0);
            if let Some(excess) = possible_excess {
                chance_of_edges *= excess.chance_of_edge(&self.quota, &events.requests);
            }

            let latest = RepeatedCase {
                events,
                excess: certain_excess.or(possible_excess),
                proved_after: certain_excess.is_some().then_some(1),
            };
            let mut best = match best_so_far {
                Some(earlier) if rank(&earlier) < rank(&latest) => earlier,
                _ => latest,
            };
            if best.proved_after.is_none() && chance_of_edges <= EDGE_CHANCE_MAX {
                best.proved_after = Some(repetitions);
            }

            let is_decided = best.excess.is_none() || best.proved_after.is_some();
            let has_enough_samples =
                repetitions >= repetitions_min || best.events.count(Reply::Refused) == 0;
            let has_no_quota_left = self.quota.is_shared() && !self.can_provide_full_quota();
            if (is_decided && has_enough_samples)
                || repetitions == REPETITIONS_MAX
                || has_no_quota_left
            {
                return Ok(best);
            }
            best_so_far = Some(best);
        }
    }
}

/// Orders the repetitions of a case, with the one to report first: a proved excess, then one in
/// which the user was limited, then one without an excess, and then the fewest admissions.
fn rank(repetition: &RepeatedCase) -> impl Ord + use<> {
    (
        repetition.proved_after.is_none(),
        repetition.events.count(Reply::Refused) == 0,
        repetition.excess.is_some(),
        repetition.events.count(Reply::Granted),
    )
}

/// The longest TTL of `keys`, or `None` if one of them does not expire.
fn longest_ttl(keys: &[KeyState]) -> Option<Duration> {
    keys.iter().try_fold(Duration::ZERO, |longest, state| Some(state.ttl?.max(longest)))
}

/// Whether the name of a key may contain a time, in a word that is not a part of `user`.
fn may_contain_time(key_name: &[u8], user: &str) -> bool {
    let may_be_time = |word: &str| {
        let digits = word.bytes().filter(u8::is_ascii_digit).count();
        !user.contains(word) && (word.len() >= TIME_WORD_LENGTH || digits >= TIME_WORD_DIGITS)
    };
    String::from_utf8_lossy(key_name).split(|sign: char| !sign.is_alphanumeric()).any(may_be_time)
}
