//! A channel to etcd whose requests pass the meter of a ceiling. The client library opens its own sockets.

use std::sync::Arc;

use etcd_client::{BalancedChannelBuilder, Channel};
use http_body_util::BodyExt as _;
use tokio::sync::mpsc::Sender;
use tokio::time::sleep;
use tonic::body::Body;
use tonic::codegen::http::Request;
use tonic::transport::channel::Change;
use tonic::transport::{self, Endpoint, Uri};
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceExt as _, service_fn};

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
        let service =
            service_fn(move |request| send(Arc::clone(&self.0), channel.clone(), request));
        Ok((Channel::Custom(BoxCloneSyncService::new(service)), endpoints))
    }
}

/// Later messages of a stream, such as keep-alives, count but do not wait: the calls after them do.
async fn send(
    meter: Arc<Meter>,
    channel: transport::Channel,
    request: Request<Body>,
) -> Result<tonic::codegen::http::Response<Body>, BoxError> {
    let reserve = move || meter.reserve(Moment::now(), !meter.is_own());
    let wait = reserve();
    if !wait.is_zero() {
        sleep(wait).await;
    }
    let mut first = true;
    let request = request.map(|body| {
        Body::new(body.map_frame(move |frame| {
            if !std::mem::take(&mut first) {
                reserve();
            }
            frame
        }))
    });
    Ok(channel.oneshot(request).await?)
}
