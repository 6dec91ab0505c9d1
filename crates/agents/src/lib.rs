//! The processes that send the load.
//!
//! [`agent`] has the load process, its protocol and the controller's pool of them. [`drivers`] builds
//! and starts the processes of real client libraries. [`ceilings`] keeps both within the load that an
//! external server allows.

pub mod agent;
pub mod ceilings;
pub mod drivers;
