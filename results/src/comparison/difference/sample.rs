//! Cells with constructed accounts, for tests.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use crate::metrics::account::Account;
use crate::metrics::account::key::KeyTime;
use crate::metrics::account::request::RequestTime;
use crate::run::{CellResult, sample};

/// The account of four closed-loop workers that queue for one key, whose turn has these parts.
pub fn hot_key(work_us: f64, round_trips_us: f64, free_us: f64) -> Account {
    let turn_us = work_us + round_trips_us + free_us;
    let requests = RequestTime {
        count: 1_000.0,
        key_held_us: 3.0 * (work_us + round_trips_us),
        key_free_us: 4.0 * free_us,
        work_us,
        round_trips_us: Some(round_trips_us),
        ..RequestTime::default()
    };
    let key = KeyTime {
        demand: None,
        work: work_us / turn_us,
        round_trips: Some(round_trips_us / turn_us),
        blocked: 0.0,
        free_wanted: free_us / turn_us,
        idle: 0.0,
        per_second: 1e6 / turn_us,
    };
    Account {
        requests,
        slowest: RequestTime { count: 10.0, ..requests },
        busiest_key: Some(key),
        ..Account::default()
    }
}

/// A valid closed-loop cell with `account`.
pub fn cell(account: Account) -> CellResult {
    let mut cell = sample::run().cells.remove(0);
    cell.time_account = Some(Box::new(account));
    cell
}

pub fn edit(cell: &mut CellResult, change: impl FnOnce(&mut Account)) {
    let mut account = cell.time_account.as_deref().cloned().unwrap_or_default();
    change(&mut account);
    cell.time_account = Some(Box::new(account));
}

pub fn set_commands(cell: &mut CellResult, commands: &[(&str, f64)]) {
    let commands = commands.iter().map(|(name, count)| ((*name).to_owned(), *count));
    edit(cell, |account| account.evidence.commands = Some(commands.collect()));
}

/// A cell with this p99, in which 1% of the requests wait for 100 ms and the others take 0.5 ms.
pub fn sleeping(p99_us: f64) -> CellResult {
    let work = RequestTime { work_us: 500.0, ..RequestTime::default() };
    let mut cell = cell(Account {
        requests: RequestTime { count: 10_000.0, key_free_us: 1_000.0, ..work },
        slowest: RequestTime { count: 100.0, key_free_us: 100_000.0, ..work },
        ..Account::default()
    });
    cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p99 = Some(p99_us);
    cell
}
