//! Runs the queries of `never`, and tells whether the data that they read has changed.
//!
//! Such a query returns nothing both before a queued write and after a correct one, so it cannot
//! show that the data has settled. A *digest* can: it has checksums of the columns that the query
//! names, or the values that it reads from Redis.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashSet};
use std::iter::repeat;
use std::ops::Range;

use anyhow::{Context as _, Result, ensure};
use history::http::invariants::{QueryResult, rows_in_line};
use history::http::request::HttpRequest;
use itertools::Itertools as _;
use proxy::tap::shortened;
use proxy::tap::statement::{Action, Sql};
use strategies::application::redaction::{Numbers, Redactor};
use strategies::application::template::{Syntax, fill};
use strategies::sql::dialect::Dialect;
use text::message::text;
use workloads::http::invariant::{Invariant, count_variables};
use workloads::http::statements::Statement;
use workloads::http::terms::Mix;

use crate::stores::{Snapshot, Stores, Table};

/// The most rows that are kept for one item.
const ROWS_MAX: usize = 3;

/// The most characters that are kept of a value.
const VALUE_MAX: usize = 60;

/// For each invariant, a summary of the data that it reads.
pub(crate) type Digests = Vec<Table>;

/// What is known about the data of the invariants since the last reset.
#[derive(Default)]
pub struct Watch {
    /// For each invariant, the queries of its digest.
    digest_queries: Vec<Vec<Statement>>,
    /// The rows that were returned before any request.
    old_rows: HashSet<Vec<String>>,
    /// The calls after which the data was watched for the whole of `settle`.
    pub(super) watched: RefCell<HashSet<u8>>,
    /// Whether a write has been seen to follow its reply, as it does with a queue.
    pub is_queued: Cell<bool>,
}

impl Watch {
    pub(super) async fn new(stores: &Stores, mix: &Mix) -> Result<Self> {
        let mut watch = Self::default();
        let mut snapshot = stores.snapshot();
        for invariant @ Invariant { query, .. } in &mix.never {
            watch.old_rows.extend(snapshot.read(query, &[], |_, _| 0).await?);
            watch.digest_queries.push(if invariant.has_bounds() {
                vec![query.clone()]
            } else {
                checksums(&mut snapshot, query).await?
            });
        }
        Ok(watch)
    }

    /// Reads the digest of each invariant: checksums of whole tables, or the values of `items` in
    /// Redis.
    pub async fn digests(&self, snapshot: &mut Snapshot<'_>, items: &[u64]) -> Result<Digests> {
        let mut digests = vec![Table::new(); self.digest_queries.len()];
        for (queries, digest) in self.digest_queries.iter().zip(&mut digests) {
            for query in queries {
                digest.extend(snapshot.read(query, items, |_, _| 0).await?);
            }
        }
        Ok(digests)
    }
}

/// The parts of a checksum query that differ between the SQL dialects.
struct ChecksumDialect {
    syntax: Syntax,
    /// The quote around a name.
    quote: &'static str,
    /// An expression that matches the schemas in which an unqualified table is looked up.
    schemas: &'static str,
    /// A function that hashes a value to a number, and the cast that its argument needs.
    hash: &'static str,
    cast: &'static str,
}

impl ChecksumDialect {
    fn of(dialect: Dialect) -> Self {
        if dialect == Dialect::MySql {
            Self {
                syntax: Syntax::SqlWithEscapes,
                quote: "`",
                schemas: "DATABASE()",
                hash: "CRC32",
                cast: "",
            }
        } else {
            Self {
                syntax: Syntax::Sql,
                quote: "\"",
                schemas: "ANY(current_schemas(false))",
                hash: "hashtext",
                cast: "::text",
            }
        }
    }
}

/// For each table of `query`, builds a query that counts its rows and sums the hashes of the
/// columns that `query` names.
async fn checksums(snapshot: &mut Snapshot<'_>, query: &Statement) -> Result<Vec<Statement>> {
    let mut readings = Sql::in_any_dialect(&query.text);
    readings.retain(|sql| matches!(sql.action(), Action::Read | Action::Lock));
    let session = snapshot.session(query.backend).await?;
    let ChecksumDialect { syntax, quote, schemas, hash, cast } =
        ChecksumDialect::of(session.dialect());

    // List the columns of its tables. The empty name keeps the list valid if there are no tables.
    let tables = readings.iter().flat_map(Sql::tables).chain([""]);
    let tables = tables.map(|table| fill("'{{table}}'", syntax, |_| table.into())).join(", ");
    let catalogue = format!(
        "SELECT table_schema, table_name, column_name, \
         CASE WHEN table_schema = {schemas} THEN 1 ELSE 0 END \
         FROM information_schema.columns WHERE LOWER(table_name) IN ({tables}) ORDER BY 1, 2"
    );
    let mut columns = session.query(&catalogue).await?.rows;

    // A table in another schema counts only if the query names that schema.
    let is_named = |name: &str| readings.iter().any(|sql| sql.mentions(name));
    columns
        .retain(|row| row.get(3).is_some_and(|is_current| is_current == "1" || is_named(&row[0])));

    // Build one query from the columns of each table.
    let quoted = |name: &str| format!("{quote}{}{quote}", name.replace(quote, &quote.repeat(2)));
    let checksum = |columns: &[Vec<String>]| {
        let read = columns.iter().map(|row| &row[2]).filter(|column| is_named(column));
        let sums = read.map(|column| format!(", SUM({hash}({}{cast}))", quoted(column))).join("");
        let table = columns[0][..2].iter().map(|name| quoted(name)).join(".");
        Statement { text: format!("SELECT COUNT(*){sums} FROM {table}"), ..query.clone() }
    };
    Ok(columns.chunk_by(|one, next| one[..2] == next[..2]).map(checksum).collect())
}

