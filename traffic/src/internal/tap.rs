//! Creates taps for a given protocol, and configures what they record and trap.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use strategies::driver::secrets::Mask;
use strategies::internal::application::Redactor;

use crate::proxy::recording::{Recording, Track};
pub use crate::proxy::tap::decoding::Decoding;
pub use crate::proxy::tap::observer::{
    Attention, Content, Execution, Observed, Observer, Obstacle,
};
pub use crate::proxy::tap::screen::permission::{Attempt, Permission};
pub use crate::proxy::tap::screen::redis::databases_named;
pub use crate::proxy::tap::statement::{Action, Sql};
use crate::proxy::tap::{Effect, Sink, Tap};

/// Like [`Tap::new`], for a server whose traffic has this `decoding`.
pub fn tap(
    decoding: Decoding,
    client: &str,
    server: &str,
    sink: Sink,
    mask: Arc<Mask>,
) -> Arc<Tap> {
    Tap::decoding(decoding, client, server, sink, mask)
}

/// Returns `track` for a server whose traffic has this `decoding`.
pub const fn track(mut track: Track, decoding: Decoding) -> Track {
    track.decoding = decoding;
    track
}

/// Lets `redactor` decide what `tap` shows of commands and replies.
pub fn redact(tap: &Tap, redactor: Arc<Redactor>) {
    tap.redactor.get_or_init(|| redactor);
}

/// Lets `observer` choose what `tap` records and traps. Does nothing if `tap` has an observer.
pub fn observe(tap: &Tap, observer: Observer) {
    tap.observer.get_or_init(|| observer);
}

/// Lets `editor` replace the words of each Redis command. Does nothing if `tap` has an editor.
pub fn edit(tap: &Tap, editor: impl Fn(&[&[u8]]) -> Option<Vec<Vec<u8>>> + Send + Sync + 'static) {
    tap.editor.get_or_init(|| Box::new(editor));
}

/// Lets the clients of `tap` log in, or reach a database, only with `permission`.
pub fn confine(tap: &Tap, permission: Arc<dyn Permission>) {
    tap.permission.get_or_init(|| permission);
}

/// Applies `effect` to the `nth` request after the one that triggers the trap of `tap`.
pub fn arm_next(tap: &Tap, effect: Effect, nth: usize) {
    tap.arm_next(effect, nth);
}

/// Sets whether `tap` removes the offer of TLS from the greeting of a MySQL server, so that the
/// traffic of its clients stays readable.
pub fn hide_tls(tap: &Tap, hides: bool) {
    tap.hides_tls.store(hides, Ordering::Relaxed);
}

/// Makes `tap` accept any password for a Redis server that has none.
pub fn accept_passwords(tap: &Tap) {
    tap.accepts_passwords.store(true, Ordering::Relaxed);
}

/// Whether a client of `tap` has sent a password that its server would have rejected.
pub fn has_accepted_password(tap: &Tap) -> bool {
    tap.has_accepted_password.load(Ordering::Relaxed)
}

/// Makes `tap` write all its traffic to `recording` under the name `client`, including the traffic
/// of connections that are already open.
pub fn record_into(tap: &Tap, recording: Arc<Recording>, client: String) {
    *tap.diversion() = Some(Box::new(move |connection, mut step| {
        step.client.clone_from(&client);
        recording.add(connection, step);
    }));
}

/// Ends [`record_into`].
pub fn stop_recording(tap: &Tap) {
    *tap.diversion() = None;
}
