//! An HTTP/1.1 client for the instances of an application. It keeps connections alive, and neither
//! resends a request nor follows a redirect.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::error::Error;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use http::uri::{Authority, Scheme};
use http::{HeaderValue, Uri};
use rustls::pki_types::ServerName;
use tokio::net::{TcpSocket, TcpStream, lookup_host};
use tokio::time::{Instant, timeout_at};
use tokio_rustls::TlsConnector;

use crate::application::body::too_long;
use crate::application::connection::{Connection, addressed};
use crate::application::message::{Reply, Request};
use crate::net::address::{ServerAddress, is_loopback};
use crate::net::diagnosis::with_application_remedy;
use crate::net::tls;

/// An older connection is not reused. If the server closed it just as a request left, the outcome
/// of that request would be unknown.
const IDLE_MAX: Duration = Duration::from_secs(1);

type Cause = Box<dyn Error + Send + Sync>;

/// Why there is no reply.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Failure {
    /// The request had no effect.
    #[error("{0}")]
    NotSent(String),
    /// The request was sent, and may have had an effect.
    #[error("{0}")]
    Unanswered(String),
}

impl Failure {
    /// Whether the same request may succeed later.
    pub fn may_pass(&self) -> bool {
        self.to_string() != too_long()
    }
}

/// The base URL of an instance.
#[derive(Debug, Clone)]
pub struct BaseUrl(Uri);

impl BaseUrl {
    /// Parses `url`. The error is the remedy, and does not quote `url`, which may have a password.
    pub fn parse(url: &str) -> Result<Self, &'static str> {
        let uri = url.parse::<Uri>().ok().filter(|uri| {
            let valid_port = |host: &str| {
                uri.port_u16().is_some()
                    || uri.authority().is_some_and(|authority| authority == host)
            };
            [Some(&Scheme::HTTP), Some(&Scheme::HTTPS)].contains(&uri.scheme())
                && uri.host().is_some_and(valid_port)
        });
        match uri {
            _ if url.contains('@') => {
                Err("a URL must not have credentials; send them in `headers`")
            }
            Some(uri) if uri.query().is_none() => Ok(Self(uri)),
            _ => Err("write a URL as http://host:port or https://host, with an optional path"),
        }
    }

    fn host(&self) -> &str {
        self.0.host().unwrap_or_default().trim_matches(['[', ']'])
    }

    /// The host and the port, as they are written.
    fn authority(&self) -> &str {
        self.0.authority().map_or("", Authority::as_str)
    }

    /// What precedes the path of each request.
    fn path(&self) -> &str {
        self.0.path().trim_end_matches('/')
    }

    /// Whether it is on this machine.
    pub fn is_loopback(&self) -> bool {
        is_loopback(self.host())
    }

    /// Whether `other` is only another spelling of it.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        let host = |url: &Self| match url.host().to_lowercase() {
            name if ["localhost", "::1"].contains(&&*name) => Ipv4Addr::LOCALHOST.to_string(),
            name => name,
        };
        let port =
            |url: &Self| url.0.port_u16().unwrap_or(if url.is_encrypted() { 443 } else { 80 });
        host(self) == host(other) && port(self) == port(other) && self.path() == other.path()
    }

    fn is_encrypted(&self) -> bool {
        self.0.scheme() == Some(&Scheme::HTTPS)
    }
}

struct IdleConnection {
    connection: Connection,
    last_reply: Instant,
}

/// One instance of the application, and the open connections to it.
struct Instance {
    url: BaseUrl,
    host: HeaderValue,
    tls: Option<TlsConnector>,
    /// The local address to connect from, if one was chosen.
    source: Cell<Option<Ipv4Addr>>,
    /// The connections without a request, which may have ended, with the most recently used one last.
    idle: RefCell<VecDeque<IdleConnection>>,
}

/// The connections of one thread to all instances.
pub struct Client {
    instances: Vec<Instance>,
    timeout: Duration,
}

