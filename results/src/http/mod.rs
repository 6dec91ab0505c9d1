//! An application's sale, rate limiter or cache, as its replies and the controller's records show it.
//!
//! Nothing is known about its locks, so there are no holds. See
//! `docs/decisions/0023-applications.md`.

pub(crate) mod balance;
pub(crate) mod books;
pub(crate) mod quota;
pub(crate) mod rebuilds;
pub(crate) mod request;

use std::ops::Deref;
use std::path::Path;

use itertools::Itertools as _;

use crate::history::HistoryError;
use crate::history::event::Outcome;
use crate::history::trial::TrialFacts;
use crate::http::balance::Balance;
use crate::http::books::Books;
use crate::http::request::HttpRequest;
use crate::paging::array::Paged;

/// The requests of a trial, and the balance of each item that they asked for.
#[derive(Debug)]
pub(crate) struct HttpTrial {
    pub(crate) books: Books,
    /// Sorted by item.
    pub(crate) requests: Paged<HttpRequest>,
    pub(crate) balances: Vec<Balance>,
}

/// The requests of the trial in `directory`, which has these `books`, sorted by item and time.
pub fn requests(
    directory: &Path,
    facts: &TrialFacts,
    books: &Books,
) -> Result<impl Deref<Target = [HttpRequest]> + use<>, HistoryError> {
    sorted(directory, facts, books)
}

fn sorted(
    directory: &Path,
    facts: &TrialFacts,
    books: &Books,
) -> Result<Paged<HttpRequest>, HistoryError> {
    let mut all = request::read(directory, facts)?;
    all.extend(books.contenders.iter().copied().filter(|it| it.outcome != Outcome::Error));
    Ok(all.sorted_by_key(|it| (it.item, it.sent)))
}

impl HttpTrial {
    pub(crate) fn read(
        directory: &Path,
        facts: &TrialFacts,
        books: Books,
    ) -> Result<Self, HistoryError> {
        let requests = sorted(directory, facts, &books)?;
        Ok(Self { balances: books.balances(&requests), books, requests })
    }

    /// The requests for each item, or of each user of a rate limiter.
    pub(crate) fn groups(&self) -> impl Iterator<Item = &[HttpRequest]> {
        self.requests.chunk_by(|one, next| one.item == next.item)
    }

    /// The number of instances that sold something.
    pub(crate) fn sellers(&self) -> usize {
        let sold = self.requests.iter().filter(|it| it.outcome == Outcome::Granted);
        sold.map(|it| it.instance).unique().count()
    }

    pub(crate) fn total(&self, count: impl Fn(&Balance) -> u64) -> u64 {
        self.balances.iter().map(count).sum()
    }
}
