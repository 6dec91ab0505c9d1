//! Parses a key of `redirect`: an address in the application's source, such as `localhost:6379`.

use std::net::IpAddr;

use strategies::net::address::split_host;

/// An address whose connections are sent to a proxy instead.
#[derive(Clone, Copy)]
pub(super) struct RedirectAddress<'a> {
    /// A name, or an IP address without brackets. `localhost` is replaced by `127.0.0.1`.
    pub(super) host: &'a str,
    pub(super) port: Option<u16>,
}

impl<'a> RedirectAddress<'a> {
    pub(super) fn parse(written: &'a str) -> Self {
        let (host, port) = split_host(written);
        let host = if host.eq_ignore_ascii_case("localhost") { "127.0.0.1" } else { host };
        Self { host, port }
    }

    /// The IP address of the host; `None` for a name, which is not resolved.
    pub(super) fn ip(self) -> Option<IpAddr> {
        self.host.parse().ok()
    }

    /// The IP address of the host, if it is a loopback address.
    pub(super) fn loopback_ip(self) -> Option<IpAddr> {
        self.ip().filter(IpAddr::is_loopback)
    }
}
