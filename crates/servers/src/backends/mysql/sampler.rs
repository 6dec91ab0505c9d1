//! The samples of MySQL: the number of its connections, which needs no privilege.

use strategies::strategy::ServerAddress;

use crate::backends::sampler::Opening;
use crate::backends::sql_sampler;
use crate::network::ping::PingCost;

const CONNECTIONS: &str = "SHOW GLOBAL STATUS LIKE 'Threads_connected'";

/// The size of the reply varies by some bytes with the product and its version.
const COST: PingCost = PingCost { commands: 1, bytes: 278 };

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    sql_sampler::open(address, CONNECTIONS, COST)
}
