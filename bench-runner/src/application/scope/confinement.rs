//! Keeps the processes of an isolated application in their databases, at their proxies.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use results::text::escape;
use results::text::message::text;
use strategies::strategy::BackendKind;
use traffic::internal::tap::{Attempt, Permission};

use super::databases::{GivenDatabases, line_with};
use super::reach::Target;

/// Decides the requests to one external server, and keeps the first that it has denied.
#[derive(Debug)]
pub(crate) struct Confinement {
    pub(crate) given: GivenDatabases,
    denial: OnceLock<String>,
    /// The connections that have not logged in since TLS was withheld from them.
    without_login: AtomicUsize,
}

impl Confinement {
    pub(crate) const fn new(given: GivenDatabases) -> Self {
        Self { given, denial: OnceLock::new(), without_login: AtomicUsize::new(0) }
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
        let backend = self.given.backend.backend_name();
        let line = line_with(&self.given.application, "*");
        text!("app-isolate-needs-plain-text", backend, line)
    }

    /// Why `attempt` is denied; `None` if it is permitted.
    fn objection(&self, attempt: Attempt<'_>) -> Option<String> {
        let reaches = match attempt {
            Attempt::Unreadable => return Some(self.needs_plain_text()),
            Attempt::Database(name) => return self.objection_to(name),
            Attempt::Command(words) => super::redis::reaches(words),
            Attempt::Sql(sql) if self.given.backend == BackendKind::MYSQL => {
                super::mysql::reaches(sql.as_bytes())
            }
            Attempt::Sql(sql) => super::postgres::reaches(sql.as_bytes()),
        };
        reaches.iter().find_map(|reach| match &reach.target {
            Target::Database(name) => self.objection_to(name),
            Target::File { .. } => None,
        })
    }

    fn objection_to(&self, name: &str) -> Option<String> {
        if self.given.contains(name) {
            return None;
        }
        let GivenDatabases { application, backend, address } = &self.given;
        let backend = backend.backend_name();
        let own = self.given.own();
        let line = line_with(application, name);
        let name = escape::plain(name);
        Some(text!("app-isolate-other-database", name, backend, address, own, line))
    }
}

impl Permission for Confinement {
    fn permits(&self, attempt: Attempt<'_>) -> bool {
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
