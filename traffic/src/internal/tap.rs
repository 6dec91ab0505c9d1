//! Taps for a given protocol.

use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};

use strategies::driver::secrets::Mask;

use crate::proxy::recording::{Recording, Track};
pub use crate::proxy::tap::decoding::Decoding;
pub use crate::proxy::tap::observer::{
    Attention, Content, Execution, Observed, Observer, Obstacle,
};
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

/// Lets `observer` choose what `tap` records and traps, unless it has one.
pub fn observe(tap: &Tap, observer: Observer) {
    tap.observer.get_or_init(|| observer);
}

/// Applies `effect` to the `nth` request after the one that triggers the trap of `tap`.
pub fn arm_next(tap: &Tap, effect: Effect, nth: usize) {
    *tap.next_trap.lock().unwrap_or_else(PoisonError::into_inner) = Some((effect, nth));
}

/// Sets whether `tap` keeps a MySQL server's offer of TLS from its clients, which then stay readable.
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

/// Makes `tap` write all traffic to `recording` as that of `client`, also that of its open connections.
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
