//! Items for the other crates of this workspace. They are not part of the released API.

/// The library that redirects connections; `interposer/redirect.rs` describes its variables.
#[cfg(shim)]
pub const REDIRECT_LIBRARY: Option<&[u8]> =
    Some(include_bytes!(concat!(env!("OUT_DIR"), "/redirect_shim.so")));
/// This platform has no library that redirects connections.
#[cfg(not(shim))]
pub const REDIRECT_LIBRARY: Option<&[u8]> = None;
