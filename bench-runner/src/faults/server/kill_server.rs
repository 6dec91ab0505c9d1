//! `kill-server`: the server under test is gone, for a while or until the trial is over.

use crate::faults::fault::{Entry, NODES, REST, Target, WHICH};
use crate::faults::server::restart_server::RestartServer;

pub(crate) const ENTRY: Entry = Entry {
    name: "kill-server",
    summary: "the server under test is killed and stays away, until the trial is over if nothing else is said",
    page: PAGE,
    target: Target::Process,
    lasts: Some(REST),
    points: false,
    options: &[NODES, WHICH],
    commands: &[],
    build: |fault| Box::new(RestartServer::of(fault)),
};

const PAGE: &str = "\
The process of the server under test, or of some where the lock has several (`nodes`), is killed (SIGKILL). When `for` has passed, or else at the end of the measured window,
it is started again at the same address and in the same folder. Only for a server that lockbench started.

**Proof.** The process was waited for and has ended, and is still gone when it is over.

**What to expect.** A lock on several servers stays available while a majority is up. Otherwise acquires fail within their timeouts. A naive holder works on, and may.
";
