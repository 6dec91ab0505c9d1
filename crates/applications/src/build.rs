//! Runs the `build` of an application, which alone of its programs may download.

use std::sync::Arc;

use agents::drivers::process::{DriverExit, DriverProcess};
use anyhow::{Result, bail};
use text::message::text;

use crate::isolation::Boundary;
use crate::process::launch::Launch;

/// Runs `build` to its end. It gets neither `env` nor a server.
pub async fn run(launch: &Launch) -> Result<()> {
    let command = launch.application.build.clone();
    let Some(name) = command.first().cloned() else { return Ok(()) };

    let log = launch.logs.join("app-build.log");
    let folder = launch.folder.clone();
    let mask = Arc::clone(&launch.mask);
    let start = move || DriverProcess::spawn(&command, Vec::new(), &folder, log, mask);
    let boundary = Boundary::of_build(&launch.application)?;
    let process = match &boundary {
        Some(boundary) => boundary.run(start),
        None => start(),
    }?;

    let path = process.log.display();
    let problem = match launch.wait_for_exit(&process).await {
        // Nothing is measured yet, so a denial that the build has survived does not matter.
        Some(DriverExit::Code(0)) => return Ok(()),
        Some(what) => text!("app-build-failed", name, what, path),
        None => text!("app-build-late", name, path),
    };
    let mut lines = vec![problem + &process.logged_errors().await];
    lines.extend(boundary.and_then(|boundary| boundary.denials()));
    bail!(lines.join("\n"))
}
