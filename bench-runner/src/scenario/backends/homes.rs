//! On which servers a lock lives, where it could live on several kinds.

use strategies::strategy::BackendKind;

use crate::backends::catalog;
use crate::scenario::syntax::diagnostic::Complaint;
use crate::scenario::syntax::fields::Placed;
use crate::scenario::syntax::values::choice;
use crate::scenario::syntax::yaml::Pair;

/// The key of a strategy that says so.
pub const KEY: &str = "backend";

/// The kinds on which every lock of one Redis can run.
pub const HOMES: [BackendKind; 3] =
    [BackendKind::Redis, BackendKind::RedisReplicated, BackendKind::RedisCluster];

/// What stands behind [`KEY`] among the options of a strategy.
pub fn read_home(pairs: &[Pair], complaints: &mut Vec<Complaint>) -> Option<Placed<BackendKind>> {
    let pair = pairs.iter().find(|pair| pair.key == KEY)?;
    let homes: Vec<_> = catalog::under_test().map(|kind| (kind.name(), kind)).collect();
    let value = choice(KEY, &homes, &pair.value, complaints)?;
    Some(Placed { value, place: pair.value.place })
}
