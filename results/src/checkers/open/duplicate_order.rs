//! `duplicate-order`: a buyer of an application has more orders for an item than `per-user` allows.

use std::borrow::Cow;

use super::entry::Entry;
use crate::checkers::http;
use crate::history::verdict::ViolationKind;
use crate::history::verdict::kind::OpenKind;
use crate::http::balance::Anomaly;

pub(super) static ENTRY: Entry = Entry {
    kind: OpenKind {
        name: Cow::Borrowed(Anomaly::DuplicateOrder.name()),
        requirement: Cow::Borrowed("A buyer must not get more orders than are allowed"),
        like: ViolationKind::Oversell,
    },
    check: |tally, history, _| Ok(http::check(tally, history, Anomaly::DuplicateOrder)),
};
