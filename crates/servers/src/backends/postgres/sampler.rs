//! The samples of PostgreSQL: the number of its connections, and of those that wait for a row lock.
//! Neither needs a privilege, but without `pg_read_all_stats` only the user's own waits are seen.

use strategies::strategy::ServerAddress;

use crate::backends::sampler::Opening;
use crate::backends::sql_sampler;
use crate::network::ping::PingCost;

/// The count of a trial's statements leaves out those that name a `pg_stat_` view.
const CONNECTIONS: &str = "SELECT (SELECT count(*) FROM pg_stat_activity
    WHERE wait_event_type = 'Lock' AND wait_event IN ('transactionid', 'tuple')),
    sum(numbackends) FROM pg_stat_database";

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    sql_sampler::open(address, CONNECTIONS, PingCost::default())
}
