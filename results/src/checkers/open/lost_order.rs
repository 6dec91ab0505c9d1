//! `lost-order`: an application confirmed a sale, and stored no order.

use std::borrow::Cow;

use super::entry::Entry;
use crate::checkers::http;
use crate::history::verdict::ViolationKind;
use crate::history::verdict::kind::OpenKind;
use crate::http::balance::Anomaly;

pub(super) static ENTRY: Entry = Entry {
    kind: OpenKind {
        name: Cow::Borrowed(Anomaly::LostOrder.name()),
        requirement: Cow::Borrowed("A sale that was confirmed must have an order"),
        like: ViolationKind::LostUpdate,
    },
    check: |tally, history, _| Ok(http::check(tally, history, Anomaly::LostOrder)),
};
