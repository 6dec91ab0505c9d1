//! Registers that keep books: lists of records, written by steps and read by the oracle.

use redis::pipe;

use crate::register::{Register, RegisterError, Step};

/// How many keys are read or written in one round trip.
const BATCH: usize = 64;

/// Makes the witness know every one of `steps`.
pub(crate) async fn load(register: &Register, steps: &[&Step]) -> Result<(), RegisterError> {
    for step in steps {
        register.load(step).await?;
    }
    Ok(())
}

/// Gives each of `keys` (without the prefix) its first value.
pub(crate) async fn set(
    register: &Register,
    values: impl IntoIterator<Item = (String, i64)>,
) -> Result<(), RegisterError> {
    for batch in batches(values) {
        let mut pipe = pipe();
        for (key, value) in batch {
            pipe.set(format!("{}:{key}", register.prefix()), value).ignore();
        }
        register.query::<()>(&pipe).await?;
    }
    Ok(())
}

/// The values of `keys` (without the prefix), in their order.
pub(crate) async fn numbers(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
) -> Result<Vec<Option<i64>>, RegisterError> {
    let mut numbers = Vec::new();
    for batch in batches(keys) {
        let mut pipe = pipe();
        for key in batch {
            pipe.get(format!("{}:{key}", register.prefix()));
        }
        numbers.extend(register.query::<Vec<Option<i64>>>(&pipe).await?);
    }
    Ok(numbers)
}

/// The books `keys` (without the prefix), in their order, each a list of records of `N` numbers.
pub(crate) async fn records<const N: usize>(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
) -> Result<Vec<Vec<[u64; N]>>, RegisterError> {
    let mut books = Vec::new();
    for batch in batches(keys) {
        let mut pipe = pipe();
        for key in batch {
            pipe.lrange(format!("{}:{key}", register.prefix()), 0, -1);
        }
        for book in register.query::<Vec<Vec<u64>>>(&pipe).await? {
            books.push(book.as_chunks::<N>().0.to_vec());
        }
    }
    Ok(books)
}

/// Deletes `keys` (without the prefix).
pub(crate) async fn unlink(
    register: &Register,
    keys: impl IntoIterator<Item = String>,
) -> Result<(), RegisterError> {
    for batch in batches(keys) {
        let mut pipe = pipe();
        for key in batch {
            pipe.unlink(format!("{}:{key}", register.prefix())).ignore();
        }
        register.query::<()>(&pipe).await?;
    }
    Ok(())
}

/// Cuts `things` into pieces for one round trip each.
fn batches<T>(things: impl IntoIterator<Item = T>) -> impl Iterator<Item = Vec<T>> {
    let mut things = things.into_iter();
    std::iter::from_fn(move || {
        let batch: Vec<T> = things.by_ref().take(BATCH).collect();
        (!batch.is_empty()).then_some(batch)
    })
}
