//! The timeline of an application's violation.

use std::iter::repeat;

use history::event::{Event, EventKind, Outcome};
use history::http::record::HttpRecord;
use history::http::request::HttpRequest;
use text::escape::plain;
use text::lang::Lang;
use text::message::text;
use text::order::Ordered;

use crate::trace::lane::Lane;
use crate::trace::moment::{Moment, Sign};

/// The timeline of `lanes` that are requests to an application.
pub(super) fn moments(lanes: &[Lane], record: &HttpRecord, lang: Lang) -> Vec<Moment> {
    let moment = |lane: usize, event: &Event| {
        let (sign, label, words) = match event.kind {
            EventKind::Write => {
                let (label, words) = describe_request(&lanes[lane].events, event, record, lang);
                (Sign::Asked, label, words)
            }
            EventKind::Finish if event.arg == Outcome::Granted as u64 => {
                (Sign::Write, lang.pick("succeeded", "成功"), text!(lang, "trace-reply-sold"))
            }
            EventKind::Finish if event.arg == Outcome::Refused as u64 => (
                Sign::Refused,
                lang.pick("rejected", "被拒绝"),
                text!(lang, "trace-reply-rejected"),
            ),
            EventKind::Finish => {
                (Sign::Refused, lang.pick("unknown", "未知"), text!(lang, "trace-reply-unknown"))
            }
            _ => return None,
        };
        Some(Moment { at: event.at, lane, key: 0, sign, words, label: plain(label), weight: 10 })
    };

    let events = lanes.iter().enumerate().flat_map(|(index, it)| repeat(index).zip(&it.events));
    events.filter_map(|(lane, event)| moment(lane, event)).ordered_by_key(|it| it.at).collect()
}

/// The label and the description of the request that `event` records. `operation` has all events of
/// its lane.
fn describe_request<'r>(
    operation: &[Event],
    event: &Event,
    record: &'r HttpRecord,
    lang: Lang,
) -> (&'r str, String) {
    let mut request = HttpRequest::of_event(event);
    let count_instance = u32::from(request.instance) + 1;
    let words = text!(lang, "trace-buyer-asks", count = request.user, count_instance);

    // A workload with invariants has named requests, and a read event records which one was sent.
    let is_own_read = |other: &&Event| other.op == event.op && other.kind == EventKind::Read;
    match record.invariants().zip(operation.iter().find(is_own_read)) {
        Some((log, read)) => {
            request.complete(read.arg);
            let name = log.name(request.call);
            (name, [plain(name), words].join(lang.colon()))
        }
        None => (lang.pick("request", "请求"), words),
    }
}
