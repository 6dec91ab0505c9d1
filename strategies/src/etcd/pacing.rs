//! A rate-limited gRPC channel to etcd. The client library opens its own sockets, so the rate
//! limiter (`Meter`) is applied to gRPC messages instead of socket writes.

use std::sync::Arc;

use etcd_client::{BalancedChannelBuilder, Channel};
use futures_util::stream::try_unfold;
use http_body::Frame;
use http_body_util::{BodyExt as _, StreamBody};
use tokio::sync::mpsc::Sender;
use tokio::time::sleep;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Bytes;
use tonic::codegen::http::Request;
use tonic::transport::channel::Change;
use tonic::transport::{self, Endpoint, Uri};
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceExt as _};

use crate::clock::Moment;
use crate::net::ceiling::Meter;

pub(super) struct Paced(pub(super) Arc<Meter>);

impl BalancedChannelBuilder for Paced {
    type Error = transport::Error;

    fn balanced_channel(
        self,
        buffer: usize,
    ) -> Result<(Channel, Sender<Change<Uri, Endpoint>>), Self::Error> {
        let (channel, endpoints) = transport::Channel::balance_channel(buffer);
        let pace = move |request: Request<Body>| request.map(|it| paced(it, Arc::clone(&self.0)));
        let service = channel.map_request(pace).map_err(BoxError::from);
        Ok((Channel::Custom(BoxCloneSyncService::new(service)), endpoints))
    }
}

/// Delays each gRPC message of `body` until `meter` admits it. A unary call has one message, and a
/// stream such as the keep-alives has many.
fn paced(body: Body, meter: Arc<Meter>) -> Body {
    let messages = try_unfold((body, Bytes::new(), meter), async |(mut body, mut rest, meter)| {
        while rest.is_empty() {
            let Some(frame) = body.frame().await.transpose()? else { return Ok(None) };
            // A request has no trailers.
            rest = frame.into_data().unwrap_or_default();
        }
        // A frame holds whole messages, each prefixed with a 1-byte flag and a 4-byte length.
        let length = rest[1..].first_chunk().map_or(0, |it| u32::from_be_bytes(*it) as usize);
        let message = rest.split_to(rest.len().min(5 + length));
        let wait = meter.reserve(Moment::now(), !meter.is_own(), 1);
        if !wait.is_zero() {
            sleep(wait).await;
        }
        Ok::<_, Status>(Some((Frame::data(message), (body, rest, meter))))
    });
    Body::new(StreamBody::new(messages))
}
