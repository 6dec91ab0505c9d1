//! The logs that a scenario replays, and the encoding of any file of a user.

pub use crate::log::encoding::encoding_of;
pub use crate::log::{LogError, Reading, read};
