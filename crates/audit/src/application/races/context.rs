//! A generated case in progress. The files for the phases of a case add their methods to it.

use history::http::request::HttpRequest;
use text::audit::Code;

use crate::application::case::{Case, new_request};
use crate::application::context::AuditContext;
use crate::application::holder::Hold;
use crate::application::races::cases::CaseSpec;

pub(super) struct RaceContext<'a, 'b> {
    pub(super) audit: &'a AuditContext<'b>,
    pub(super) spec: &'a CaseSpec<'a>,
    pub(super) case: &'a Case,
    /// The user whose request is disturbed.
    pub(super) user: u32,
}

impl RaceContext<'_, '_> {
    /// The disturbed request, to be stopped at the step of the case.
    pub(super) fn hold(&self) -> Hold<'_> {
        Hold { case: self.case, user: self.user, target: self.spec.target() }
    }

    /// Describes a rival request to `instance`.
    pub(super) fn rival_request(&self, instance: usize) -> HttpRequest {
        // If steps were sent ahead, the last are the rival's, and only their user can continue.
        let user = match self.case.preparations.last() {
            Some(preparation) => preparation.request.user,
            None => self.spec.setup.rival_user(self.audit, self.user),
        };
        let [_, rival_call] = self.spec.profile.calls();
        new_request(rival_call, instance, user)
    }

    /// The event that ends the case if its item can still be used.
    pub(super) const fn item_usable_event(&self) -> Code {
        if self.spec.profile.pairing.is_some() { Code::ItemAnswers } else { Code::SoldOut }
    }
}
