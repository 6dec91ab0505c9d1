//! The NATS object store through which load hosts send their history files to the controller, and
//! receive listed arrivals. Objects are named `BUCKET/PATH`.

use std::error::Error as _;
use std::io;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use async_nats::jetstream::ErrorCode;
use async_nats::jetstream::context::{
    CreateStreamError, CreateStreamErrorKind, GetStreamByNameErrorKind, GetStreamErrorKind,
};
use async_nats::jetstream::object_store::{Config, ObjectMetadata};
use bytesize::ByteSize;
use itertools::Itertools;
use strategies::clock::Moment;
use system::terminal;
use text::message::text;
use tokio::fs::File;
use tokio::io::{AsyncRead, AsyncWriteExt};
use tokio::time::sleep;

use crate::fleet::broker::Broker;

/// A history that no controller collects is deleted after this time.
const EXPIRY: Duration = Duration::from_hours(1);
/// How long failed requests are repeated, so that a cluster can elect new leaders.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
/// The initial and the smallest bucket size to request, in bytes, if the account does not allow an
/// unlimited bucket.
const INITIAL_SIZE: u64 = 256 << 20;
const SMALLEST_SIZE: u64 = 1 << 20;
/// The largest chunk of an object, in bytes.
const CHUNK_MAX: usize = 1 << 17;

/// Finds or creates a usable bucket, and returns its name. `need` is the estimated size of one
/// trial's histories, in bytes.
///
/// Fails if a `JetStream` stream captures the subjects of the hosts, because it would store the
/// server passwords that are sent to them.
pub(super) async fn choose(broker: &Broker, need: u64) -> Result<String> {
    let subject = broker.subject("*");
    let find = async || match broker.jetstream.stream_by_subject(&subject).await {
        Err(error) if error.kind() == GetStreamByNameErrorKind::NotFound => Ok(None),
        found => found.map(Some).map_err(|error| unavailable(broker, &error)),
    };
    if let Some(stream) = with_retries(broker, is_cluster(broker), find).await? {
        bail!(
            "the JetStream stream {stream} captures {subject}, and would store server passwords; change its subjects"
        );
    }

    let first_online = async || first_online_bucket(broker, need).await;
    let (bucket, size) = Box::pin(with_retries(broker, is_cluster(broker), first_online)).await?;

    // A size of 0 means unlimited.
    if (1..need).contains(&size) {
        let size = ByteSize(size);
        let need = ByteSize(need);
        terminal::warn(&text!("host-store-too-small", bucket, size, need));
    }
    Ok(bucket)
}

/// Opens or creates the group's bucket. Returns its name and its size, which is 0 if unlimited.
async fn first_online_bucket(broker: &Broker, need: u64) -> Result<(String, u64)> {
    // An unreplicated bucket is offline while its node is down, so fall back to other names.
    for suffix in ["", "-2", "-3"] {
        let bucket = format!("lockbench-{}{suffix}", broker.group);
        let size = match broker.jetstream.get_stream(format!("OBJ_{bucket}")).await {
            Ok(stream) => stream.cached_info().config.max_bytes.try_into().unwrap_or(0),
            Err(error) => match error.kind() {
                GetStreamErrorKind::JetStream(it) if it.kind() == ErrorCode::STREAM_NOT_FOUND => {
                    create(broker, &bucket, need).await?
                }
                _ if is_cluster(broker) => continue,
                _ => return Err(unavailable(broker, &error)),
            },
        };
        return Ok((bucket, size));
    }

    bail!(
        "the object stores of this group are offline; restart their NATS nodes, or use another --group"
    )
}

fn is_cluster(broker: &Broker) -> bool {
    broker.control.server_info().cluster.is_some()
}

fn unavailable(broker: &Broker, error: &dyn std::fmt::Display) -> anyhow::Error {
    let remedy = if !broker.control.server_info().jetstream {
        "start nats-server with --jetstream"
    } else if is_cluster(broker) {
        "a majority of the cluster must be up, and the account must have JetStream enabled"
    } else {
        "enable JetStream for the account"
    };
    anyhow!("JetStream is unavailable: {error}; {remedy}")
}

