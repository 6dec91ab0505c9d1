//! The Prometheus endpoint of a run in progress: its progress and the cell metrics so far.

use std::io;
use std::net::SocketAddr;

use anyhow::anyhow;
use axum::Router;
use axum::extract::State;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use reports::reporters::REPORTERS;
use system::failure::Failure;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use trials::trial::progress::Outlook;

/// Media type of the text format, version 1.0.
const OPENMETRICS: HeaderValue =
    HeaderValue::from_static("application/openmetrics-text; version=1.0.0; charset=utf-8");

/// A metrics endpoint that is served until it is dropped.
#[derive(Debug)]
pub(crate) struct MetricsServer {
    address: SocketAddr,
    _task: JoinSet<io::Result<()>>,
}

impl MetricsServer {
    /// Serves `/metrics` at `address`; port 0 selects a free port. A bind error is an environment
    /// failure.
    pub(crate) async fn start(address: SocketAddr, outlook: Outlook) -> Result<Self, Failure> {
        let listener = TcpListener::bind(address).await.map_err(|error| {
            Failure::environment(anyhow!(
                "cannot serve metrics at {address}: {error}; choose another --metrics-address, or \
                 port 0 for any free one"
            ))
        })?;
        let address = listener.local_addr()?;
        let router = Router::new().route("/metrics", get(metrics)).with_state(outlook);
        let mut task = JoinSet::new();
        task.spawn(async move { axum::serve(listener, router).await });
        Ok(Self { address, _task: task })
    }

    /// The address that the server listens on.
    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }
}

async fn metrics(State(outlook): State<Outlook>) -> Response {
    match page(&outlook) {
        Ok(page) => ([(header::CONTENT_TYPE, OPENMETRICS)], page).into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

fn page(outlook: &Outlook) -> io::Result<Vec<u8>> {
    let mut page = Vec::new();
    let standing = outlook.standing.borrow().clone();
    standing.expose(&mut page)?;
    let so_far = outlook.so_far.borrow().clone();
    let reporter = REPORTERS.iter().find(|entry| entry.name == "openmetrics");
    match (so_far, reporter) {
        // The report already includes the end-of-file marker.
        (Some(run), Some(entry)) => entry.reporter.render(&run, &mut page)?,
        _ => page.extend_from_slice(b"# EOF\n"),
    }
    Ok(page)
}
