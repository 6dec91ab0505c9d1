//! Replayed logs and crowds.

pub use crate::arrivals::query::{
    CountPer, DateOrder, DecimalMark, Denied, Files, Query, TimeAt, WorkUnit,
};
pub use crate::arrivals::recording::{Recording, Summary};
pub use crate::arrivals::scaling::popularity::WholeLog;
pub use crate::arrivals::traffic::{Copies, Crowd, Replay, Rules, Traffic};
pub use crate::arrivals::visits::{VISITS_MAX, Visit, Visits};
pub use crate::arrivals::work::Work;
pub use crate::arrivals::work::statistics::{Misfit, Statistics};
