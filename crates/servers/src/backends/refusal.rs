//! Why a server cannot be used: a message for the user, and a cause for the code that reacts to it.

use std::io;

use strategies::lock::LockError;
use strategies::net::diagnosis;
use system::failure::Failure;
use text::message::text;
use workloads::register::RegisterError;

/// The causes that callers handle differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// No server replied, so a quorum may run without it.
    Down,
    /// The server rejected the user or the password.
    Login,
    Other,
}

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Refusal {
    cause: Cause,
    message: String,
}

impl Refusal {
    pub(crate) fn down(message: impl Into<String>) -> Self {
        Self { cause: Cause::Down, message: message.into() }
    }

    pub(crate) fn login(message: impl Into<String>) -> Self {
        Self { cause: Cause::Login, message: message.into() }
    }

    /// Converts this into an environment failure whose message names the server and its address,
    /// `place`.
    pub(crate) fn at(self, name: &str, place: impl std::fmt::Display) -> Failure {
        let message = text!("server-refusal", name, address = place, why = self.message);
        Failure::environment(Self { message, ..self })
    }
}

impl<T: Into<String>> From<T> for Refusal {
    fn from(message: T) -> Self {
        Self { cause: Cause::Other, message: message.into() }
    }
}

/// An error that may be a [`Refusal`].
pub trait Classified {
    fn cause(&self) -> Cause;
}

impl Classified for anyhow::Error {
    fn cause(&self) -> Cause {
        if let Some(refusal) = self.chain().find_map(|it| it.downcast_ref::<Refusal>()) {
            return refusal.cause;
        }
        self.downcast_ref::<RegisterError>().map_or(Cause::Other, Classified::cause)
    }
}

impl Classified for Failure {
    fn cause(&self) -> Cause {
        Classified::cause(&self.error)
    }
}

impl Classified for RegisterError {
    fn cause(&self) -> Cause {
        // `reason` starts with the error code. Redis 5 and twemproxy have no specific code for a
        // wrong password, so their message is matched instead.
        let is_login = |it: &str| it.starts_with("WRONGPASS ") || it == "ERR invalid password";
        match self.of_client() {
            LockError::Refused { reason, .. } if is_login(reason) => Cause::Login,
            // A database's rejection of a login arrives as text only.
            LockError::Unreachable { reason, .. }
                if ["Access denied", "password auth"].iter().any(|it| reason.starts_with(it)) =>
            {
                Cause::Login
            }
            _ => Cause::Other,
        }
    }
}

/// Describes the kind of server expected at an address. Builds the messages for transport failures,
/// which all backends share.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Expected {
    pub(crate) product: &'static str,
    /// The setting that limits its connections.
    pub(crate) limit: &'static str,
    pub(crate) encrypted: bool,
}

impl Expected {
    pub(crate) fn io(self, error: &io::Error) -> Refusal {
        if let Some(cause) = diagnosis::explain(error) {
            return cause.into();
        }
        match error.kind() {
            // `NotFound` means that the path of a Unix socket does not exist.
            io::ErrorKind::ConnectionRefused | io::ErrorKind::NotFound => {
                Refusal::down(text!("server-connection-refused"))
            }
            io::ErrorKind::TimedOut | io::ErrorKind::WouldBlock => self.silent(),
            _ if diagnosis::is_closed(error) => self.closed(),
            io::ErrorKind::InvalidData | io::ErrorKind::InvalidInput | io::ErrorKind::Other => {
                text!("server-with-reply", what = self.foreign(), reply = error).into()
            }
            _ => Refusal::down(text!("server-cannot-connect", error)),
        }
    }

    pub(crate) fn silent(self) -> Refusal {
        self.down(&text!("server-silent", product = self.product))
    }

    pub(crate) fn closed(self) -> Refusal {
        self.down(&text!("server-closed", what = self.limit, product = self.product))
    }

    pub(crate) fn foreign(self) -> Refusal {
        text!("server-foreign", product = self.product).into()
    }

    fn down(self, message: &str) -> Refusal {
        if self.encrypted {
            Refusal::down(format!("{message}; {}", text!("server-port-without-tls")))
        } else {
            Refusal::down(message)
        }
    }
}
