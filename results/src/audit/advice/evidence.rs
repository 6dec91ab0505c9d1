//! Questions about a finding: its case, its commands and its backend.

use history::timeline::meaning::{Answered, SCRIPTS};
use history::timeline::{Kind, Step};
use itertools::Itertools as _;
use text::audit::Code;

use crate::audit::Finding;
use crate::audit::failed_check::{disturbed_command, disturbed_request};

/// A shorter argument may be a count or a lease instead of an owner.
const OWNER_MIN: usize = 8;

pub(super) struct Evidence<'a> {
    finding: &'a Finding,
}

impl<'a> Evidence<'a> {
    pub(super) const fn of(finding: &'a Finding) -> Self {
        Self { finding }
    }

    /// Whether a sentence of the finding has one of these `codes`.
    pub(super) fn has(&self, codes: &[Code]) -> bool {
        self.finding.messages.iter().any(|message| codes.contains(&message.code))
    }

    /// Whether a request or its reply was lost, or answered with an error.
    pub(super) fn has_error(&self) -> bool {
        self.has(&[
            Code::RequestReset,
            Code::ReplyReset,
            Code::ReplyClosed,
            Code::RequestRefused,
            Code::ReplyOutage,
            Code::RequestStranded,
        ])
    }

    /// Whether a sentence names the other thread of `A`, or the other client in its process.
    pub(super) fn has_neighbour(&self) -> bool {
        let mut values = self.finding.messages.iter().flat_map(|message| &message.values);
        values.any(|value| value == "A.2" || value == "D")
    }

    /// Whether the lock's servers are of this `product`.
    pub(super) fn is_on(&self, product: &str) -> bool {
        match &self.finding.product {
            Some(saved) => saved == product,
            // The versions that saved no product decoded only Redis, and showed other traffic by
            // its size.
            None => product == "redis" && !self.finding.timeline.iter().any(Step::is_undecoded),
        }
    }

    pub(super) fn is_on_sql(&self) -> bool {
        self.is_on("mysql") || self.is_on("postgres")
    }

    /// Whether a key of the lock was seen without a TTL.
    pub(super) fn has_key_without_ttl(&self) -> bool {
        self.finding.timeline.iter().any(|step| step.has_ttl() == Some(false))
    }

    pub(super) fn has_key_with_ttl(&self) -> bool {
        self.finding.timeline.iter().any(|step| step.has_ttl() == Some(true))
    }

    /// Whether a statement asks for a lock that belongs to its database session.
    pub(super) fn locks_session(&self) -> bool {
        self.requests().any(|request| {
            let statement = request.text.to_ascii_lowercase();
            statement.contains("get_lock") || statement.contains("advisory")
        })
    }

    pub(super) fn requests(&self) -> impl Iterator<Item = &'a Step> + use<'a> {
        self.finding.timeline.iter().filter(|step| step.kind == Kind::Request)
    }

    pub(super) fn requests_of_a(&self) -> impl Iterator<Item = &'a Step> + use<'a> {
        self.requests().filter(|request| request.client == "A")
    }

    /// Whether a client sent one of these `commands` outside a script.
    pub(super) fn sent(&self, commands: &[&str]) -> bool {
        self.requests().any(|request| request.is_one_of(commands))
    }

    pub(super) fn runs_scripts(&self) -> bool {
        self.sent(SCRIPTS)
    }

    /// Whether a client sent a command that changes a counter or adds to a set.
    pub(super) fn counts(&self) -> bool {
        self.sent(&["INCR", "INCRBY", "DECR", "HINCRBY", "ZADD", "SADD"])
    }

    /// Whether a `SET` had this `option`.
    pub(super) fn sets_with(&self, option: &str) -> bool {
        let mut sets = self.requests().filter(|request| request.is_one_of(&["SET"]));
        sets.any(|set| set.has_word(option))
    }

    /// Whether a key was set without a TTL.
    pub(super) fn sets_without_ttl(&self) -> bool {
        let has_ttl =
            |set: &Step| ["PX", "EX", "PXAT", "EXAT"].iter().any(|word| set.has_word(word));
        self.requests().any(|request| {
            request.is_one_of(&["SETNX"]) || request.is_one_of(&["SET"]) && !has_ttl(request)
        })
    }

