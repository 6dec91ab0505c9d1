//! The workloads that test an application over HTTP.
//!
//! The strategy `app` acquires no lock, because the application does its own locking. An operation
//! is one HTTP request, and its outcome is what the scenario's rules say about the reply. See
//! `docs/decisions/0023-applications.md`.
//!
//! The four `http-*` entries of the catalogue all build an `HttpWorkload`, and differ in their
//! `Terms`: the promise that the application is tested against. Building validates the options as
//! they are written in YAML (the `Written*` types and `Common`) and compiles them. A request
//! becomes a `Template` with variables such as `{{item}}`. A `Call` is a measured request, with the
//! `Rules` for its replies. A `Step` is an unmeasured request, such as a login, whose cookies and
//! captured values are kept in a `UserSession`. A `Statement` is SQL or a Redis command.
//!
//! Two kinds of process build the workload from the same options:
//!
//! - The controller runs the statements that prepare and check a trial, and logs the users in. It
//!   then adds a `Briefing` to the options, with the URLs, items and sessions of that trial.
//! - An agent finds the briefing in its options, and generates the `Load`. For each operation,
//!   `Tickets` chooses the item, the user and the instance, and a `Sender` fills in the template,
//!   sends the request and classifies the reply as an `Answer`. If a replayed log has keys, `Logged`
//!   says which item an arrival is for.
//!
//! The controller has a `Sender` too, for logins, probes and audits. A `Sender` describes a
//! request by its template, and a reply by an `Excerpt`, so that neither shows a user's data.

pub mod briefing;
pub(crate) mod call;
pub mod cookies;
mod excerpt;
pub mod invariant;
mod json_path;
mod load;
pub mod logged;
mod request;
pub(crate) mod rules;
pub mod sender;
pub(crate) mod settings;
pub mod statements;
mod steps;
pub mod terms;
mod tickets;
pub mod users;
pub(crate) mod versioning;
mod workload;

pub(crate) use terms::Terms;
pub use workload::HttpWorkload;
