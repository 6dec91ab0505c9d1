//! The secrets that are masked in the log and the error messages of a driver.

/// The name of the JSON file that lists a driver's secrets. It is in the same directory as the
/// driver's socket.
pub const SECRETS: &str = "secrets";
