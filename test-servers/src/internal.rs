//! Items for the tests of this workspace, outside the released API.

use std::time::Duration;

use crate::mysql_server::MySqlServer;
use crate::wait::PATIENCE;

/// The time that a test allows for something that must take less than `limit`.
///
/// That is `limit` itself in the part `timing`, which runs one test at a time and sets
/// `LOCKBENCH_IN_TIME`. Elsewhere tests share the cores, and only a hang fails.
pub fn time_limit(limit: Duration) -> Duration {
    if std::env::var_os("LOCKBENCH_IN_TIME").is_some() { limit } else { limit + PATIENCE }
}

/// A new, empty database on the MySQL server that all tests share.
///
/// Users, global settings, counters and the names of `GET_LOCK` belong to the whole server. A test
/// uses lock names of its own, and starts a private server if it depends on the others.
pub fn mysql_database() -> MySqlServer {
    MySqlServer::on_shared_server()
}
