//! Reads the stock and the orders of a sale.

use std::collections::{BTreeMap, HashMap};

use anyhow::{Context as _, Result, bail};
use history::http::invariants::rows_in_line;
use history::http::record::{HttpRecord, Log, Rows};
use history::http::request::HttpRequest;
use itertools::Itertools as _;
use proxy::tap::shortened;
use results::http::balance::{Balance, balances};
use strategies::application::redaction::Numbers;
use text::message::text;

use crate::client::AppClient;
use crate::kinds::settling;
use crate::kinds::settling::{End, Reading, Settled};
use crate::stores::Table;

/// The most rows that are shown of a query.
const SHOWN_MAX: usize = 3;

/// What `orders` and `remaining` return. The orders come first: a deduction in between only
/// makes the stock smaller, which is no violation.
async fn tables(client: &AppClient<'_>, items: &[u64]) -> Result<[Table; 2]> {
    let queries = ["orders", "remaining"]
        .into_iter()
        .flat_map(|option| client.workload.statements_of(option));
    let mut tables = <[Table; 2]>::default();
    let mut snapshot = client.stores.snapshot();
    for (query, table) in queries.zip(&mut tables) {
        *table = snapshot.read(query, items, |_, _| 0).await?;
    }
    Ok(tables)
}

/// The rows of the `items`, which count from `first_item`.
pub(super) async fn read(
    client: &AppClient<'_>,
    first_item: u64,
    items: &[u32],
) -> Result<BTreeMap<u32, Rows>> {
    let numbers = items.iter().map(|item| first_item + u64::from(*item)).collect_vec();
    let [orders, remaining] = tables(client, &numbers).await?;

    let indices: HashMap<_, _> = numbers.into_iter().zip(items).collect();
    let index = |item: &str| indices.get(&item.trim().parse().ok()?).map(|index| **index);

    let mut by_item = BTreeMap::<u32, Rows>::new();
    for row in &orders {
        let (item, buyer) = match &row[..] {
            [item, user] => (item, client.user_named(user)),
            [item] if client.workload.terms.per_user().is_none() => (item, None),
            _ => bail!(text!("app-two-columns", option = "orders", count = row.len())),
        };
        let Some(item) = index(item) else { continue };
        by_item.entry(item).or_default().orders.push(buyer.unwrap_or(0));
    }

    // The stock of an item may be spread over several rows, and may be a decimal number.
    for row in &remaining {
        let [item, units] = &row[..] else {
            bail!(text!("app-two-columns", option = "remaining", count = row.len()))
        };
        let Some(item) = index(item) else { continue };
        let whole = units.split('.').next().and_then(|whole| whole.trim().parse::<i64>().ok());
        let units = whole.with_context(|| {
            let value =
                client.redactor.value(units, Numbers::Quantities).escape_debug().to_string();
            text!("app-stock-not-a-number", value)
        })?;
        let sum = by_item.entry(item).or_default().remaining.get_or_insert(0);
        *sum = sum.saturating_add(units);
    }

    for rows in by_item.values_mut() {
        rows.orders.sort_unstable();
    }
    Ok(by_item)
}

/// Reads the rows of the `items` into `record`, and returns whether they have changed. After an
/// error, the record has no rows.
pub async fn refresh(
    client: &AppClient<'_>,
    record: &mut HttpRecord,
    items: &[u32],
) -> Result<bool> {
    let Log::Sale(log) = &mut record.log else { return Ok(false) };
    let rows = read(client, record.first_item, items).await.inspect_err(|_| log.rows = None)?;
    let previous = log.rows.replace(rows);
    Ok(previous != log.rows)
}

/// Reads the rows until they account for `requests`, or have not changed for `settle`.
pub(super) async fn settle(
    client: &AppClient<'_>,
    record: &mut HttpRecord,
    requests: &[HttpRequest],
) -> Result<()> {
    let items = requests.iter().map(|request| request.item).dedup().collect_vec();
    let settle = client.workload.terms.settle();
    let read = async || {
        let has_changed = refresh(client, record, &items).await?;
        Ok(Reading {
            has_changed,
            is_final: !has_changed
                && !balances(record, requests).iter().any(Balance::is_incomplete),
        })
    };
    let Settled { lag_us, end } = settling::wait(settle, requests, read).await?;

    if let Log::Sale(log) = &mut record.log {
        log.lag_us = lag_us.or(log.lag_us);
        if end == End::Unchanged {
            log.unchanged_ms = Some(settle.as_millis().try_into()?);
        }
    }
    Ok(())
}

/// A line for each query, with the rows of `item`, or with others if it has none.
pub(super) async fn shown(client: &AppClient<'_>, item: u64) -> Result<Vec<String>> {
    let line = |option: &str, table: Table| {
        let (of_item, others): (Table, Table) =
            table.into_iter().partition(|row| row.contains(&item.to_string()));
        let shown = if of_item.is_empty() { others } else { of_item };
        let redacted = |row: &Vec<String>| {
            row.iter().map(|value| client.redactor.value(value, Numbers::Quantities)).collect_vec()
        };
        let rows = shown.iter().take(SHOWN_MAX).map(redacted).collect_vec();
        format!("{option}: [{}]", shortened(&rows_in_line(&rows), 200))
    };
    let [orders, remaining] = tables(client, &[item]).await?;
    Ok(vec![line("remaining", remaining), line("orders", orders)])
}
