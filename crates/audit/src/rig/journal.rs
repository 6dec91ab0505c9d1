//! The timeline of the running case: what its clients and their taps record.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use history::timeline::step::is_remark;
use history::timeline::{Kind, Step};
use proxy::tap::{Sink, now_us};
use strategies::clock::Moment;
use text::audit::{Code, Message};

/// At this number of steps, which only a client without pauses reaches, the middle half is dropped,
/// except for its faults.
const STEPS_MAX: usize = 20_000;

#[derive(Clone, Default)]
pub(crate) struct Journal(Arc<Mutex<Vec<Step>>>);

impl Journal {
    pub(super) fn sink(&self) -> Sink {
        let journal = self.clone();
        Arc::new(move |step| journal.push(step))
    }

    pub(super) fn push(&self, step: Step) {
        let mut steps = self.steps();
        if steps.len() >= STEPS_MAX {
            let middle = STEPS_MAX / 4..STEPS_MAX * 3 / 4;
            steps.extract_if(middle, |step| !is_fault(step)).for_each(drop);
        }
        steps.push(step);
    }

    /// Records a fault or a remark about `client`, which may be empty.
    pub(crate) fn note(&self, client: &str, message: impl Into<Message>) {
        self.push(Step::event(now_us(), client, message.into()));
    }

    /// Whether a fault has been injected.
    pub(crate) fn has_fault(&self) -> bool {
        self.steps().iter().any(is_fault)
    }

    /// Whether a proxy has answered a request with an error.
    pub(crate) fn has_error_reply(&self) -> bool {
        self.steps().iter().flat_map(|it| &it.message).any(|it| it.code == Code::RequestRejected)
    }

    /// The first of the commands and options `names` that `client` has sent.
    pub(crate) fn first_sent(&self, client: &str, names: &[&'static str]) -> Option<&'static str> {
        let steps = self.steps();
        let mut words = sent(&steps, client, Moment::BEGINNING).flat_map(|it| it.text.split(' '));
        words.find_map(|word| names.iter().copied().find(|name| name.eq_ignore_ascii_case(word)))
    }

    /// The numbers among the arguments that `client` has sent.
    pub(crate) fn numbers(&self, client: &str) -> Vec<u32> {
        let steps = self.steps();
        let words = sent(&steps, client, Moment::BEGINNING).flat_map(|it| it.text.split(' '));
        words.filter_map(|word| word.parse().ok()).collect()
    }

    /// The times of the commands that `client` has sent after `since`.
    pub(crate) fn requests(&self, client: &str, since: Moment) -> Vec<Moment> {
        sent(&self.steps(), client, since).map(|it| Moment(it.at_us * 1_000)).collect()
    }

    /// The text before `key` in each command that `client` has sent to one server after `since`. It
    /// is the same for all attempts of a client that polls.
    pub(crate) fn beginnings(&self, client: &str, since: Moment, key: &str) -> Vec<String> {
        let steps = self.steps();
        let sent: Vec<_> = sent(&steps, client, since).collect();
        let to_one = sent.iter().filter(|it| it.server == sent[0].server);
        to_one.filter_map(|it| Some(it.text.split_once(key)?.0.to_owned())).collect()
    }

    /// Replaces the steps after `since` with `remark`.
    pub(crate) fn sum_up(&self, since: Moment, client: &str, remark: impl Into<Message>) {
        self.steps().retain(|it| it.at_us * 1_000 < since.0);
        self.note(client, remark);
    }

    pub(super) fn take(&self) -> Vec<Step> {
        std::mem::take(&mut self.steps())
    }

    fn steps(&self) -> MutexGuard<'_, Vec<Step>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether `step` is an event other than a mere remark.
fn is_fault(step: &Step) -> bool {
    step.message.as_ref().is_some_and(|it| !is_remark(it.code))
}

fn sent<'a>(steps: &'a [Step], client: &str, since: Moment) -> impl Iterator<Item = &'a Step> {
    let requests = steps.iter().filter(move |it| it.kind == Kind::Request && it.client == client);
    requests.filter(move |it| it.at_us * 1_000 > since.0)
}