impl Client {
    /// A client that has not connected yet. `ca` is the path of trusted certificates.
    pub fn new(urls: &[String], ca: Option<&str>, timeout: Duration) -> Result<Self, String> {
        let instance = |text: &String| {
            let url = BaseUrl::parse(text)?;
            let config = || tls::config(&ServerAddress::new(text).with_option(tls::CA, ca));
            let tls = url.is_encrypted().then(config).transpose().map_err(|it| it.to_string())?;
            Ok(Instance {
                host: url.authority().parse().map_err(|error| describe(&error))?,
                url,
                tls: tls.map(|it| Arc::new(it).into()),
                source: Cell::default(),
                idle: RefCell::default(),
            })
        };

        let instances = urls.iter().map(instance).collect::<Result<_, String>>()?;
        Ok(Self { instances, timeout })
    }

    /// Sends later requests from this loopback address, which fails for an instance elsewhere.
    pub fn connect_from(&self, source: Option<Ipv4Addr>) {
        for instance in &self.instances {
            instance.source.set(source);
            instance.idle.take();
        }
    }

    /// The path that the instance with this index sees in `request`.
    pub fn path(&self, instance: usize, request: &Request) -> String {
        let request_path = request.target.split('?').next().unwrap_or_default();
        format!("{}{request_path}", self.instances[instance].url.path())
    }

    /// Sends `request` to the instance with this index. Dropping the future closes the connection.
    pub async fn send(&self, instance: usize, request: Request) -> Result<Reply, Failure> {
        let instance = &self.instances[instance];
        let now = Instant::now();
        let late = |what| format!("no {what} within {}", humantime::format_duration(self.timeout));
        let not_sent = |why| Failure::NotSent(format!("{}: {why}", instance.url.0));
        let request = addressed(request, &instance.host, instance.url.path())
            .map_err(|error| not_sent(describe(&error)))?;

        let deadline = now + self.timeout;
        let mut connection = match instance.idle_connection(now) {
            Some(connection) => connection,
            None => timeout_at(deadline, instance.connect_boxed())
                .await
                .map_err(|_| not_sent(late("connection")))?
                .map_err(|error| not_sent(describe(&*error)))?,
        };

        let reply = timeout_at(deadline, connection.exchange(request))
            .await
            .map_err(|_| Failure::Unanswered(late("reply")))?
            .map_err(|error| Failure::Unanswered(describe(&error)))?;
        let last_reply = Instant::now();
        instance.idle.borrow_mut().push_back(IdleConnection { connection, last_reply });
        Ok(reply)
    }
}

impl Instance {
    /// Closes the expired idle connections, and takes the most recent one that is still open.
    fn idle_connection(&self, now: Instant) -> Option<Connection> {
        let mut idle = self.idle.borrow_mut();
        while idle.front().is_some_and(|oldest| now - oldest.last_reply >= IDLE_MAX) {
            idle.pop_front();
        }

        while let Some(IdleConnection { mut connection, .. }) = idle.pop_back() {
            if connection.is_ready() {
                return Some(connection);
            }
        }
        None
    }

    /// An `async fn` is compiled again in each crate that awaits it.
    #[inline(never)]
    fn connect_boxed(&self) -> LocalBoxFuture<'_, Result<Connection, Cause>> {
        Box::pin(self.connect())
    }

    async fn connect(&self) -> Result<Connection, Cause> {
        let port = self.url.0.port_u16().unwrap_or(if self.tls.is_some() { 443 } else { 80 });
        let stream = if let Some(source) = self.source.get() {
            let socket = TcpSocket::new_v4()?;
            let mut targets = lookup_host((self.url.host(), port)).await?;
            socket.bind((source, 0).into())?;
            let target = targets
                .find(|target| target.is_ipv4() && target.ip().is_loopback())
                .ok_or("not on IPv4 loopback")?;
            socket.connect(target).await?
        } else {
            TcpStream::connect((self.url.host(), port)).await?
        };
        stream.set_nodelay(true)?;

        let Some(tls) = &self.tls else { return Ok(Connection::new(Box::new(stream)).await?) };
        let name = ServerName::try_from(self.url.host().to_owned())?;
        let stream = tls.connect(name, stream).await.map_err(with_application_remedy)?;
        Ok(Connection::new(Box::new(stream)).await?)
    }
}

/// The messages of `error` and of all its causes, on one line.
fn describe(error: &(dyn Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |it| (*it).source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}
