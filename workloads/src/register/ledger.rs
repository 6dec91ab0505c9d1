//! Helpers for resources that keep ledgers: lists of records, which steps (Lua scripts) append to
//! in Redis. They are read after the trial to check the workload's invariants.

use redis::pipe;

use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// How many keys one command deletes.
const KEYS_PER_COMMAND: usize = 500;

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

/// The ledgers at `keys` (without the prefix), in order. Each is a list of records of `N` numbers.
pub(crate) async fn records<const N: usize>(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
) -> Result<Vec<Vec<[u64; N]>>, RegisterError> {
    let mut ledgers = Vec::new();
    for batch in batches(keys, register.batch) {
        let mut pipe = pipe();
        for key in batch {
            pipe.lrange(format!("{}:{key}", register.prefix()), 0, -1);
        }
        for list in register.query::<Vec<Vec<u64>>>(&pipe).await? {
            ledgers.push(list.as_chunks::<N>().0.to_vec());
        }
    }
    Ok(ledgers)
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
