//! Helpers for resources that keep ledgers: lists of records, which steps (Lua scripts) append to
//! in Redis. They are read after the trial to check the workload's invariants.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use redis::{FromRedisValue, Pipeline, pipe};

use crate::register::{MAX_PIPELINE, Register, RegisterError, RegisterSetup, Step};

/// How many keys one command deletes.
const KEYS_PER_COMMAND: usize = 500;

/// How many entries of each ledger one pipeline reads at first; a multiple of every record length.
/// A whole ledger could exceed the limit on replies, and would block the server.
pub(crate) const FIRST_PAGE: usize = 1_200;

/// The most entries of one ledger that are read at once.
pub(crate) const PAGE: usize = FIRST_PAGE * MAX_PIPELINE;

/// Connects to the resource store and loads `steps` into it.
async fn connect_and_load(
    setup: &RegisterSetup,
    steps: &[&Step],
) -> Result<Register, RegisterError> {
    let register = Register::connect(setup).await?;
    for step in steps {
        register.load(step).await?;
    }
    Ok(register)
}

/// Loads `steps`, for a resource whose keys have no initial value.
pub(crate) async fn load(setup: &RegisterSetup, steps: &[&Step]) -> Result<(), RegisterError> {
    connect_and_load(setup, steps).await.map(drop)
}

/// Loads `steps` and sets the key `open`. Steps initialize a missing key only if `open` exists. If
/// Redis loses its data, it also loses `open`, so the steps fail instead of starting again from the
/// initial values.
pub(crate) async fn open(setup: &RegisterSetup, steps: &[&Step]) -> Result<(), RegisterError> {
    let register = connect_and_load(setup, steps).await?;
    register.query(pipe().set(format!("{}:open", setup.prefix), 1).ignore()).await
}

/// The name `<kind>:<key>` of each of `keys`.
pub(crate) fn names(kind: &str, keys: &[u32]) -> impl Iterator<Item = String> {
    keys.iter().map(move |key| format!("{kind}:{key}"))
}

/// The values of `keys` (without the prefix), in their order.
pub(crate) async fn numbers(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
) -> Result<Vec<Option<i64>>, RegisterError> {
    let mut numbers = Vec::new();
    for batch in batches(keys, register.batch) {
        let mut pipe = pipe();
        for key in batch {
            pipe.get(format!("{}:{key}", register.prefix()));
        }
        numbers.extend(register.query::<Vec<Option<i64>>>(&pipe).await?);
    }
    Ok(numbers)
}

/// The ledgers at `keys` (without the prefix), in order. Each is a list of records of `N` numbers,
/// which `record` converts.
pub(crate) async fn records<const N: usize, T>(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
    record: impl Fn([u64; N]) -> T,
) -> Result<Vec<Vec<T>>, RegisterError> {
    pages(register, keys, Pipeline::lrange, |ledger: &mut Vec<T>, page: Vec<u64>| {
        ledger.extend(page.as_chunks::<N>().0.iter().copied().map(&record));
    })
    .await
}

/// Reads the lists or sorted sets at `keys` (without the prefix) with the command `range`, and
/// builds a ledger of each by calling `add` with its pages.
pub(crate) async fn pages<Entry: FromRedisValue, Ledger: Default>(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
    range: fn(&mut Pipeline, String, isize, isize) -> &mut Pipeline,
    add: impl Fn(&mut Ledger, Vec<Entry>),
) -> Result<Vec<Ledger>, RegisterError> {
    let read = async |keys: &[String], page: Range<usize>| {
        let mut pipe = pipe();
        for key in keys {
            let first = page.start.cast_signed();
            let last = page.end.cast_signed() - 1;
            range(&mut pipe, format!("{}:{key}", register.prefix()), first, last);
        }
        register.query::<Vec<Vec<Entry>>>(&pipe).await
    };

    // One pipeline reads the first page of every ledger in a batch. A ledger whose page is full is
    // then read alone, in larger pages, until one is not full.
    let mut ledgers = Vec::new();
    for batch in batches(keys, register.batch) {
        for (key, mut page) in batch.chunks(1).zip(read(&batch, 0..FIRST_PAGE).await?) {
            let mut ledger = Ledger::default();
            let mut asked = 0..FIRST_PAGE;
            while page.len() == asked.len() {
                add(&mut ledger, page);
                asked = asked.end..asked.end + PAGE;
                page = read(key, asked.clone()).await?.pop().unwrap_or_default();
            }
            add(&mut ledger, page);
            ledgers.push(ledger);
        }
    }
    Ok(ledgers)
}

/// Reads those of `fields` that the hash `name` has, one by one, because it is too large for a
/// reply.
pub(crate) async fn fields<T: FromRedisValue>(
    register: &Register,
    name: &str,
    fields: impl Iterator<Item = u64>,
) -> Result<HashMap<u64, T>, RegisterError> {
    let fields = Vec::from_iter(fields.collect::<BTreeSet<_>>());
    let mut found = HashMap::new();
    for batch in register.batches(&fields, 1) {
        let mut pipe = pipe();
        for field in batch {
            pipe.hget(name, field);
        }
        let values = register.query::<Vec<Option<T>>>(&pipe).await?;
        found.extend(batch.iter().zip(values).filter_map(|(field, value)| Some((*field, value?))));
    }
    Ok(found)
}

/// Deletes `keys` (without the prefix).
pub(crate) async fn unlink(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
) -> Result<(), RegisterError> {
    let keys = keys.into_iter().map(|key| format!("{}:{key}", register.prefix()));
    for batch in batches(keys, KEYS_PER_COMMAND) {
        register.query::<()>(pipe().unlink(batch).ignore()).await?;
    }
    Ok(())
}

/// Deletes `<kind>:<key>` for every combination of `kinds` and `keys`, and the keys shared by the
/// whole resource.
pub(crate) async fn unlink_kinds(
    register: &Register,
    kinds: &[&str],
    keys: &[u32],
) -> Result<(), RegisterError> {
    let shared = ["open", "seq"].map(str::to_owned);
    unlink(register, shared.into_iter().chain(kinds.iter().flat_map(|kind| names(kind, keys))))
        .await
}

/// Connects to the resource store and calls [`unlink_kinds`].
pub(crate) async fn clear(
    setup: &RegisterSetup,
    kinds: &[&str],
    keys: &[u32],
) -> Result<(), RegisterError> {
    unlink_kinds(&Register::connect(setup).await?, kinds, keys).await
}

/// Splits `items` into batches of `size`.
fn batches<T>(items: impl IntoIterator<Item = T>, size: usize) -> impl Iterator<Item = Vec<T>> {
    let mut items = items.into_iter();
    std::iter::from_fn(move || {
        let batch: Vec<T> = items.by_ref().take(size).collect();
        (!batch.is_empty()).then_some(batch)
    })
}
