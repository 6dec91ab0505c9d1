//! Analyses of a trial that both its checkers and its metrics need.

use std::any::Any;
use std::sync::{Arc, Mutex, PoisonError};

/// A cache that holds at most one value of each type.
#[derive(Debug, Default)]
pub(crate) struct Derived(Mutex<Vec<Arc<dyn Any + Send + Sync>>>);

impl Derived {
    /// The value of type `T`. Only the first call computes it.
    pub(crate) fn get<T: Any + Send + Sync>(&self, compute: impl FnOnce() -> T) -> Arc<T> {
        let values = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = values().iter().find_map(|value| Arc::clone(value).downcast().ok());
        known.unwrap_or_else(|| {
            let value = Arc::new(compute());
            values().push(Arc::clone(&value) as _);
            value
        })
    }
}

/// A copy starts empty, because its history may be changed.
impl Clone for Derived {
    fn clone(&self) -> Self {
        Self::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_type_is_computed_once_for_each_copy() {
        let derived = Derived::default();
        assert_eq!((*derived.get(|| 1_u8), *derived.get(|| 2_u16)), (1, 2));
        assert_eq!((*derived.get(|| 3_u8), *derived.clone().get(|| 4_u8)), (1, 4));
    }
}
