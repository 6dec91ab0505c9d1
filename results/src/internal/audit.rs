//! What the runner needs to audit an application.

pub use crate::audit::application::APPLICATION_PROPERTIES;
pub use crate::audit::catalogue::all_properties;
pub use crate::run::extension::workload::audit_label;
