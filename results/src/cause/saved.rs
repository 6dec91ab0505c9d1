//! Opens the saved trials in `results/tests/bottlenecks`.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use std::path::{Path, PathBuf};

use crate::check::checked_trial::check_trial;
use crate::metrics::account::Account;

pub fn folder(set: &str, trial: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/bottlenecks").join(set).join(trial)
}

pub fn account(set: &str, trial: &str) -> Account {
    check_trial(&folder(set, trial))
        .unwrap()
        .result
        .figures
        .time_account
        .as_deref()
        .unwrap()
        .clone()
}
