//! The properties that an audit tests in an application.

pub use crate::audit::application::APPLICATION_PROPERTIES;
pub use crate::audit::catalogue::all_properties;
