//! Runs the statements and queries of a scenario on the servers of its application.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use itertools::Itertools as _;
use proxy::tap::shortened;
use redis::Value;
use servers::network::redis_connection::connect;
use strategies::application::redis_command::word_syntax;
use strategies::application::template::{Syntax, fill};
use strategies::net::ceiling::batch_size;
use strategies::net::mask::Mask;
use strategies::sql::dialect::{Dialect, Isolation};
use strategies::sql::session::SqlSession;
use strategies::strategy::{BackendKind, ServerAddress};
use text::message::text;
use workloads::http::statements::Statement;

use crate::account::Account;

/// The most statements in one request.
const BATCH: usize = 200;

/// A schema or a reset may take long.
const TIMEOUT: Duration = Duration::from_mins(1);

/// The rows of a query. A row from a Redis command has two columns: the item and one value.
pub(crate) type Table = Vec<Vec<String>>;

/// The servers that hold an application's data. Each call connects anew, because a fault may have
/// restarted a server.
pub struct Stores {
    pub addresses: Vec<(BackendKind, ServerAddress)>,
    pub mask: Arc<Mask>,
}

impl Stores {
    /// The address of `backend`, or else of the SQL server.
    pub fn address(&self, backend: Option<BackendKind>) -> Result<&ServerAddress> {
        let found = self.addresses.iter().find(|(kind, address)| match backend {
            Some(backend) => *kind == backend,
            None => Dialect::of(address).is_some(),
        });
        Ok(&found.context("the plan lacks a backend of the application")?.1)
    }

    /// The same servers with these `accounts`.
    #[must_use]
    pub fn with(&self, accounts: &BTreeMap<BackendKind, Account>) -> Self {
        let addresses = self.addresses.iter().map(|(kind, address)| {
            (*kind, accounts.get(kind).unwrap_or(&Account::default()).apply(address))
        });
        Self { addresses: addresses.collect(), mask: Arc::clone(&self.mask) }
    }

    pub async fn session(&self, backend: Option<BackendKind>) -> Result<SqlSession> {
        Self::open(self.address(backend)?).await
    }

    pub(super) async fn open(address: &ServerAddress) -> Result<SqlSession> {
        let session = SqlSession::open(address, TIMEOUT).await?;
        if session.dialect() == Dialect::Postgres {
            session.query("SET standard_conforming_strings = on").await?;
        }
        Ok(session)
    }

    /// `error` on one line, without secrets.
    pub(super) fn shown(&self, error: &anyhow::Error) -> String {
        self.mask.apply(&error.to_string()).split_whitespace().join(" ")
    }

    /// Adds the option and the text of `statement` to the error in `result`.
    fn with_statement<T>(&self, statement: &Statement, result: Result<T>) -> Result<T> {
        result.map_err(|error| {
            let option = statement.option;
            let error = self.shown(&error);
            let written = shortened(&statement.text.split_whitespace().join(" "), 200);
            anyhow!("{}\n  {written}", text!("app-statement-failed", option, error))
        })
    }

