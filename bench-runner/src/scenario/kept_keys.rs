//! The keys of a scenario that the released [`Scenario`] has no field for.
//!
//! `Scenario::varied` keeps them as written, and only this module uses that field. The module that
//! reads a key validates it before it is kept, so it can read it again later without errors.
//!
//! | key | read by |
//! | --- | --- |
//! | `variants`, `sweep` | `versions`; they are kept only to be saved |
//! | `operations`, `measure` | `window` |
//! | `load`, if it has a replay or a crowd | `loads` |
//! | `slices`, `budget`, `strict`, `accept`, `stop-on` | `comparing` |
//! | `gates`, if a block implies further rules | `comparing` |
//! | `callers`, if it names a mistake | `callers` |

use crate::scenario::Scenario;
use crate::scenario::syntax::yaml::Pair;

impl Scenario {
    /// Keeps a top-level key with its value.
    pub(super) fn keep_as_written(&mut self, pair: &Pair) {
        self.varied.push(pair.clone());
    }

    /// The top-level `key` with its value, if it was kept.
    pub(crate) fn kept(&self, key: &str) -> Option<&Pair> {
        self.varied.iter().find(|pair| pair.key == key)
    }
}
