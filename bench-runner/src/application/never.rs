//! Runs the queries of `never`, and tells whether the data that they read has changed.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashSet};
use std::ops::Range;

use anyhow::{Context as _, Result, ensure};
use itertools::Itertools as _;
use results::internal::http::{HttpRequest, QueryResult, rows_in_line};
use results::text::message::text;
use strategies::driver::secrets::Mask;
use strategies::internal::application::{Syntax, fill};
use strategies::sql::dialect::Dialect;
use traffic::proxy::tap::shortened;
use workloads::internal::{Invariant, Mix, Statement, count_variables};

use crate::application::sql::{Action, Sql};
use crate::application::stores::{Snapshot, Stores, Table};

/// The most rows that are kept for one item, and the most characters of a value.
const ROWS_MAX: usize = 3;
const VALUE_MAX: usize = 60;

/// For each invariant, a summary of the data that it reads.
pub(crate) type Digests = Vec<Table>;

/// What is known about the data of the invariants since the last reset.
#[derive(Default)]
pub(crate) struct Watch {
    /// For each invariant, the queries of its digest.
    digests: Vec<Vec<Statement>>,
    /// The rows that were returned before any request.
    old_rows: HashSet<Vec<String>>,
    /// The calls after which the data was watched for the whole of `settle`.
    pub(super) watched: RefCell<HashSet<u8>>,
    /// Whether a write has followed its reply.
    pub(crate) is_queued: Cell<bool>,
}

impl Watch {
    pub(super) async fn new(stores: &Stores, mix: &Mix) -> Result<Self> {
        let mut watch = Self::default();
        let mut snapshot = stores.snapshot();
        for invariant @ Invariant { query, .. } in &mix.never {
            watch.old_rows.extend(snapshot.read(query, &[], |_, _| 0).await?);
            watch.digests.push(if invariant.has_bounds() {
                vec![query.clone()]
            } else {
                checksums(&mut snapshot, query).await?
            });
        }
        Ok(watch)
    }

    /// Those of whole tables, and of the values of `items` in Redis.
    pub(crate) async fn digests(
        &self,
        snapshot: &mut Snapshot<'_>,
        items: &[u64],
    ) -> Result<Digests> {
        let mut all = vec![Table::new(); self.digests.len()];
        for (queries, digest) in self.digests.iter().zip(&mut all) {
            for query in queries {
                digest.extend(snapshot.read(query, items, |_, _| 0).await?);
            }
        }
        Ok(all)
    }
}

/// For each table of `query`, one that counts its rows and sums up the columns that `query` names.
async fn checksums(snapshot: &mut Snapshot<'_>, query: &Statement) -> Result<Vec<Statement>> {
    let mut readings = Sql::in_any_dialect(&query.text);
    readings.retain(|sql| matches!(sql.action(), Action::Read | Action::Lock));
    let session = snapshot.session(query.backend).await?;
    let (syntax, quote, schemas, [hash, cast]) = if session.dialect() == Dialect::MySql {
        (Syntax::SqlWithEscapes, "`", "DATABASE()", ["CRC32", ""])
    } else {
        (Syntax::Sql, "\"", "ANY(current_schemas(false))", ["hashtext", "::text"])
    };
    let tables = readings.iter().flat_map(Sql::tables).chain([""]);
    let tables = tables.map(|table| fill("'{{table}}'", syntax, |_| table.into())).join(", ");
    let catalogue = format!(
        "SELECT table_schema, table_name, column_name, \
         CASE WHEN table_schema = {schemas} THEN 1 ELSE 0 END \
         FROM information_schema.columns WHERE LOWER(table_name) IN ({tables}) ORDER BY 1, 2"
    );
    let is_named = |name: &str| readings.iter().any(|sql| sql.mentions(name));
    let quoted = |name: &str| format!("{quote}{}{quote}", name.replace(quote, &quote.repeat(2)));
    let mut columns = session.query(&catalogue).await?.rows;
    columns
        .retain(|row| row.get(3).is_some_and(|is_current| is_current == "1" || is_named(&row[0])));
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

/// The counts that `invariant` may have for the `requests` of one item. Unless it uses the number of
/// unknown requests itself, each of those may have been done.
fn possible_counts<'a>(
    invariant: &'a Invariant,
    mix: &Mix,
    requests: &[HttpRequest],
) -> Vec<Counts<'a>> {
    let choices = mix.calls().zip(&mix.names).flat_map(|(call, name)| {
        let own = requests.iter().filter(|request| request.call == call);
        let [done, unknown] = [HttpRequest::succeeded, HttpRequest::is_in_doubt]
            .map(|counts| own.clone().filter(|request| counts(request)).count() as u64);
        let used =
            count_variables(name).map(|wanted| invariant.variables().find(|used| *used == wanted));
        let most = if used[1].is_some() { done } else { done + unknown };
        let ranges = used.into_iter().zip([done..=most, unknown..=unknown]);
        ranges.filter_map(|(variable, range)| Some(std::iter::repeat(variable?).zip(range)))
    });
    choices.multi_cartesian_product().map(Counts::from_iter).collect()
}

/// The items of one trial or case.
pub(super) struct Inspection<'a> {
    pub(super) mix: &'a Mix,
    pub(super) watch: &'a Watch,
    pub(super) mask: &'a Mask,
    pub(super) first_item: u64,
    /// The requests for each of them, by its number.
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

    /// What `invariant` forbids among the items that have `counts`.
    async fn rows(
        &self,
        snapshot: &mut Snapshot<'_>,
        invariant: &Invariant,
        counts: &BTreeMap<u64, Counts<'_>>,
    ) -> Result<BTreeMap<u64, Table>> {
        let number = |item: u64, variable: &str| *counts[&item].get(variable).unwrap_or(&item);
        let shown = |row: &Vec<String>| {
            row.iter().map(|value| shortened(&self.mask.apply(value), VALUE_MAX)).collect_vec()
        };
        let name = &invariant.name;
        let items = counts.keys().copied().collect_vec();
        let mut table = snapshot.read(&invariant.query, &items, number).await?;
        if invariant.has_bounds() {
            let present: HashSet<_> = table.iter().map(|row| row[0].clone()).collect();
            let absent = items.iter().map(u64::to_string).filter(|item| !present.contains(item));
            table.extend(absent.map(|item| vec![item, "0".to_owned()]));
        }
        let mut found = BTreeMap::<_, Table>::new();
        for row in &table {
            let numbers =
                row.iter().take(1).flat_map(|text| text.split(|sign: char| !sign.is_ascii_digit()));
            let mut issued = numbers
                .filter_map(|digits| digits.parse().ok())
                .filter(|item| self.issued.contains(item));
            let Some(item) = issued.next() else {
                ensure!(
                    self.watch.old_rows.contains(row),
                    text!("invariant-no-item", name, rows = rows_in_line([&shown(row)]))
                );
                continue;
            };
            let value = || {
                row[1].parse().with_context(|| {
                    text!("invariant-no-number", name, rows = rows_in_line([&shown(row)]))
                })
            };
            if counts.contains_key(&item)
                && (!invariant.has_bounds()
                    || invariant.forbids(value()?, |variable| number(item, variable).to_string()))
            {
                let kept = found.entry(item).or_default();
                kept.extend((kept.len() < ROWS_MAX).then(|| shown(row)));
            }
        }
        Ok(found)
    }
}