    /// Whether `A` looked at the key, and then set it whether it existed or not.
    pub(super) fn checks_then_sets(&self) -> bool {
        self.requests_of_a()
            .tuple_windows()
            .any(|(first, second)| first.is_one_of(&["EXISTS", "GET"]) && is_overwrite(second))
    }

    /// Whether `A` read the key, and its next request was a delete that the proxy held back.
    pub(super) fn checks_then_deletes_late(&self) -> bool {
        let steps = self.finding.timeline.iter();
        let steps = steps.filter(|step| step.client == "A" && step.kind != Kind::Reply);
        steps.tuple_windows().any(|(read, delete, next)| {
            read.is_one_of(&["GET"])
                && delete.is_one_of(&["DEL", "UNLINK"])
                && next.code() == Some(Code::RequestHeld)
        })
    }

    /// Whether `A` released with a script that was not given the owner which its acquire had stored.
    pub(super) fn releases_without_owner(&self) -> bool {
        let timeline = &self.finding.timeline;
        let is_call = |step: &Step| step.client == "A" && step.kind == Kind::Call;
        let is_request = |step: &&Step| step.client == "A" && step.kind == Kind::Request;
        let release = timeline.iter().position(|it| is_call(it) && it.is_one_of(&["release"]));
        let Some((before, [_, after @ ..])) = release.map(|at| timeline.split_at(at)) else {
            return false;
        };

        let state = before.iter().find(|step| step.kind == Kind::State);
        let stored = state.and_then(|it| it.text.split_once(" = ")).map_or("", |(_, value)| value);
        let sent = before.iter().filter(is_request).flat_map(|request| request.text.split(' '));
        let owners = sent.filter(|it| it.len() >= OWNER_MIN && stored.contains(it)).collect_vec();

        let requests = after.iter().take_while(|it| !is_call(it)).filter(is_request).collect_vec();
        let may_name_owner = |request: &&Step| {
            request.text.ends_with('…') || owners.iter().any(|owner| request.text.contains(owner))
        };
        !owners.is_empty()
            && requests.iter().any(|request| request.is_one_of(SCRIPTS))
            && !requests.iter().any(may_name_owner)
    }

    /// Whether the release of `A` checks an owner value that `B` has used too.
    pub(super) fn shares_owner_with_b(&self) -> bool {
        let timeline = &self.finding.timeline;
        let states = timeline.iter().filter(|step| step.kind == Kind::State);
        states.filter_map(|state| state.text.split_once(" = ")).any(|(key, value)| {
            let owner = value.trim_start_matches('[').split([' ', ',']).next().unwrap_or_default();
            let names_owner = |step: &Step| {
                let arguments = step.text.rsplit_once(key).map_or("", |(_, rest)| rest);
                step.kind == Kind::Request && arguments.split_whitespace().any(|word| word == owner)
            };

            let of_a = timeline.iter().filter(|step| step.client == "A");
            let mut release =
                of_a.skip_while(|it| it.kind != Kind::Call || !it.is_one_of(&["release"]));
            timeline.iter().any(|step| step.client == "B" && names_owner(step))
                && release.any(names_owner)
        })
    }

    /// Whether `A` set the key whether it existed or not.
    pub(super) fn overwrites(&self) -> bool {
        self.requests_of_a().any(is_overwrite)
    }

    /// Whether an acquire of `client` succeeded.
    pub(super) fn was_granted(&self, client: &str) -> bool {
        self.finding.timeline.iter().any(|step| step.client == client && step.is_grant())
    }

    /// Whether the last acquire that succeeded did so after a reply that says "no", and the first
    /// after another. A script may report success by either reply.
    pub(super) fn ignores_denial(&self) -> bool {
        let timeline = &self.finding.timeline;
        let reply_before = |position: usize| {
            let client = timeline[position].client.split('.').next()?;
            let own =
                timeline[..position].iter().rev().filter(|step| step.client.starts_with(client));
            own.take_while(|step| step.kind != Kind::Call).find(|step| step.kind == Kind::Reply)
        };
        let is_denial = |reply: &Step| {
            reply.meaning.outcome == Some(Answered::NoEffect)
                || ["(nil)", "0"].contains(&&*reply.text)
        };

        let grants = timeline.iter().positions(Step::is_grant).collect_vec();
        let [first, .., last] = grants[..] else { return false };
        let replies = reply_before(first).zip(reply_before(last));
        // A quorum may be reached although one node says no.
        replies.is_some_and(|(holder, intruder)| {
            intruder.server.is_empty() && !is_denial(holder) && is_denial(intruder)
        })
    }

