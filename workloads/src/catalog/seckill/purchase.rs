//! One buyer's statements against the stock in SQL.

use history::event::{EventKind, Outcome};
use strategies::clock::Moment;
use strategies::sql::connection::Cause;
use strategies::sql::session::{SqlError, SqlSession};

use super::layout::Layout;
use super::settings::Options;
use super::tables::Tables;
use crate::caller::Caller;
use crate::op::Op;
use crate::register::guard::Guard;
use crate::session::{Held, Session, Standing};

/// Runs one operation.
pub(super) async fn buy(
    options: &Options,
    layout: &Layout,
    op: &Op,
    session: &mut Session,
) -> Outcome {
    let database = session.database();
    let sql = &*database.session;
    let tables = Tables::of(&database.prefix);
    sql.set_isolation(options.isolation);
    let mut purchase =
        Purchase { options, layout, op, sql, tables, round: 0, is_lock: database.is_lock };

    let acquired = match purchase.prepare(session).await {
        Ok(true) => session.acquire(op).await,
        Ok(false) => Err(Outcome::Refused),
        Err(error) => Err(session.statement_failed(error)),
    };
    let held = match acquired {
        Ok(held) => held,
        Err(outcome) => {
            sql.roll_back().await;
            return outcome;
        }
    };

    let bought = purchase.under_lock(&held, session).await;
    let outcome = bought.unwrap_or_else(|error| session.statement_failed(error));

    // The transaction of a row lock ends with its release.
    if !database.is_lock {
        sql.roll_back().await;
    }
    session.release(held).await;
    outcome
}

/// One operation on the tables of the sale.
struct Purchase<'a> {
    options: &'a Options,
    layout: &'a Layout,
    op: &'a Op,
    sql: &'a SqlSession,
    tables: Tables,
    /// The round that was open at the pre-check.
    round: i64,
    /// Whether the lock is a row lock in the same transaction, so that ending the transaction
    /// releases it.
    is_lock: bool,
}

