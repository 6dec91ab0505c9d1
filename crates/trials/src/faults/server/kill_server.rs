//! `kill-server`: kills the server under test and keeps it down, for a while or until the trial
//! ends.

use crate::faults::fault::{Entry, NODES, REST, Target, WHICH};
use crate::faults::server::restart_server::RestartServer;

pub(crate) const ENTRY: Entry = Entry {
    name: "kill-server",
    summary: "kills the server under test and keeps it down, by default for the rest of the trial",
    page: PAGE,
    target: Target::Process,
    lasts: Some(REST),
    points: false,
    options: &[NODES, WHICH],
    commands: &[],
    build: |fault| Box::new(RestartServer::of(fault)),
};

const PAGE: &str = "\
Kills the server under test (SIGKILL, or SIGQUIT for PostgreSQL), or some of them if the lock uses several (`nodes`). After `for`, or otherwise at the end of the measured window,
it restarts with the same address and data directory. Managed servers only.

**Proof.** The process has exited and is still down at the end of the fault.

**What to expect.** A lock on several servers stays available while a majority is up. Otherwise acquires fail within their timeouts. A naive holder keeps working, which is not a violation.
";
