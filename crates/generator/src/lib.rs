//! The load loop of an agent: the arrival schedule, the workers, and the life cycle of an instance.
//!
//! A `Launcher` runs each `Instance` on a thread and a runtime of its own. The instance builds its
//! strategy and its workload from the assignment (`parts`), connects, rehearses the lock of a
//! driver, and reports that it is ready. From the start time on, each `Worker` is a task that runs
//! one operation at a time through its `Session`. The workers share a `Shift`, whose two signals
//! end the load: after `closing` no operation starts, and `cancel` aborts those in flight.
//!
//! Under closed-loop load, a worker starts its next operation after its think time, unless `turns`
//! has paused it. Under open-loop load, the `pacer` follows a `Schedule` and pushes each arrival
//! onto a `Queue`, from which idle workers take it. Retries wait in `Comebacks`, and then join the
//! same queue. What no worker took is recorded as `unstarted`. In a trial with faults, the first
//! instance of an agent also runs the `contender`.

pub mod assignment;
pub mod comebacks;
mod contender;
pub mod early_end;
pub mod instance;
pub mod launcher;
pub mod neighbour;
pub mod pacer;
mod parts;
pub mod queue;
pub mod rehearsal;
pub mod schedule;
mod stalls;
pub mod turns;
mod unstarted;
pub mod worker;
