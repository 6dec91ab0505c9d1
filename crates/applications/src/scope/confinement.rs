//! Keeps the processes of an isolated application to their account and their databases, at their
//! proxies.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use proxy::tap::screen::permission::{Attempt, Permission};
use text::escape;
use text::message::text;

use super::databases::{ANY, GivenDatabases, line_with};

/// Decides the requests to one external server, and keeps the first that it has denied.
#[derive(Debug)]
pub(crate) struct Confinement {
    pub(crate) given: GivenDatabases,
    is_disposable: bool,
    denial: OnceLock<String>,
    /// The connections that have not logged in since TLS was withheld from them.
    without_login: AtomicUsize,
}

impl Confinement {
    pub(crate) const fn new(given: GivenDatabases, is_disposable: bool) -> Self {
        Self { given, is_disposable, denial: OnceLock::new(), without_login: AtomicUsize::new(0) }
    }

    /// Describes the denied request, with its remedy.
    pub(crate) fn denial(&self) -> Option<String> {
        self.denial.get().cloned()
    }

    /// The remedy for a failed start, if a client may have insisted on TLS.
    pub(crate) fn tls_remedy(&self) -> Option<String> {
        (self.without_login.load(Ordering::Relaxed) > 0).then(|| self.needs_plain_text())
    }

    fn needs_plain_text(&self) -> String {
        let backend = self.given.backend.name();
        text!("app-isolate-needs-plain-text", backend)
    }

    /// Why `attempt` is denied; `None` if it is permitted.
    fn objection(&self, attempt: Attempt<'_>) -> Option<String> {
        let GivenDatabases { application, backend, address } = &self.given;
        let backend = backend.name();
        match attempt {
            Attempt::Unreadable => Some(self.needs_plain_text()),
            Attempt::Flush => (!self.is_disposable).then(|| text!("app-isolate-flush", address)),
            Attempt::Login(name) => (name != self.given.user()).then(|| {
                let name = escape::plain(name);
                text!("app-isolate-other-login", name, backend, address, own = self.given.user())
            }),
            Attempt::Database(name) => (!self.given.contains(name)).then(|| {
                let own = self.given.own();
                let line = line_with(application, [name]);
                if name == ANY {
                    return text!("app-isolate-any-database", backend, address, own, line);
                }
                let name = escape::plain(name);
                text!("app-isolate-other-database", name, backend, address, own, line)
            }),
        }
    }
}

impl Permission for Confinement {
    fn permits(&self, attempt: Attempt<'_>) -> bool {
        // A client may connect again, and send the rest of its commands to the wrong database.
        if self.denial.get().is_some() {
            return false;
        }
        let Some(objection) = self.objection(attempt) else { return true };
        self.denial.get_or_init(|| objection);
        false
    }

    fn tls_withheld(&self) {
        self.without_login.fetch_add(1, Ordering::Relaxed);
    }

    fn tls_waived(&self) {
        self.without_login.fetch_sub(1, Ordering::Relaxed);
    }
}