/// Creates the largest and most replicated bucket that the account and the cluster accept. Returns
/// its size, or 0 if unlimited.
async fn create(broker: &Broker, bucket: &str, need: u64) -> Result<u64> {
    let halves = std::iter::successors(Some(need.max(INITIAL_SIZE)), |size| Some(size / 2));
    let sizes = [0].into_iter().chain(halves.take_while(|size| *size >= SMALLEST_SIZE));
    let replicas = if is_cluster(broker) { &[3, 1][..] } else { &[1] };

    let mut refusal = String::new();
    for (size, &num_replicas) in sizes.cartesian_product(replicas) {
        let config = Config {
            bucket: bucket.to_owned(),
            max_age: EXPIRY,
            max_bytes: size.try_into()?,
            num_replicas,
            ..Config::default()
        };
        let Err(error) = broker.jetstream.create_object_store(config).await else {
            return Ok(size);
        };

        match error.source().and_then(|it| it.downcast_ref()).map(CreateStreamError::kind) {
            Some(CreateStreamErrorKind::JetStream(it))
                if it.kind() != ErrorCode::CLUSTER_NOT_AVAILABLE =>
            {
                refusal = it.to_string();
            }
            _ => return Err(unavailable(broker, &error)),
        }
    }

    bail!(
        "NATS refused the object store {bucket}: {refusal}; raise the JetStream limits of the account"
    )
}

/// Runs `attempt`. If `repeat` is set, retries it for up to [`RETRY_TIMEOUT`] after the first
/// failure. A permission violation ends the retries at once.
async fn with_retries<T>(
    broker: &Broker,
    repeat: bool,
    attempt: impl AsyncFn() -> Result<T>,
) -> Result<T> {
    let attempts = async {
        let mut deadline = None;
        loop {
            let result = Box::pin(attempt()).await;
            let now = Moment::now();
            if result.is_ok() || !repeat || now >= *deadline.get_or_insert(now + RETRY_TIMEOUT) {
                return result;
            }
            sleep(Duration::from_millis(500)).await;
        }
    };
    broker.permitted(attempts).await
}

/// Uploads the contents of a reader as `object`. Each attempt calls `open` for a new reader.
pub async fn upload<R: AsyncRead + Unpin>(
    broker: &Broker,
    object: &str,
    open: impl AsyncFn() -> io::Result<R>,
) -> Result<()> {
    let (bucket, name) = object.split_once('/').context("the object has no bucket")?;
    let chunk_size = Some(broker.control.server_info().max_payload.min(CHUNK_MAX));

    let put = async || {
        let store = broker.jetstream.get_object_store(bucket).await;
        let store = store.map_err(|error| unavailable(broker, &error))?;
        let object = ObjectMetadata { name: name.to_owned(), chunk_size, ..Default::default() };
        store
            .put(object, &mut open().await?)
            .await
            .map(drop)
            .map_err(|error| anyhow!(text!("host-upload-failed", bucket, error)))
    };
    with_retries(broker, is_cluster(broker), put).await
}

/// Downloads `object` to `path`, then deletes it. Fetches the chunks directly instead of through a
/// consumer, because an account may allow only a few consumers.
pub async fn download(broker: &Broker, object: &str, path: &Path) -> Result<()> {
    let (bucket, name) = object.split_once('/').context("the object has no bucket")?;
    let stream = broker.jetstream.get_stream_no_info(format!("OBJ_{bucket}")).await?;
    let mut file = File::create(path).await?;

    let open = async || {
        let store = broker.jetstream.get_object_store(bucket).await?;
        Ok((store.info(name).await?, store))
    };
    let (info, store) = with_retries(broker, true, open).await?;

    let subject = format!("$O.{bucket}.C.{}", info.nuid);
    let mut next = 1;
    let mut size = 0;
    for _ in 0..info.chunks {
        let get = async || Ok(stream.direct_get_next_for_subject(&subject, Some(next)).await?);
        let chunk = with_retries(broker, true, get).await?;
        file.write_all(&chunk.payload).await?;
        next = chunk.sequence + 1;
        size += chunk.payload.len();
    }

    ensure!(size == info.size, "{bucket} returned {size} of {} bytes", info.size);
    file.flush().await?;
    // If the deletion fails, the object expires later.
    let _ = Box::pin(store.delete(name)).await;
    Ok(())
}
