//! Records the traffic between the agents of a trial and the lock's servers.

use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use history::timeline::wire::{WIRE_FILE, WIRE_MAX};
use plan::Cell;
use proxy::recording::Recording;
use proxy::tap::Tap;
use proxy::tap::decoding::Decoding;
use reports::trace::wire::agent_name;
use servers::backends::backend::Backend;
use servers::supervisor::protocol::{RecordedLink, Request};
use strategies::strategy::BackendKind;
use text::message::{Message, message};

use crate::testbed::Testbed;

impl Testbed {
    /// If `cell` is traced, records its new connections into the trial's `folder`.
    pub(crate) async fn start_recording(&mut self, cell: &Cell, folder: &Path) -> Result<()> {
        if !is_traced(cell) {
            return Ok(());
        }

        // An application has already opened its connections, and only the taps on its routes know
        // the state of their sessions.
        if let Some(running) = &self.applications.running {
            let recording = Recording::create(&folder.join(WIRE_FILE), &[], WIRE_MAX)?;
            for (agent, instance) in (0..).zip(&running.instances) {
                for tap in instance.routes.taps() {
                    Arc::clone(&recording).divert(tap, agent_name(agent));
                }
            }
            self.applications.recording = Some(recording);
            return Ok(());
        }

        let used = |kind| kind != BackendKind::Witness && cell.needs.contains(&kind);
        let servers: Vec<_> =
            self.backends().filter(|it| used(it.kind())).flat_map(Backend::nodes).collect();
        let mut links = Vec::new();
        for (name, address) in &servers {
            links.extend((0..).zip(self.links.to(name)).map(|(agent, link)| RecordedLink {
                name: link.name().to_owned(),
                client: agent_name(agent),
                server: if servers.len() > 1 { name.clone() } else { String::new() },
                decoding: Decoding::of(address),
            }));
        }

        let path = folder.join(WIRE_FILE);
        let secrets = self.drivers.secrets();
        self.link.record(&Request::Record { path, secrets, links }).await
    }

    /// Ends the recording of `cell`, if any. Returns a warning if it is incomplete.
    pub(crate) async fn end_recording(&mut self, cell: &Cell) -> Option<Message> {
        if !is_traced(cell) {
            return None;
        }

        if let Some(recording) = self.applications.recording.take() {
            for instance in &self.application().ok()?.instances {
                instance.routes.taps().for_each(Tap::stop_recording);
            }
            return recording.end().err().map(|why| message!("stopped-recording-incomplete", why));
        }
        self.link
            .record(&Request::EndRecording)
            .await
            .err()
            .map(|error| format!("{error:#}").into())
    }
}

/// Whether the traffic of `cell` is recorded.
pub(crate) fn is_traced(cell: &Cell) -> bool {
    cell.head.options.trace_wire
}
