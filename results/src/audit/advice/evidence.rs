//! Questions about a finding: its case, its commands and its backend.

use itertools::Itertools as _;

use crate::audit::Finding;
use crate::audit::message::Code;
use crate::audit::timeline::{Kind, Step};

pub(super) struct Evidence<'a>(&'a Finding);

impl<'a> Evidence<'a> {
    pub(super) const fn of(finding: &'a Finding) -> Self {
        Self(finding)
    }

    /// Whether a sentence of the finding has one of these `codes`.
    pub(super) fn has(&self, codes: &[Code]) -> bool {
        self.0.messages.iter().any(|it| codes.contains(&it.code))
    }

    /// Whether a request or its reply was lost, or answered with an error.
    pub(super) fn has_error(&self) -> bool {
        self.has(&[
            Code::RequestReset,
            Code::ReplyReset,
            Code::ReplyClosed,
            Code::RequestRefused,
            Code::ReplyOutage,
        ])
    }

    /// Whether a sentence names the other thread of `A`, or the other client in its process.
    pub(super) fn has_neighbour(&self) -> bool {
        self.0.messages.iter().flat_map(|it| &it.values).any(|it| it == "A.2" || it == "D")
    }

    /// Runs without a saved product showed only Redis in words.
    pub(super) fn is_on(&self, product: &str) -> bool {
        let in_words = || (!self.shows(" bytes)")).then_some("redis");
        self.0.product.as_deref().or_else(in_words) == Some(product)
    }

    pub(super) fn is_on_sql(&self) -> bool {
        self.is_on("mysql") || self.is_on("postgres")
    }

    pub(super) fn shows(&self, text: &str) -> bool {
        self.0.timeline.iter().any(|it| it.text.contains(text))
    }

    pub(super) fn requests(&self) -> impl Iterator<Item = &'a Step> + use<'a> {
        self.0.timeline.iter().filter(|it| it.kind == Kind::Request)
    }

    /// Whether a client sent one of these `commands` outside a script.
    pub(super) fn sent(&self, commands: &[&str]) -> bool {
        self.requests().any(|it| is_one_of(it, commands))
    }

    pub(super) fn runs_scripts(&self) -> bool {
        self.sent(SCRIPTS)
    }

    pub(super) fn counts(&self) -> bool {
        self.sent(&["INCR", "INCRBY", "DECR", "HINCRBY", "ZADD", "SADD"])
    }

    /// Whether a `SET` had this `option`.
    pub(super) fn sets_with(&self, option: &str) -> bool {
        let mut sets = self.requests().filter(|it| is_one_of(it, &["SET"]));
        sets.any(|it| it.text.split(' ').any(|word| word.eq_ignore_ascii_case(option)))
    }

    /// Whether `A` sent the same request twice to one server.
    pub(super) fn resent(&self) -> bool {
        let own = self.requests().filter(|it| it.client == "A");
        !own.map(|it| (&it.server, &it.text)).all_unique()
    }

    /// Whether `A` followed a plain `SET` with a request that can undo it.
    pub(super) fn cleaned_up(&self) -> bool {
        let mut own = self.requests().filter(|it| it.client == "A");
        own.any(|it| is_one_of(it, &["SET"]))
            && own.any(|it| is_one_of(it, SCRIPTS) || is_one_of(it, &["DEL"]))
    }

    /// Whether the lease that was asked for reached the server rounded up to whole seconds.
    pub(super) fn rounds_up(&self) -> bool {
        let outlasted = self.0.messages.iter().find(|it| it.code == Code::LeaseOutlasted);
        let asked = outlasted.and_then(|it| it.values.get(1)?.parse::<u64>().ok());
        asked.filter(|ms| ms % 1_000 != 0).is_some_and(|ms| {
            let seconds = ms.div_ceil(1_000);
            let forms = [format!(" EX {seconds} "), format!(" {seconds}000 ")];
            let mut sent = self.requests().map(|it| it.text.to_ascii_uppercase() + " ");
            sent.any(|text| forms.iter().any(|it| text.contains(it)))
        })
    }
}

const SCRIPTS: &[&str] = &["EVAL", "EVALSHA", "FCALL"];

fn is_one_of(request: &Step, commands: &[&str]) -> bool {
    let name = request.text.split(' ').next().unwrap_or_default();
    commands.iter().any(|it| it.eq_ignore_ascii_case(name))
}
