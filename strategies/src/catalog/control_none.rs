//! `control-none`: no lock and no resource-side protection, so the checkers must detect violations.

use crate::catalog::no_lock::{self, NOTHING};
use crate::options::{self, NoOptions};
use crate::strategy::{Entry, Role};

pub(super) const ENTRY: Entry = Entry {
    name: "control-none",
    summary: "control: no lock and no guard; must show violations",
    page: PAGE,
    role: Role::Control { guilty: true },
    claims: NOTHING,
    renews: true,
    needs: &[],
    commands: |_| &[],
    one_process: false,
    calibration: None,
    schema: options::schema::<NoOptions>,
    build: no_lock::build,
};

const PAGE: &str = "\
A control in which every acquire succeeds immediately, so the checkers must detect violations in every run. If they do not,
the run is no evidence about the other strategies either.

**On the wire.** Nothing.

**Limitations.** No guarantees.
";
