//! Asks a SQL server what the account of its address can change, and refuses one that can change
//! more than the application was given. What cannot be found out counts against the account.

mod grant;
mod inquiry;
mod mysql;
mod postgres;

use anyhow::{Result, anyhow, bail};
use itertools::Itertools as _;
use strategies::sql::dialect::Dialect;
use text::escape;
use text::message::text;

use self::inquiry::Excess;
use super::databases::{ANY, GivenDatabases, line_with};
use crate::stores::Stores;

/// The most reasons that an error lists, so that its remedy fits on the same screen.
const REASONS_MAX: usize = 8;

/// Fails if the account can change more than the `given` databases.
pub(crate) async fn check(given: &GivenDatabases) -> Result<()> {
    let GivenDatabases { application, address, .. } = given;
    let Some(dialect) = Dialect::of(address).filter(|_| !given.are_all()) else { return Ok(()) };

    let (excesses, statements) = ask(dialect, given).await.map_err(|error| {
        anyhow!(text!("app-account-unknown", address, line = line_with(application, [ANY]), error))
    })?;
    if excesses.is_empty() {
        return Ok(());
    }

    let indented = |line: &str| format!("  {}", escape::plain(line));
    let reasons = excesses.iter().map(|excess| &*excess.reason).unique().collect_vec();
    let mut lines = vec![text!("app-account-too-wide", address, own = given.own())];
    lines.extend(reasons.iter().copied().take(REASONS_MAX).map(indented));
    lines.extend((reasons.len() > REASONS_MAX).then(|| indented("…")));

    let listed = |statement: &String| format!("  {statement};");
    let (revoking, creating): (Vec<_>, Vec<_>) =
        statements.iter().partition(|statement| statement.starts_with("REVOKE"));
    lines.push(text!("app-account-confine"));
    lines.extend(creating.into_iter().map(listed));
    if !revoking.is_empty() {
        lines.push(text!("app-account-revoke"));
        lines.extend(revoking.into_iter().map(listed));
    }

    let line = line_with(application, excesses.iter().map(|excess| &*excess.database));
    lines.push(text!("app-account-or-give", line));
    bail!(lines.join("\n"))
}

/// What the account can change beyond the `given` databases, and the statements that create one
/// that cannot.
async fn ask(dialect: Dialect, given: &GivenDatabases) -> Result<(Vec<Excess>, Vec<String>)> {
    let session = Stores::open(&given.address).await?;
    // The account that is refused may have been made by an earlier proposal.
    let mut account = "lockbench_app".to_owned();
    if given.user() == account {
        account.push('2');
    }

    if dialect == Dialect::MySql {
        let excesses = mysql::excesses(&session, given).await?;
        Ok((excesses, mysql::confined_account(&session, given, &account).await?))
    } else {
        let excesses = postgres::excesses(&session, given).await?;
        Ok((excesses, postgres::confined_account(&session, given, &account).await?))
    }
}
