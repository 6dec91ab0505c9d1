//! The processes of an application, and their ways to its servers.

pub(crate) mod instance;
pub(crate) mod launch;
pub(crate) mod redirect;
pub(crate) mod routes;
pub(super) mod variables;
