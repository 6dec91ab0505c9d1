//! `control-none`: no lock, and the resource does not protect itself either, so the checkers must
//! detect violations.

use crate::catalog::no_lock;
use crate::entry_base::BASE;
use crate::strategy::{Claims, Entry, Role};

pub(super) const ENTRY: Entry = Entry {
    name: "control-none",
    summary: "control: no lock and no guard; must show violations",
    page: PAGE,
    role: Role::Control { guilty: true },
    claims: Claims::NONE,
    renews: true,
    build: no_lock::build,
    ..BASE
};

const PAGE: &str = "\
A control in which every acquire succeeds immediately, so the checkers must detect violations in every run. If they do not,
the run is no evidence about the other strategies either.

**On the wire.** Nothing.

**Limitations.** No guarantees.
";
