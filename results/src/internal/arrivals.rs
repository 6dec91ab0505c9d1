//! Replayed logs and crowds.

pub use crate::arrivals::query::{
    CountPer, DateOrder, DecimalMark, Files, Query, TimeAt, WorkUnit,
};
pub use crate::arrivals::recording::{Recording, Summary};
pub use crate::arrivals::traffic::{Crowd, Replay, Traffic};
pub use crate::arrivals::visits::{VISITS_MAX, Visit, Visits};
pub use crate::arrivals::work::{Tail, Work};
