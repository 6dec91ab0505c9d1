//! Finds the keys that belong to one user or order: each has a few rows close together.
//!
//! Further users bring further such keys, and do not make these any busier.

/// A key with more rows is shared by many users.
const ROWS_MAX: usize = 32;
/// The rows of a key are close together if chance puts them as close less often than this.
const CHANCE: f64 = 0.05;
/// Fewer such keys could be items that were briefly in demand.
const KEYS_MIN: usize = 5;

/// For each key, whether it is a session. `positions` has the numbers of each key's rows among all
/// `rows`. They stand for times, so that a rush of all users does not make every key a session.
pub(super) fn find(positions: &[Vec<usize>], rows: usize) -> Vec<bool> {
    let is_close = |own: &Vec<usize>| {
        let [first, .., last] = own[..] else { return false };
        let span = (last - first) as f64 / rows as f64;
        let count = own.len() as f64;
        own.len() <= ROWS_MAX && count * span.powf(count - 1.0) < CHANCE
    };
    let close: Vec<bool> = positions.iter().map(is_close).collect();

    let count = close.iter().filter(|it| **it).count();
    let repeated = positions.iter().filter(|own| own.len() > 1).count();
    if count >= KEYS_MIN && 3 * count > repeated { close } else { vec![false; close.len()] }
}
