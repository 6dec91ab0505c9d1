//! The flash sale in SQL: its two tables, and how their final state is read.
//!
//! `stock` has a row for each item and round, where an item is a lock key. `orders` has a row for
//! each committed purchase. An order is inserted while its transaction has the stock row locked, so
//! within a round the ids follow the order of the commits.

use std::collections::BTreeMap;

use history::books::Pool;
use history::event::OpId;
use strategies::sql::dialect::Isolation;
use strategies::sql::names;
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlError, SqlSession};

use super::layout::Layout;
use crate::register::{RegisterError, RegisterSetup};

/// The most rows in one reply.
const PAGE_ROWS: usize = 20_000;

/// The names of the tables of one trial.
pub(super) struct Tables {
    pub(super) stock: String,
    pub(super) orders: String,
}

impl Tables {
    pub(super) fn of(prefix: &str) -> Self {
        Self { stock: names::table(prefix, "stock"), orders: names::table(prefix, "orders") }
    }
}

fn connect(setup: &RegisterSetup) -> Result<(SqlSession, Tables), RegisterError> {
    let session = SqlSession::new(&setup.witness, RESPONSE_TIMEOUT).map_err(RegisterError)?;
    Ok((session, Tables::of(&setup.prefix)))
}

pub(super) async fn create(setup: &RegisterSetup) -> Result<(), RegisterError> {
    let (session, Tables { stock, orders }) = connect(setup)?;
    let columns = "item INT, round INT, stock BIGINT NOT NULL, version BIGINT NOT NULL DEFAULT 0, \
        token BIGINT NOT NULL DEFAULT 0, opened BIGINT NOT NULL, PRIMARY KEY (item, round)";
    session.create_table(&stock, columns).await?;
    // The unique key rejects a duplicate order only if both have the same `submission`.
    let columns = format!(
        "id {} PRIMARY KEY, item INT NOT NULL, round INT NOT NULL, number BIGINT NOT NULL, \
         submission BIGINT NOT NULL, op BIGINT NOT NULL, placed BIGINT NOT NULL, \
         UNIQUE (item, round, number, submission)",
        session.dialect().serial_type()
    );
    Ok(session.create_table(&orders, &columns).await?)
}

pub(super) async fn drop(setup: &RegisterSetup) -> Result<(), RegisterError> {
    let (session, Tables { stock, orders }) = connect(setup)?;
    session.query(&format!("DROP TABLE IF EXISTS {stock}, {orders}")).await?;
    Ok(())
}

/// The pools of the sale by item and round.
type Pools = BTreeMap<(i64, i64), OpenedPool>;

struct OpenedPool {
    pool: Pool,
    /// When its round was opened, in microseconds on the database's clock.
    opened: i64,
}

/// Reads the pool of every round that was opened. Both tables are read in one snapshot, because the
/// commit of a killed client may still be under way.
pub(super) async fn pools(
    setup: &RegisterSetup,
    layout: &Layout,
) -> Result<Vec<Pool>, RegisterError> {
    let (session, Tables { stock, orders }) = connect(setup)?;
    session.set_isolation(Some(Isolation::RepeatableRead));
    session.begin().await?;

    let mut pools = read_stock(&session, &stock, layout).await?;
    add_orders(&session, &orders, &mut pools).await?;

    session.roll_back().await;
    Ok(pools.into_values().map(|entry| entry.pool).collect())
}

/// Reads a pool without orders from each row of the table `stock`.
async fn read_stock(session: &SqlSession, stock: &str, layout: &Layout) -> Result<Pools, SqlError> {
    let mut pools = Pools::new();
    let stocks = |[item, round, ..]: [i64; 4]| {
        format!(
            "SELECT item, round, stock, opened FROM {stock} \
             WHERE item > {item} OR item = {item} AND round > {round} ORDER BY item, round"
        )
    };
    each_row(session, stocks, |[item, round, remaining, opened]| {
        let key = u32::try_from(item).ok().filter(|key| *key < layout.keys())?;
        let pool = Pool {
            name: layout.name(key, round.try_into().ok()?),
            key,
            initial: layout.stock(key).into(),
            remaining,
            exhausted: remaining <= 0,
            takings: Vec::new(),
            acknowledged: Vec::new(),
            orders: Vec::new(),
            sold_out_after: None,
        };

        // A later round proves that a buyer found no stock, even if a stale write restored some.
        pools.entry((item, round - 1)).and_modify(|earlier| earlier.pool.exhausted = true);
        pools.insert((item, round), OpenedPool { pool, opened });
        Some(())
    })
    .await?;
    Ok(pools)
}

/// Adds each row of the table `orders` to its pool, in the order of the commits.
async fn add_orders(session: &SqlSession, orders: &str, pools: &mut Pools) -> Result<(), SqlError> {
    let sales = |[id, ..]: [i64; 6]| {
        format!(
            "SELECT id, item, round, number, op, placed FROM {orders} WHERE id > {id} ORDER BY id"
        )
    };
    each_row(session, sales, |[_, item, round, number, op, placed]| {
        let OpenedPool { pool, opened } = pools.get_mut(&(item, round))?;
        pool.takings.push(OpId(op.cast_unsigned()));
        pool.orders.push(number.cast_unsigned());
        if i64::try_from(pool.takings.len()) == Ok(pool.initial) {
            pool.sold_out_after = u64::try_from(placed - *opened).ok().map(|micros| micros * 1000);
        }
        Some(())
    })
    .await
}

/// Passes every row of a table to `take`, which returns `None` for one that lockbench cannot have
/// written. `after` selects the rows that follow a given one.
async fn each_row<const N: usize>(
    session: &SqlSession,
    after: impl Fn([i64; N]) -> String,
    mut take: impl FnMut([i64; N]) -> Option<()>,
) -> Result<(), SqlError> {
    let mut last = [-1; N];
    loop {
        let reply = session.query(&format!("{} LIMIT {PAGE_ROWS}", after(last))).await?;
        let rows = reply.values().filter(|rows| rows.iter().all(|row| take(*row).is_some()));
        // A page that is not full is the last one.
        match rows.ok_or_else(|| session.unexpected(&reply))?.get(PAGE_ROWS - 1) {
            Some(row) => last = *row,
            None => return Ok(()),
        }
    }
}
