//! The logs that a scenario replays, the locks of a capture, and the encoding of any file of a user.

pub use crate::log::capture::profile::profile;
pub use crate::log::encoding::encoding_of;
pub use crate::log::files::is_stdin;
pub use crate::log::{LogError, Reading, read};
