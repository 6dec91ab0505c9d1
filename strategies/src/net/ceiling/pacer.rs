//! Holds back the bytes of one connection until the shared rate limiter (`Meter`) admits their
//! request.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use async_net::Throttle;
use tokio::time::{Sleep, sleep};

use crate::clock::Moment;
use crate::net::address::ServerAddress;
use crate::net::ceiling::meter::Meter;
use crate::net::ceiling::requests::{Request, Requests};
use crate::net::protocol::Protocol;

/// Rate-limits one connection. The writer must resubmit unwritten bytes, as buffered writers do.
#[derive(Debug)]
pub(crate) struct Pacer {
    meter: Arc<Meter>,
    /// Whether the requests belong to the measured load.
    pub(crate) load: bool,
    requests: Requests,
    /// Bytes that are admitted but not written yet.
    admitted: usize,
    /// The delay before the next byte. A connection waits for one request at a time, so a pipeline
    /// cannot reserve future slots.
    wait: Option<Pin<Box<Sleep>>>,
}

impl Pacer {
    /// A pacer for a new connection to `address`, or `None` if it has no rate limit.
    pub(crate) fn of(address: &ServerAddress) -> io::Result<Option<Self>> {
        let Some(meter) = Meter::of(address)? else { return Ok(None) };
        Ok(Some(Self::new(meter, address.protocol().map_err(io::Error::other)?)))
    }

    pub(crate) fn new(meter: Arc<Meter>, protocol: &Protocol) -> Self {
        let load = !meter.is_own();
        Self { meter, load, requests: Requests::new(protocol.framing), admitted: 0, wait: None }
    }
}

impl Throttle for Pacer {
    fn poll_admit(&mut self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<usize> {
        loop {
            if let Some(wait) = &mut self.wait {
                if wait.as_mut().poll(cx).is_pending() {
                    break;
                }
                // The delay is over, so admit the byte that was held back.
                self.wait = None;
                self.admitted += 1;
            }

            let rest = bytes.get(self.admitted..).unwrap_or_default();
            let Some(Request { length, commands }) = self.requests.next(rest) else {
                self.admitted += rest.len();
                return Poll::Ready(bytes.len());
            };
            self.admitted += length;

            let wait = self.meter.reserve(Moment::now(), self.load, commands);
            if !wait.is_zero() {
                // Hold back the last byte, without which the server cannot execute the request.
                self.wait = Some(Box::pin(sleep(wait)));
                self.admitted -= 1;
            }
        }

        if self.admitted == 0 { Poll::Pending } else { Poll::Ready(self.admitted.min(bytes.len())) }
    }

    fn written(&mut self, bytes: usize) {
        self.admitted -= bytes;
    }
}
