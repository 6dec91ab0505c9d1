//! What a trace needs to know besides the events of its operations.

use crate::history::verdict::kind::Kind;
use crate::text::lang::Lang;
use crate::trace::lease_term::LeaseTerm;

/// How to describe a violation.
#[derive(Debug, Clone, Copy)]
pub struct Reading<'a> {
    /// Its kind.
    pub kind: Kind<'a>,
    /// Describes leases whose expiry is not recorded.
    pub term: LeaseTerm,
    /// The language of the trace.
    pub lang: Lang,
}
