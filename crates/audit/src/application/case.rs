//! A case: one experiment of a check, on items that no other case uses.

use std::cell::RefCell;

use history::http::record::HttpRecord;
use history::http::request::HttpRequest;
use strategies::clock::Moment;
use workloads::http::sender::Prepared;

/// The items of one case, and the requests that were sent for them.
#[derive(Clone)]
pub(super) struct Case {
    /// The items, and the data that was stored for them when the case last settled.
    pub(super) record: HttpRecord,
    pub(super) requests: RefCell<Vec<HttpRequest>>,
    /// The call that `AuditContext::send` sends. A *call* is the index of one of the workload's
    /// named requests, and 0 in a workload that has only one.
    pub(super) call: u8,
    pub(super) preparations: Vec<Preparation>,
    /// The stock with which each item of a sale was created.
    pub(super) stock: u32,
    pub(super) server_errors: RefCell<Vec<ServerError>>,
}

/// A reply with a status of 500 or above that no rule of the workload declares.
#[derive(Clone, Copy)]
pub(super) struct ServerError {
    /// The position of its request in `Case::requests`.
    pub(super) index: usize,
    pub(super) status: u16,
}

/// The earlier `steps` of a request, such as filling a basket. They were sent ahead of the request,
/// so that no trap catches their commands.
#[derive(Clone)]
pub(super) struct Preparation {
    pub(super) request: HttpRequest,
    pub(super) prepared: Prepared,
}

impl Case {
    pub(super) fn new(record: HttpRecord, stock: u32) -> Self {
        Self {
            record,
            requests: RefCell::default(),
            call: 0,
            preparations: Vec::new(),
            stock,
            server_errors: RefCell::default(),
        }
    }
}

/// Describes a `call` by `user` to `instance`, for the first item of a case.
pub(super) fn new_request(call: u8, instance: usize, user: u32) -> HttpRequest {
    let instance = instance.try_into().unwrap_or(u8::MAX);
    HttpRequest { call, ..HttpRequest::new(0, user, instance, Moment::now().0) }
}
