//! Arrays that move to scratch files when they grow, and threads that share them. With these, the
//! memory of a check does not depend on the length of its trial.

pub(crate) mod array;
pub(crate) mod cursor;
pub(crate) mod index;
pub(crate) mod parallel;
pub(crate) mod scratch;