    /// The request that the first fault has hit.
    pub(super) fn disturbed(&self) -> Option<&'a Step> {
        disturbed_request(&self.finding.timeline)
    }

    pub(super) fn disturbed_command(&self) -> Option<String> {
        disturbed_command(&self.finding.timeline)
    }

    /// Whether an old request of `A` arrived during a new hold of the same thread.
    pub(super) fn hit_own_hold(&self) -> bool {
        self.finding.messages.iter().any(|message| {
            message.code == Code::RequestStranded && message.values.ends_with(&["A".to_owned()])
        })
    }

    /// Whether `A` sent the same request twice to one server. A second attempt to create a key may
    /// have another value, such as the time.
    pub(super) fn resent(&self) -> bool {
        let identity = |request: &'a Step| {
            let creates = request.is_one_of(&["SETNX"])
                || request.is_one_of(&["SET"]) && request.has_word("NX");
            let words = if creates { 2 } else { usize::MAX };
            (&request.server, request.text.split(' ').take(words).collect_vec())
        };
        !self.requests_of_a().map(identity).all_unique()
    }

    /// Whether `A` followed a plain `SET` with a request that can undo it.
    pub(super) fn cleaned_up(&self) -> bool {
        // The second search continues where the first has stopped.
        let mut requests = self.requests_of_a();
        requests.any(|request| request.is_one_of(&["SET"]))
            && requests.any(|request| request.is_one_of(SCRIPTS) || request.is_one_of(&["DEL"]))
    }

    /// The number at this `position` among the values of the first sentence with `code`.
    fn number(&self, code: Code, position: usize) -> Option<u64> {
        let message = self.finding.messages.iter().find(|message| message.code == code)?;
        message.values.get(position)?.parse().ok()
    }

    /// The requested length of a lease that lasted too long, in milliseconds.
    fn outlasted(&self) -> Option<u64> {
        self.number(Code::LeaseOutlasted, 1)
    }

    /// The TTL of the first `PX` option.
    fn ttl_sent(&self) -> Option<u64> {
        let mut words = self.requests().flat_map(|request| request.text.split(' '));
        words.find(|word| word.eq_ignore_ascii_case("PX"))?;
        words.next()?.parse().ok()
    }

    /// Whether a longer TTL was sent than the lease that lasted too long.
    pub(super) fn adds_margin(&self) -> bool {
        self.outlasted().zip(self.ttl_sent()).is_some_and(|(asked, sent)| sent > asked)
    }

    /// Whether that TTL was a thousand times the lease. A script may rightly take microseconds.
    pub(super) fn mistakes_unit(&self) -> bool {
        self.outlasted().zip(self.ttl_sent()).is_some_and(|(asked, sent)| sent / 1_000 == asked)
    }

    /// Whether a shorter TTL was sent than the lease that ended too early.
    pub(super) fn shortens_lease(&self) -> bool {
        let asked = self.number(Code::TriedBeforeEnd, 0);
        asked.zip(self.ttl_sent()).is_some_and(|(asked, sent)| sent < asked)
    }

    /// Whether the lease that lasted too long reached the server rounded up to whole seconds.
    pub(super) fn rounds_up(&self) -> bool {
        self.outlasted().filter(|ms| ms % 1_000 != 0).is_some_and(|ms| {
            let seconds = ms.div_ceil(1_000);
            let forms = [format!(" EX {seconds} "), format!(" {seconds}000 ")];
            let mut sent = self.requests().map(|request| request.text.to_ascii_uppercase() + " ");
            sent.any(|text| forms.iter().any(|form| text.contains(form)))
        })
    }
}

fn is_overwrite(request: &Step) -> bool {
    request.is_one_of(&["SET", "SETEX", "PSETEX"]) && !request.has_word("NX")
}
