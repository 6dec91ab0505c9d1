//! Normalises the many ways to write a server address into one URL form for each backend.

use itertools::Itertools;
use servers::backends::login::ALTERNATIVE;
use servers::backends::provider::Provider;
use servers::backends::url_rules::is_jdbc;
use strategies::net::address::{ServerAddress, decode};
use strategies::net::tls;

/// Parses `text` as the address of a server of `provider`, and returns it in canonical URL form.
/// Errors never quote credentials.
pub(super) fn parse(provider: &dyn Provider, text: &str) -> Result<ServerAddress, String> {
    let text = text.trim();
    let is_scheme =
        |word: &str| word.chars().all(|it| it.is_ascii_alphabetic() || "+-".contains(it));
    let (written, rest) =
        text.split_once("://").filter(|(word, _)| is_scheme(word)).unwrap_or(("", text));

    let protocol = provider.protocol();
    let known = protocol.canonical(&written.to_lowercase());
    let socket = protocol.socket_scheme().filter(|it| written.is_empty() || known == Some(*it));
    let scheme = match (known, socket) {
        (_, Some(socket)) if rest.starts_with('/') => {
            return Ok(ServerAddress::new(format!("{socket}://{}", rest.replace('@', "%40"))));
        }
        (Some(scheme), _) if socket.is_none() || rest.contains("@/") => scheme,
        // A scenario may give the keyword `managed` instead of an address, to have lockbench start
        // the server. A single word is more likely a misspelling of that than a host.
        _ if written.is_empty()
            && !is_jdbc(text)
            && (rest.contains([':', '.', ',']) || rest == "localhost") =>
        {
            protocol.scheme()
        }
        _ => {
            let scheme = protocol.scheme();
            return Err(format!("the address must start with {scheme}:// or be host:port"));
        }
    };

    let mut address = ServerAddress::new(format!("{scheme}://{rest}"));
    if address.servers().contains(',') && protocol.host_list {
        // Each host of a list may repeat the scheme.
        let prefix = format!("{written}://");
        let hosts = address
            .servers()
            .split(',')
            .map(|host| host.trim().trim_start_matches(&prefix))
            .join(",");
        address = address.at(scheme, &hosts);
    }
    Ok(read_login(provider.url_rules().normalise(address)))
}

/// Percent-encodes the credentials. A password such as `a%40b` may or may not be encoded already,
/// so the other interpretation is kept in the `ALTERNATIVE` option.
fn read_login(address: ServerAddress) -> ServerAddress {
    let Some((_, written)) = address.credentials().and_then(|it| it.split_once(':')) else {
        return address;
    };

    let (user, password) = address.login();
    let password = password.unwrap_or_default();
    let other = [written.to_owned(), decode(written)].into_iter().find(|it| *it != password);
    address
        .with_login(&user.unwrap_or_default(), &password)
        .with_option(ALTERNATIVE, other.as_deref())
}

/// Checks the hosts, options and TLS files of `address`.
pub(super) fn validate(provider: &dyn Provider, address: &ServerAddress) -> Result<(), String> {
    provider.url_rules().check(address)?;
    if address.is_encrypted() {
        tls::config(address).map_err(|error| error.to_string().replace('`', "'"))?;
    }
    Ok(())
}
