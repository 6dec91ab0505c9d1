//! What all processes of an application are started with.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use strategies::driver::secrets::Mask;
use strategies::internal::application::Application;
use strategies::strategy::BackendKind;

use crate::application::wire::Wire;

/// The password of a managed server, for an application that asks for one.
pub(crate) const MANAGED_PASSWORD: &str = "managed-password";

#[derive(Clone)]
pub(crate) struct Launch {
    pub(crate) application: Application,
    /// The values of its options, with environment variables expanded.
    pub(crate) expanded: BTreeMap<String, String>,
    pub(crate) mask: Arc<Mask>,
    pub(crate) wire: Wire,
    /// The backends that lockbench has started.
    pub(crate) managed: Vec<BackendKind>,
    /// Whether the taps hide that a managed MySQL offers TLS, which drivers prefer.
    pub(crate) hides_tls: bool,
    /// A private folder, and that of the logs.
    pub(crate) folder: PathBuf,
    pub(crate) logs: PathBuf,
}

impl Launch {
    pub(crate) fn expand<'a>(&'a self, written: &'a str) -> &'a str {
        self.expanded.get(written).map_or(written, String::as_str)
    }
}
