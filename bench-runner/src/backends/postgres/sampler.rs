//! The samples of PostgreSQL: the number of its connections, which needs no privilege.

use strategies::strategy::ServerAddress;

use crate::backends::sampler::Opening;
use crate::backends::sql_sampler;
use crate::network::ping::PingCost;

/// The count of a trial's statements leaves out those that name a `pg_stat_` view.
const CONNECTIONS: &str = "SELECT sum(numbackends) FROM pg_stat_database";

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    sql_sampler::open(address, CONNECTIONS, PingCost::default())
}
