//! Guards for assertions in loops, which would otherwise pass if the items were missing.

/// Returns `items`, and asserts that there are `count` of them.
#[track_caller]
pub(crate) fn exactly<T>(count: usize, items: impl IntoIterator<Item = T>) -> Vec<T> {
    let items = Vec::from_iter(items);
    assert_eq!(items.len(), count, "wrong number of items to check");
    items
}

/// Returns `items`, and asserts that there is at least one.
#[track_caller]
pub(crate) fn non_empty<T>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let items = Vec::from_iter(items);
    assert!(!items.is_empty(), "no items to check");
    items
}
