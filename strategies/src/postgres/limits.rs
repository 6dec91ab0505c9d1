//! Lifts the time limits that a PostgreSQL server puts on statements.
//!
//! A pooler rejects startup options, and passes a plain `SET` on to its other clients. So each
//! request lifts the limits with `SET LOCAL`, and only on a server that has any.

use tokio_postgres::{Client, Error, SimpleQueryMessage};

use crate::net::sql::settings::{POSTGRES, Setting};

/// The assignments that lift the limits of one connection.
#[derive(Debug, Default)]
pub struct TimeLimits(Vec<String>);

impl TimeLimits {
    /// Asks the server which limits apply to `client`.
    pub async fn of(client: &Client) -> Result<Self, Error> {
        let limits = || POSTGRES.iter().filter(|setting| setting.is_set_by_sessions());
        let shows: Vec<_> = limits().map(|limit| format!("SHOW {}", limit.name)).collect();
        let messages = client.simple_query(&shows.join("; ")).await?;

        let values = messages.iter().filter_map(|message| match message {
            SimpleQueryMessage::Row(row) => row.try_get(0).ok(),
            _ => None,
        });
        let active = limits().zip(values).filter(|(_, value)| *value != Some("0"));
        Ok(Self(active.map(|(limit, _)| limit).filter_map(Setting::assignment).collect()))
    }

    /// The statements, each with its semicolon, that lift them until the end of the transaction, or
    /// else of the request. Empty if there are no limits.
    pub fn lift_locally(&self) -> String {
        self.lift("SET LOCAL ")
    }

    /// Like `lift_locally`, for the rest of the session.
    pub(crate) fn lift_for_session(&self) -> String {
        self.lift("SET ")
    }

    fn lift(&self, verb: &str) -> String {
        self.0.iter().flat_map(|assignment| [verb, assignment, "; "]).collect()
    }
}
