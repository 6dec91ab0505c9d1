//! An HTTP/1.1 client for the instances of an application. It keeps connections alive, and neither
//! resends a request nor follows a redirect.

use std::cell::{Cell, RefCell};
use std::error::Error;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1::{Builder, SendRequest};
use hyper::header::{HOST, HeaderMap, HeaderValue};
use hyper::http::uri::{Authority, Scheme};
use hyper::{Method, Uri};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpSocket, TcpStream, lookup_host};
use tokio::time::{Instant, timeout_at};
use tokio_rustls::TlsConnector;

use crate::application::body::{BODY_MAX, decoded, too_long};
use crate::net::address::{ServerAddress, is_loopback};
use crate::net::tls;

/// An older connection is not reused. If the server closed it just as a request left, the outcome
/// of that request would be unknown.
const IDLE_MAX: Duration = Duration::from_secs(1);

type Connection = SendRequest<Full<Bytes>>;
type Cause = Box<dyn Error + Send + Sync>;

/// A request, for any instance.
#[derive(Debug, Clone)]
pub struct Request {
    /// Its method.
    pub method: Method,
    /// Its path and query, after the path of the base URL.
    pub target: String,
    /// Its headers. `Host` defaults to that of the base URL.
    pub headers: HeaderMap,
    /// Its body, which may be empty.
    pub body: String,
}

/// A complete reply.
#[derive(Debug, Clone)]
pub struct Reply {
    /// Its status code.
    pub status: u16,
    /// Its headers.
    pub headers: HeaderMap,
    /// Its body, decompressed and in UTF-8.
    pub body: Bytes,
}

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

    /// What precedes the path of each request.
    fn path(&self) -> &str {
        self.0.path().trim_end_matches('/')
    }

    /// Whether it is on this machine.
    pub fn is_loopback(&self) -> bool {
        is_loopback(self.host())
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
    /// The connections that can be reused, with the most recently used one last.
    idle: RefCell<Vec<IdleConnection>>,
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
            let authority = url.0.authority().map_or("", Authority::as_str);
            let host = HeaderValue::from_str(authority).map_err(|error| error.to_string())?;
            Ok(Instance {
                url,
                host,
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
        let request = instance.http_request(request).map_err(|it| not_sent(describe(&*it)))?;

        // After a timeout, this tells whether the request may have reached the application.
        let mut sent = false;
        let attempt = async {
            let connected = instance.connection(now).await;
            let mut connection = connected.map_err(|error| not_sent(describe(&*error)))?;
            sent = true;
            let replied = exchange(&mut connection, request).await;
            Ok((connection, replied.map_err(|error| Failure::Unanswered(describe(&*error)))?))
        };
        let (connection, reply) = match timeout_at(now + self.timeout, attempt).await {
            Ok(exchanged) => exchanged?,
            Err(_) if sent => return Err(Failure::Unanswered(late("reply"))),
            Err(_) => return Err(not_sent(late("connection"))),
        };

        instance.idle.borrow_mut().push(IdleConnection { connection, last_reply: Instant::now() });
        Ok(reply)
    }
}

impl Instance {
    /// Completes `request` with the host and the base path of this instance.
    fn http_request(&self, request: Request) -> Result<hyper::Request<Full<Bytes>>, Cause> {
        let Request { method, mut target, mut headers, body } = request;
        headers.entry(HOST).or_insert_with(|| self.host.clone());
        target.insert_str(0, self.url.path());

        let mut request = hyper::Request::new(body.into());
        *request.method_mut() = method;
        *request.uri_mut() = target.try_into()?;
        *request.headers_mut() = headers;
        Ok(request)
    }

    /// Takes an idle connection that is still usable, or opens a new one.
    async fn connection(&self, now: Instant) -> Result<Connection, Cause> {
        let is_fresh = |idle: &IdleConnection| now - idle.last_reply < IDLE_MAX;
        let latest = || self.idle.borrow_mut().pop().filter(is_fresh);
        while let Some(IdleConnection { mut connection, .. }) = latest() {
            if connection.ready().await.is_ok() {
                return Ok(connection);
            }
        }

        self.idle.borrow_mut().retain(is_fresh);
        Box::pin(self.connect()).await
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

        let Some(tls) = &self.tls else { return handshake(stream).await };
        handshake(tls.connect(ServerName::try_from(self.url.host().to_owned())?, stream).await?)
            .await
    }
}

/// Starts HTTP/1.1 on `stream`, with a task that drives the connection.
async fn handshake(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
) -> Result<Connection, Cause> {
    // A request is short, so copying it costs less than a vectored write.
    let (connection, task) = Builder::new().writev(false).handshake(TokioIo::new(stream)).await?;
    #[expect(clippy::disallowed_methods, reason = "it ends with the connection")]
    tokio::spawn(task);
    Ok(connection)
}

async fn exchange(
    connection: &mut Connection,
    request: hyper::Request<Full<Bytes>>,
) -> Result<Reply, Cause> {
    let (head, body) = connection.send_request(request).await?.into_parts();
    let body = Limited::new(body, BODY_MAX).collect().await?.to_bytes();
    Ok(Reply {
        status: head.status.as_u16(),
        body: decoded(&head.headers, body)?,
        headers: head.headers,
    })
}

/// The messages of `error` and of all its causes, on one line.
fn describe(error: &(dyn Error + 'static)) -> String {
    if error.is::<LengthLimitError>() {
        return too_long();
    }
    let causes = std::iter::successors(Some(error), |it| (*it).source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}
