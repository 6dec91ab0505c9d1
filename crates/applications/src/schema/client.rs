//! Loads SQL with the command-line client of its server.

use std::process::Stdio;

use anyhow::{Result, bail};
use itertools::Itertools as _;
use proxy::tap::shortened;
use regex::Regex;
use server_setup::{mysql, postgres, program};
use strategies::net::mask::Mask;
use strategies::sql::dialect::Dialect;
use strategies::strategy::ServerAddress;
use text::message::text;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;
use tokio::runtime::Handle;

use crate::isolation::Boundary;
use crate::process::variables::of_backend;
use crate::schema::script::Script;

/// Allows a date of zeros as a default. Older servers accept one, and Navicat's dumps do not save
/// that mode.
const ZERO_DATES: &str = "--init-command=SET sql_mode = REPLACE(REPLACE(@@sql_mode, 'NO_ZERO_DATE', ''), 'NO_ZERO_IN_DATE', '')";

/// The client for `address`; `None` if there is none, or the address has options such as TLS or a
/// ceiling.
pub(super) fn find(address: &ServerAddress) -> Option<Command> {
    if address.options().next().is_some() || address.socket().is_some() {
        return None;
    }
    let is_mysql = Dialect::of(address)? == Dialect::MySql;

    // Prefer the client that is installed beside the server.
    let (server, names) = if is_mysql {
        (mysql::find(), &["mariadb", "mysql"][..])
    } else {
        (postgres::find(), &["psql"][..])
    };
    let beside = names
        .iter()
        .filter_map(|name| Some(server.as_ref().ok()?.with_file_name(name)))
        .find(|path| path.is_file());
    let mut client = Command::new(beside.or_else(|| program::find(names))?);

    if is_mysql {
        configure_mysql(&mut client, address);
    } else {
        configure_psql(&mut client, address);
    }
    client.args(["-h", of_backend(address, "host").trim_matches(['[', ']'])]);
    Some(client)
}

fn configure_mysql(client: &mut Command, address: &ServerAddress) {
    let part = |name| of_backend(address, name);
    client.args([
        "--no-defaults",
        "--protocol=TCP",
        "--binary-mode",
        "--default-character-set=utf8mb4",
        "--max-allowed-packet=1G",
        ZERO_DATES,
    ]);
    client
        .args(["-P", &part("port"), "-u", &part("user"), "-D", &part("database")])
        .env("MYSQL_PWD", part("password"));
}

fn configure_psql(client: &mut Command, address: &ServerAddress) {
    // An inherited variable such as PGHOSTADDR or PGSERVICE could lead to another server.
    for (name, _) in std::env::vars_os() {
        if name.as_encoded_bytes().starts_with(b"PG") {
            client.env_remove(name);
        }
    }

    let part = |name| of_backend(address, name);
    client.args([
        "--no-psqlrc",
        "--no-password",
        "--quiet",
        "--set=ON_ERROR_STOP=1",
        "--file=-",
        "-p",
        &part("port"),
        "-U",
        &part("user"),
    ]);
    client
        .env("PGDATABASE", part("database"))
        .env("PGPASSWORD", part("password"))
        .env("PGCLIENTENCODING", "UTF8")
        .env("PGOPTIONS", "-c synchronous_commit=off");
}

/// Starts `client`, within `boundary` if there is one, and passes `script` to it.
pub(super) async fn load(
    mut client: Command,
    boundary: Option<&Boundary>,
    script: &Script<'_>,
    mask: &Mask,
) -> Result<()> {
    client.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
    let runtime = Handle::current();
    let mut start = move || {
        let _entered = runtime.enter();
        client.spawn()
    };
    let mut child = match boundary {
        Some(boundary) => boundary.run(start),
        None => start(),
    }?;

    let input = child.stdin.take();
    // A failed write is ignored: the client stops reading at its first error, which is reported
    // below.
    let (_, output) =
        tokio::join!(async { input?.write_all(&script.sql).await.ok() }, child.wait_with_output());
    let output = output?;
    if output.status.success() {
        return Ok(());
    }

    // Both clients print the line of an error, which is traced back to its file.
    let printed = String::from_utf8_lossy(&output.stderr);
    let located = Regex::new(r"(?m)^(?:ERROR.*? at line |psql:<stdin>:)(\d+): (.*)")?
        .captures_iter(&printed)
        .last();
    let (path, error) = match &located {
        Some(groups) => (script.place(groups[1].parse()?), &groups[2]),
        None => (script.paths(), &*printed),
    };
    bail!(text!(
        "app-schema-failed",
        path,
        error = shortened(&mask.apply(error).split_whitespace().join(" "), 400)
    ))
}
