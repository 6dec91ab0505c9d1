//! Finds readers of a cache that saw an old value after its update was acknowledged.

use serde::{Deserialize, Serialize};
use text::message::{Message, message};

use crate::event::Nanos;
use crate::http::request::{HttpRequest, on_two_instances};

/// The name of the violation.
pub const STALE_READ: &str = "stale-read";

/// The first version of an item. It is an unlikely initial value, and fits a `SMALLINT`.
const FIRST: u32 = 7_001;

/// A request that writes the next version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    /// When it was about to be sent.
    pub sent: Nanos,
    /// When a reply confirmed the update. Without one, it may take effect at any later time.
    pub acknowledged: Option<Nanos>,
}

/// The updates of one item, which are sent one after another.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Updates {
    /// For how long readers may see an old value.
    pub stale_for_ns: Nanos,
    /// The updates, in the order of their versions.
    pub all: Vec<Update>,
}

/// A reader that missed an update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StaleRead {
    /// The reader's request.
    pub request: HttpRequest,
    /// The first version that the reader missed.
    missed: u32,
    /// The time from the acknowledgement of that version to the sending of the request.
    pub age: Nanos,
}

impl Updates {
    /// Adds an update that is `sent` now, and returns its version.
    pub fn begin(&mut self, sent: Nanos) -> u32 {
        self.all.push(Update { sent, acknowledged: None });
        self.latest()
    }

    /// The version of the last update.
    pub fn latest(&self) -> u32 {
        (FIRST - 1).saturating_add(self.all.len().try_into().unwrap_or(u32::MAX))
    }

    /// The update that `request` missed, if one was acknowledged before the request was sent.
    pub fn stale(&self, request: &HttpRequest) -> Option<StaleRead> {
        let version = request.version?.get();

        // Find the first version that is certainly newer than the one that was read.
        let writer = version.checked_sub(FIRST).and_then(|index| self.all.get(index as usize));
        let next = match writer.filter(|update| update.sent <= request.ended) {
            // An update without an acknowledgement may have taken effect after all later ones.
            Some(update) if update.acknowledged.is_none() => return None,
            Some(_) => version + 1,
            // No update can have written the value, so it is the initial one.
            None => FIRST,
        };

        let mut later = (next..).zip(&self.all[(next - FIRST) as usize..]);
        let (missed, acknowledged) =
            later.find_map(|(version, update)| Some((version, update.acknowledged?)))?;
        let age = request.sent.checked_sub(acknowledged)?;
        Some(StaleRead { request: *request, missed, age })
    }

    /// The stalest of `requests`.
    pub fn stalest(&self, requests: &[HttpRequest]) -> Option<StaleRead> {
        requests.iter().filter_map(|request| self.stale(request)).max_by_key(|read| read.age)
    }

    /// Counts the updates that were tested: once `stale_for_ns` had passed, and before the next of
    /// the `expiries`, two instances answered readers. `requests` must be sorted by time.
    pub fn opportunities(&self, requests: &[HttpRequest], expiries: &[(Nanos, Nanos)]) -> u64 {
        let was_read = |acknowledged: &Nanos| {
            let next_expiry =
                expiries.get(expiries.partition_point(|(began, _)| began < acknowledged));
            let due = requests.partition_point(|request| {
                request.sent <= acknowledged.saturating_add(self.stale_for_ns)
            });
            let readers = requests[due..]
                .iter()
                .take_while(|request| next_expiry.is_none_or(|(began, _)| request.sent < *began));
            on_two_instances(readers.filter(|request| request.version.is_some()))
        };

        self.all.iter().filter_map(|update| update.acknowledged).filter(was_read).count() as u64
    }

    /// Describes `read`.
    pub fn describe(&self, read: &StaleRead) -> Message {
        let [count_ms, count_allowed] =
            [read.age, self.stale_for_ns].map(|time| time.div_ceil(1_000_000));
        message!("cache-stale", count_ms, count = read.missed, count_allowed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three updates, at 100, 200 and 300. The second has no reply.
    fn updates() -> Updates {
        let all = [100, 200, 300]
            .map(|sent| Update { sent, acknowledged: (sent != 200).then_some(sent + 10) });
        Updates { stale_for_ns: 20, all: all.into() }
    }

    fn read(instance: u8, sent: Nanos, version: u32) -> HttpRequest {
        HttpRequest { version: version.try_into().ok(), ..HttpRequest::new(0, 1, instance, sent) }
    }

    #[test]
    fn a_read_is_stale_from_the_first_acknowledged_update_that_it_misses() {
        let age = |sent, version| updates().stale(&read(0, sent, version)).map(|read| read.age);
        assert_eq!([age(105, 5), age(150, 5), age(350, 5)], [None, Some(40), Some(240)]);
        assert_eq!([age(250, FIRST), age(350, FIRST), age(350, FIRST + 2)], [None, Some(40), None]);
        assert_eq!(age(350, FIRST + 1), None, "it may have been written last");
        assert_eq!(age(150, FIRST + 2), Some(40), "an initial value may look like a version");
    }

    #[test]
    fn only_readers_between_the_allowed_time_and_an_expiry_test_an_update() {
        let count = |sent| {
            updates().opportunities(&[read(0, sent, FIRST), read(1, sent, FIRST)], &[(150, 151)])
        };
        assert_eq!([120, 140, 160].map(count), [0, 1, 0]);
    }
}