    /// Runs each of `statements` once for each of `subjects`, such as items or users. `value` gives
    /// the value of a variable for a subject.
    pub(crate) async fn run<'v, T>(
        &self,
        statements: impl Iterator<Item = &Statement>,
        subjects: &[T],
        value: impl Fn(&T, &str) -> Cow<'v, str>,
    ) -> Result<()> {
        for statement in statements {
            let ran = if statement.words.is_empty() {
                self.run_sql(statement, subjects, &value).await
            } else {
                // `XGROUP CREATE` has no `IF NOT EXISTS`, so an existing group is no error.
                let group_exists = |error: &anyhow::Error| {
                    subjects.len() == 1 && error.to_string().contains("BUSYGROUP")
                };
                match self.run_redis(statement, subjects, &value).await {
                    Err(error) if !group_exists(&error) => Err(error),
                    _ => Ok(()),
                }
            };
            self.with_statement(statement, ran)?;
        }
        Ok(())
    }

    async fn run_sql<'v, T>(
        &self,
        statement: &Statement,
        subjects: &[T],
        value: impl Fn(&T, &str) -> Cow<'v, str>,
    ) -> Result<()> {
        let session = self.session(statement.backend).await?;
        // One commit for all is faster, but some statements cannot run in a transaction.
        if subjects.len() > 1 {
            session.begin().await?;
        }
        self.query_each(&session, statement, subjects, value).await?;
        Ok(session.finish().await?)
    }

    async fn query_each<'v, T>(
        &self,
        session: &SqlSession,
        statement: &Statement,
        subjects: &[T],
        value: impl Fn(&T, &str) -> Cow<'v, str>,
    ) -> Result<Table> {
        let escapes = session.dialect() == Dialect::MySql;
        let syntax = if escapes { Syntax::SqlWithEscapes } else { Syntax::Sql };

        let mut rows = Table::new();
        for batch in subjects.chunks(batch_size(self.address(statement.backend)?, BATCH)) {
            let mut filled = batch
                .iter()
                .map(|subject| fill(&statement.text, syntax, |name| value(subject, name)));
            // The separator starts a new line, because a statement may end in a comment.
            rows.extend(session.query(&filled.join("\n;")).await?.rows);
        }
        Ok(rows)
    }

    async fn run_redis<'v, T>(
        &self,
        statement: &Statement,
        subjects: &[T],
        value: impl Fn(&T, &str) -> Cow<'v, str>,
    ) -> Result<Vec<Value>> {
        let address = self.address(statement.backend)?;
        let mut connection = connect(address).await.map_err(|error| anyhow!("{error}"))?;
        let syntaxes = statement.words.iter().map(|word| word_syntax(word)).collect_vec();

        let mut replies = Vec::new();
        for batch in subjects.chunks(batch_size(address, BATCH)) {
            let mut pipeline = redis::pipe();
            for subject in batch {
                let words = statement
                    .words
                    .iter()
                    .zip(&syntaxes)
                    .map(|(word, syntax)| fill(word, *syntax, |name| value(subject, name)))
                    .collect_vec();
                pipeline.cmd(&words[0]).arg(&words[1..]);
            }
            replies.extend(pipeline.query_async::<Vec<Value>>(&mut connection).await?);
        }
        Ok(replies)
    }

    pub const fn snapshot(&self) -> Snapshot<'_> {
        Snapshot { stores: self, sessions: Vec::new() }
    }
}

/// Reads each database as it was at its first query.
pub struct Snapshot<'a> {
    stores: &'a Stores,
    sessions: Vec<SqlSession>,
}

impl Snapshot<'_> {
    /// The rows of `query`. If it uses `{{item}}`, it runs for each of `items`, and `number` gives
    /// the value of any other variable for an item.
    pub(crate) async fn read(
        &mut self,
        query: &Statement,
        items: &[u64],
        number: impl Fn(u64, &str) -> u64,
    ) -> Result<Table> {
        let value = |item: &u64, name: &str| {
            if name == "item" { *item } else { number(*item, name) }.to_string().into()
        };

        let rows = async {
            if !query.words.is_empty() {
                return Self::redis_rows(items, self.stores.run_redis(query, items, value).await?);
            }
            let stores = self.stores;
            let items = if query.uses("item") { items } else { &[0] };
            stores.query_each(self.session(query.backend).await?, query, items, value).await
        }
        .await;
        self.stores.with_statement(query, rows)
    }

    /// The transaction on `backend`, which begins at its first use.
    pub(super) async fn session(&mut self, backend: Option<BackendKind>) -> Result<&SqlSession> {
        let dialect = Dialect::of(self.stores.address(backend)?);
        let index =
            self.sessions.iter().take_while(|session| Some(session.dialect()) != dialect).count();
        if index == self.sessions.len() {
            let session = self.stores.session(backend).await?;
            session.set_isolation(Some(Isolation::RepeatableRead));
            session.begin().await?;
            self.sessions.push(session);
        }
        Ok(&self.sessions[index])
    }

    /// Converts the reply for each of `items` to rows, one for each value in the reply.
    fn redis_rows(items: &[u64], replies: Vec<Value>) -> Result<Table> {
        let mut rows = Table::new();
        for (item, reply) in items.iter().zip(replies) {
            let values: Vec<Vec<u8>> = match reply {
                Value::Nil => Vec::new(),
                Value::Int(number) => vec![number.to_string().into()],
                Value::Double(number) => vec![number.to_string().into()],
                Value::BulkString(value) => vec![value],
                list => redis::from_redis_value(list)?,
            };

            // A JSON serialiser quotes strings.
            let text =
                |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).trim_matches('"').to_owned();
            rows.extend(values.iter().map(|value| vec![item.to_string(), text(value)]));
        }
        Ok(rows)
    }
}
