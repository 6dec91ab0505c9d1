//! Items for the tests of this workspace, outside the released API.

use std::time::Duration;

use crate::mysql_server::MySqlServer;
pub use crate::shared::unique_name;
use crate::wait::PATIENCE;

/// The time that a test allows for something that must take less than `limit`.
///
/// The `timing` part of the test suite runs one test at a time and sets `LOCKBENCH_IN_TIME`, so it
/// gets `limit` itself. Elsewhere tests share the cores, so the limit is extended until only a hang
/// exceeds it.
pub fn time_limit(limit: Duration) -> Duration {
    if std::env::var_os("LOCKBENCH_IN_TIME").is_some() { limit } else { limit + PATIENCE }
}

/// A new, empty database on the MySQL server that all tests share.
///
/// Users, global settings, counters and the names of `GET_LOCK` belong to the whole server. A test
/// must use lock names of its own, and start a private server if it depends on users, global
/// settings or counters.
pub fn mysql_database() -> MySqlServer {
    MySqlServer::on_shared_server()
}
