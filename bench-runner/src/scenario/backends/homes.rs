//! The `backend` option of a strategy, which selects among the backends that its lock supports.

use servers::backends::catalog;
use strategies::strategy::BackendKind;

use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Placed;
use crate::scenario::syntax::values::choice;
use crate::scenario::syntax::yaml::Pair;

/// The key of the option.
pub(crate) const KEY: &str = "backend";

/// The backends on which any single-Redis lock can run.
pub(crate) const HOMES: [BackendKind; 3] = strategies::strategy::ONE_MASTER;

/// Reads the value of [`KEY`] from the options of a strategy.
pub(crate) fn read_home(
    pairs: &[Pair],
    errors: &mut Vec<ValidationError>,
) -> Option<Placed<BackendKind>> {
    let pair = pairs.iter().find(|pair| pair.key == KEY)?;
    let homes: Vec<_> = catalog::under_test().map(|kind| (kind.name(), kind)).collect();
    let value = choice(KEY, &homes, &pair.value, errors)?;
    Some(Placed { value, place: pair.value.place })
}