impl Purchase<'_> {
    /// The steps before the lock. Returns whether the item is in stock.
    async fn prepare(&mut self, session: &mut Session) -> Result<bool, SqlError> {
        let latest = format!(
            "SELECT round, stock FROM {} WHERE item = {} ORDER BY round DESC LIMIT 1",
            self.tables.stock, self.op.key
        );
        let reply = self.sql.query(&latest).await?;
        let rows = reply.values::<i64, 2>().ok_or_else(|| self.sql.unexpected(&reply))?;

        match rows.first() {
            None => self.open_round(1).await?,
            Some(&[round, stock]) if stock > 0 => self.round = round,
            Some(&[round, _]) => {
                if self.options.rounds.0.is_none_or(|last| round < last.into()) {
                    self.open_round(round + 1).await?;
                }
                return Ok(false);
            }
        }

        if session.makes(Caller::SnapshotBeforeLock) {
            session.prepare_lock(self.op.key).await;
            self.read().await?;
        }
        Ok(true)
    }

    /// Inserts the stock row of `round`, unless another buyer has done so.
    async fn open_round(&mut self, round: i64) -> Result<(), SqlError> {
        let item = self.op.key;
        let dialect = self.sql.dialect();
        let row = format!(
            "{} (item, round, stock, opened) VALUES ({item}, {round}, {}, {})",
            self.tables.stock,
            self.layout.stock(item),
            dialect.now()
        );
        self.round = round;
        self.sql.insert_if_absent(&row).await
    }

    /// The condition that selects the rows of this item and round.
    fn pool(&self) -> String {
        format!("item = {} AND round = {}", self.op.key, self.round)
    }

    /// Reads the stock and its version in the transaction. The stock is 0 if the order exists.
    async fn read(&self) -> Result<[i64; 2], SqlError> {
        let Tables { stock, orders } = &self.tables;
        let pool = self.pool();
        self.sql.begin().await?;

        let statement = format!(
            "SELECT stock, version, (SELECT count(*) FROM {orders} WHERE {pool} AND number = {}) \
             FROM {stock} WHERE {pool}",
            self.op.order()
        );
        let reply = self.sql.query(&statement).await?;
        match reply.values().as_deref() {
            Some(&[[stock, version, ordered]]) => {
                Ok([if ordered > 0 { 0 } else { stock }, version])
            }
            _ => Err(self.sql.unexpected(&reply)),
        }
    }

    /// Applies `changes` to the stock row if `condition` holds, and returns whether it did.
    async fn update(&self, changes: &str, condition: &str) -> Result<bool, SqlError> {
        let table = &self.tables.stock;
        let pool = self.pool();
        let statement = format!("UPDATE {table} SET {changes} WHERE {pool}{condition}");
        Ok(self.sql.write(&statement).await?.matched == 1)
    }

    /// Reads the stock, works and places the order, with the resource-side protection of `session`.
    async fn under_lock(&self, held: &Held, session: &mut Session) -> Result<Outcome, SqlError> {
        if session.guard() == Guard::Atomic {
            session.work_for(&self.options.work).await;
            session.before_write().await;
            self.sql.begin().await?;
            if !self.update("stock = stock - 1", " AND stock > 0").await? {
                return Ok(Outcome::Refused);
            }
            return self.place_order(held, session).await;
        }

        let token = session.fence(held).map(|fence| fence.token.min(i64::MAX.unsigned_abs()));
        let fence = token.map(|token| format!(" AND token <= {token}"));
        // Store the token before the read. Otherwise an earlier holder could still write between
        // this holder's read and write.
        if let (Some(token), Some(fence)) = (token, &fence)
            && !self.update(&format!("token = {token}"), fence).await?
        {
            session.record_rejection(held, EventKind::Read);
            return Ok(Outcome::Granted);
        }

        // Only compare-and-set repeats the loop.
        let deadline = Moment::now() + session.patience();
        loop {
            let [stock, version] = self.read().await?;
            session.record_read(held, stock);
            if stock <= 0 {
                return Ok(Outcome::Refused);
            }

            session.work_for(&self.options.work).await;
            if session.check(held) == Standing::Gone {
                return Ok(Outcome::Granted);
            }

            let cas = (session.guard() == Guard::Cas).then(|| format!(" AND version = {version}"));
            let changes = format!("stock = {}, version = version + 1", stock - 1);
            session.before_write().await;
            match self.update(&changes, cas.as_ref().or(fence.as_ref()).map_or("", |it| it)).await {
                Ok(true) => return self.place_order(held, session).await,
                Err(error) if cas.is_none() || error.cause != Cause::Conflict => return Err(error),
                _ => session.record_rejection(held, EventKind::Write),
            }
            if cas.is_none() {
                return Ok(Outcome::Granted);
            }

            // A retry needs a new snapshot, and so a new transaction. That would release a row
            // lock.
            if self.is_lock || Moment::now() >= deadline {
                return Ok(Outcome::Denied);
            }
            self.sql.roll_back().await;
        }
    }

    /// Inserts the order and commits.
    async fn place_order(&self, held: &Held, session: &mut Session) -> Result<Outcome, SqlError> {
        let op = self.op.id.0.cast_signed();
        // With the same `submission` for all orders, the unique key rejects a duplicate. Only the
        // guard `atomic` relies on that.
        let submission = if session.guard() == Guard::Atomic { 0 } else { op };
        let statement = format!(
            "INSERT INTO {} (item, round, number, submission, op, placed) \
             VALUES ({}, {}, {}, {submission}, {op}, {})",
            self.tables.orders,
            self.op.key,
            self.round,
            self.op.order(),
            self.sql.dialect().now()
        );

        match self.sql.write(&statement).await {
            Ok(_) => Ok(session.commit_transaction(held, self.round.unsigned_abs()).await),
            Err(error) if error.cause == Cause::Duplicate => Ok(Outcome::Refused),
            Err(error) => Err(error),
        }
    }
}