/// The value of each variable that counts requests.
type Counts<'a> = BTreeMap<&'a str, u64>;

/// Every combination of counts that the `requests` of one item may stand for. Each request with an
/// unknown outcome may have been done, unless `invariant` uses the number of such requests itself.
fn possible_counts<'a>(
    invariant: &'a Invariant,
    mix: &Mix,
    requests: &[HttpRequest],
) -> Vec<Counts<'a>> {
    // For each variable that the invariant uses, the values that it may have.
    let mut choices = Vec::new();
    for (call, name) in mix.calls().zip(&mix.names) {
        let of_call = requests.iter().filter(|request| request.call == call);
        let done = of_call.clone().filter(|request| request.succeeded()).count() as u64;
        let unknown = of_call.filter(|request| request.is_in_doubt()).count() as u64;

        let [done_variable, unknown_variable] =
            count_variables(name).map(|wanted| invariant.variables().find(|used| *used == wanted));
        if let Some(variable) = done_variable {
            let most = if unknown_variable.is_some() { done } else { done + unknown };
            choices.push(repeat(variable).zip(done..=most));
        }
        if let Some(variable) = unknown_variable {
            choices.push(repeat(variable).zip(unknown..=unknown));
        }
    }

    choices.into_iter().multi_cartesian_product().map(Counts::from_iter).collect()
}

/// Checks the invariants for the items of one trial or audit case.
pub(super) struct Inspection<'a> {
    pub(super) mix: &'a Mix,
    pub(super) watch: &'a Watch,
    pub(super) redactor: &'a Redactor,
    pub(super) first_item: u64,
    /// The requests for each item, by the item's number.
    pub(super) requests: BTreeMap<u64, &'a [HttpRequest]>,
    /// The numbers of all items of this run.
    pub(super) issued: Range<u64>,
}

impl Inspection<'_> {
    /// The items for which `invariant` returns rows, whatever their unknown requests have done.
    pub(super) async fn result(
        &self,
        snapshot: &mut Snapshot<'_>,
        invariant: &Invariant,
    ) -> Result<QueryResult> {
        let counted = self
            .requests
            .iter()
            .map(|(item, requests)| (*item, possible_counts(invariant, self.mix, requests)));
        let mut suspects = counted.collect::<BTreeMap<_, _>>();

        // Each round tries one possibility for every suspect. An item is cleared by any counts for
        // which the query finds nothing, and reported once it has no possibility left.
        let mut rows = BTreeMap::new();
        while !suspects.is_empty() {
            let counts =
                suspects.iter_mut().filter_map(|(item, left)| Some((*item, left.pop()?))).collect();
            let found = self.rows(snapshot, invariant, &counts).await?;

            suspects.retain(|item, left| found.contains_key(item) && !left.is_empty());
            for (item, table) in found.into_iter().filter(|(item, _)| !suspects.contains_key(item))
            {
                rows.insert((item - self.first_item).try_into()?, table);
            }
        }
        Ok(QueryResult { name: invariant.name.clone(), uses_counts: invariant.uses_counts(), rows })
    }

    /// Runs the query of `invariant` for the items in `counts`, and returns the forbidden rows of
    /// each.
    async fn rows(
        &self,
        snapshot: &mut Snapshot<'_>,
        invariant: &Invariant,
        counts: &BTreeMap<u64, Counts<'_>>,
    ) -> Result<BTreeMap<u64, Table>> {
        // The only variable that is not a count is `item`.
        let number = |item: u64, variable: &str| *counts[&item].get(variable).unwrap_or(&item);
        let items = counts.keys().copied().collect_vec();
        let mut table = snapshot.read(&invariant.query, &items, number).await?;

        // A key that is missing in Redis counts as 0.
        if invariant.has_bounds() {
            let present: HashSet<_> = table.iter().map(|row| row[0].clone()).collect();
            let absent = items.iter().map(u64::to_string).filter(|item| !present.contains(item));
            table.extend(absent.map(|item| vec![item, "0".to_owned()]));
        }

        let name = &invariant.name;
        let mut found = BTreeMap::<_, Table>::new();
        for row in &table {
            let Some(item) = self.item_in(row) else {
                ensure!(
                    self.watch.old_rows.contains(row),
                    text!("invariant-no-item", name, rows = rows_in_line([&self.shown(row)]))
                );
                continue;
            };
            if !counts.contains_key(&item) {
                continue;
            }

            if invariant.has_bounds() {
                let value = row[1].parse().with_context(|| {
                    text!("invariant-no-number", name, rows = rows_in_line([&self.shown(row)]))
                })?;
                if !invariant.forbids(value, |variable| number(item, variable).to_string()) {
                    continue;
                }
            }

            let kept = found.entry(item).or_default();
            if kept.len() < ROWS_MAX {
                // The number that is out of bounds is the finding itself.
                kept.push(if invariant.has_bounds() { row.clone() } else { self.shown(row) });
            }
        }
        Ok(found)
    }

    /// The item that `row` is about: the first number in its first column that is an item of this
    /// run.
    fn item_in(&self, row: &[String]) -> Option<u64> {
        row.first()?
            .split(|sign: char| !sign.is_ascii_digit())
            .filter_map(|digits| digits.parse().ok())
            .find(|item| self.issued.contains(item))
    }

    /// What a report may show of `row`.
    fn shown(&self, row: &[String]) -> Vec<String> {
        let shown = |value: &String| self.redactor.value(value, Numbers::Quantities);
        row.iter().map(|value| shortened(&shown(value), VALUE_MAX)).collect()
    }
}
