//! Rewrites the addresses that Redis Cluster nodes and Sentinels announce in their replies, so that
//! a client library keeps connecting through the proxy.

use std::io;

use itertools::Itertools as _;

use crate::resp::Frame;

pub(super) const LOOPBACK: &str = "127.0.0.1";

/// The kind of server, which determines the addresses that its replies may contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// A plain server, whose replies are not rewritten.
    Server,
    Cluster,
    Sentinel,
}

/// A server of the deployment, by its real address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Node {
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) role: Role,
}

impl Frame {
    /// Replaces each node address in this reply with the local port that `route` returns for it.
    /// `asked` is the server that sent the reply.
    ///
    /// With `by_name`, host names are preferred to IP addresses, as TLS certificate verification
    /// requires.
    pub(super) fn redirect(
        &mut self,
        asked: &Node,
        by_name: bool,
        route: &mut dyn FnMut(Node) -> io::Result<u16>,
    ) -> io::Result<()> {
        Redirection { asked, by_name, route }.apply(self)
    }
}

/// The rewriting of one reply. `Frame::redirect` describes its fields.
struct Redirection<'a> {
    asked: &'a Node,
    by_name: bool,
    route: &'a mut dyn FnMut(Node) -> io::Result<u16>,
}

impl Redirection<'_> {
    /// Rewrites `reply` recursively. Cluster replies may also contain user data, so node lists are
    /// recognised by their node ids.
    fn apply(&mut self, reply: &mut Frame) -> io::Result<()> {
        let cluster = self.asked.role == Role::Cluster;
        match reply {
            Frame::Line(b'-', _) if cluster => self.moved(reply),
            Frame::Blob(kind, _) if cluster => {
                // A verbatim string of RESP3 begins with the name of its format.
                let format = if *kind == b'=' { "txt:" } else { "" };
                self.cluster_nodes(reply, format)
            }
            Frame::List(_, items) => {
                if cluster {
                    self.cluster_node(items)?;
                } else {
                    self.sentinel_reply(items)?;
                }
                items.iter_mut().try_for_each(|item| self.apply(item))
            }
            _ => Ok(()),
        }
    }

    /// The local port for an announced host and port; `None` if `port` is not a valid port number.
    fn port(&mut self, host: &str, port: &str, role: Role) -> io::Result<Option<u16>> {
        let Ok(port @ 1..) = port.parse() else { return Ok(None) };
        // A node without a known address is on the host that was asked.
        let host = if matches!(host, "" | "?") { &self.asked.host } else { host };
        (self.route)(Node { host: host.trim_matches(['[', ']']).to_owned(), port, role }).map(Some)
    }

    /// Replaces the host and the port at the given indices of `items` with the proxy's address.
    fn pair(
        &mut self,
        items: &mut [Frame],
        (host, port): (usize, usize),
        role: Role,
    ) -> io::Result<()> {
        if let Some(local) = self.port(items[host].text(), items[port].text(), role)? {
            items[host].set(LOOPBACK.to_owned());
            items[port].set(local.to_string());
        }
        Ok(())
    }

    /// Rewrites a `MOVED` or `ASK` error, and leaves any other error as it is.
    fn moved(&mut self, error: &mut Frame) -> io::Result<()> {
        if let Some((code @ ("MOVED" | "ASK"), slot, node)) =
            error.text().split(' ').collect_tuple()
            && let Some((host, port)) = node.rsplit_once(':')
            && let Some(local) = self.port(host, port, Role::Cluster)?
        {
            error.set(format!("{code} {slot} {LOOPBACK}:{local}"));
        }
        Ok(())
    }

    /// Rewrites a reply to `CLUSTER NODES`, whose lines start with `id ip:port@bus[,hostname]`.
    fn cluster_nodes(&mut self, reply: &mut Frame, format: &str) -> io::Result<()> {
        let mut lines = format.to_owned();
        for line in reply.text().strip_prefix(format).unwrap_or_default().split_inclusive('\n') {
            let Some((id, node, rest)) = line.splitn(3, ' ').collect_tuple() else { return Ok(()) };
            let Some((node, bus)) = node.split_once('@') else { return Ok(()) };
            if !is_node_id(id) {
                return Ok(());
            }

            let (ip, port) = node.rsplit_once(':').unwrap_or_default();
            let mut extras = bus.split(',');
            let bus = extras.next().unwrap_or_default();
            let name = extras.next().filter(|name| self.by_name && !name.is_empty());

            let line = match self.port(name.unwrap_or(ip), port, Role::Cluster)? {
                Some(local) => format!("{id} {LOOPBACK}:{local}@{bus} {rest}"),
                None => line.to_owned(),
            };
            lines += &line;
        }

        if lines != format {
            reply.set(lines);
        }
        Ok(())
    }

    /// Rewrites one node in a reply to `CLUSTER SLOTS` or `CLUSTER SHARDS`.
    fn cluster_node(&mut self, items: &mut [Frame]) -> io::Result<()> {
        // `CLUSTER SLOTS` lists the host, the port, the id, and then the node's other names.
        if let [_, Frame::Line(b':', _), id, rest @ ..] = items
            && is_node_id(id.text())
        {
            if let [Frame::List(_, other_names)] = rest {
                other_names.clear();
            }
            return self.pair(items, (0, 1), Role::Cluster);
        }

        // `CLUSTER SHARDS` lists names and values.
        if field(items, "id").is_some_and(|id| is_node_id(items[id].text()))
            && let Some(endpoint) = field(items, "endpoint")
            && let Some(port) = self.port_field(items)
        {
            self.pair(items, (endpoint, port), Role::Cluster)?;
            for (name, source) in [("ip", endpoint), ("hostname", endpoint), ("port", port)] {
                if let Some(other) = field(items, name) {
                    items[other] = items[source].clone();
                }
            }
        }
        Ok(())
    }

    /// The position of the port that the proxy connects to, in a node of `CLUSTER SHARDS`.
    fn port_field(&self, items: &[Frame]) -> Option<usize> {
        let tls_port = if self.by_name { field(items, "tls-port") } else { None };
        tls_port.or(field(items, "port"))
    }

    /// Rewrites a Sentinel reply: the address of a master, the fields of a server or a Sentinel, or
    /// a failover event.
    fn sentinel_reply(&mut self, items: &mut [Frame]) -> io::Result<()> {
        match items {
            [Frame::Blob(..), Frame::Blob(..)] => return self.pair(items, (0, 1), Role::Server),
            [.., channel, event] if channel.text() == "+switch-master" => {
                // The event is `name old-host old-port new-host new-port`.
                let word = |it: &str| Frame::Blob(b'$', it.into());
                let mut words = event.text().split(' ').map(word).collect_vec();
                if words.len() == 5 {
                    self.pair(&mut words, (1, 2), Role::Server)?;
                    self.pair(&mut words, (3, 4), Role::Server)?;
                    event.set(words.iter().map(Frame::text).join(" "));
                }
                return Ok(());
            }
            _ => {}
        }

        let is_sentinel =
            field(items, "flags").is_some_and(|flags| items[flags].text().contains("sentinel"));
        let role = if is_sentinel { Role::Sentinel } else { Role::Server };
        for (host, port) in [("ip", "port"), ("master-host", "master-port")] {
            if let Some(positions) = field(items, host).zip(field(items, port)) {
                self.pair(items, positions, role)?;
            }
        }
        Ok(())
    }
}

/// The position of the value of `name` in a list of names and values.
fn field(items: &[Frame], name: &str) -> Option<usize> {
    items
        .as_chunks::<2>()
        .0
        .iter()
        .position(|pair| pair[0].text() == name)
        .map(|index| 2 * index + 1)
}

/// Whether `text` has the form of the id of a Redis Cluster node.
fn is_node_id(text: &str) -> bool {
    text.len() == 40 && text.bytes().all(|it| it.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "07c37dfeb235213a872192d90877d0cd55635b91";

    fn blob(text: &str) -> String {
        format!("${}\r\n{text}\r\n", text.len())
    }

    fn list(words: &str) -> String {
        format!("*{}\r\n{}", words.split('|').count(), words.split('|').map(blob).join(""))
    }

    /// Returns the rewritten `reply` and the nodes found in it. Nodes get local ports 1, 2 and so
    /// on.
    fn redirected(role: Role, by_name: bool, reply: &str) -> (String, String) {
        for end in 0..reply.len() {
            assert_eq!(Frame::parse(&mut &reply.as_bytes()[..end]).unwrap(), None);
        }
        let mut parsed = Frame::parse(&mut reply.as_bytes()).unwrap().unwrap();
        let mut nodes = Vec::new();
        let mut out = Vec::new();
        let mut route = |node: Node| {
            nodes.push(format!("{:?} {}:{}", node.role, node.host, node.port));
            Ok(nodes.len().try_into().unwrap())
        };
        parsed.redirect(&Node { host: "seed".into(), port: 9, role }, by_name, &mut route).unwrap();
        parsed.write(&mut out);
        (String::from_utf8(out).unwrap(), nodes.join(", "))
    }

    #[test]
    fn cluster_addresses_are_rewritten() {
        let nodes = |address| blob(&format!("{ID} {address} master - 0 0 1 connected 0-5\n"));
        let slots = |host: &str, port, names| {
            format!("*1\r\n*3\r\n:0\r\n:5\r\n*4\r\n{host}:{port}\r\n{}{names}", blob(ID))
        };
        let shard = |port, ip, host| list(&format!("id|{ID}|port|{port}|ip|{ip}|endpoint|{host}"));
        for (by_name, reply, expected, node) in [
            (false, "-MOVED 5 ::1:7000\r\n".into(), "-MOVED 5 127.0.0.1:1\r\n".into(), "::1"),
            (false, "-ASK 5 :7000\r\n".into(), "-ASK 5 127.0.0.1:1\r\n".into(), "seed"),
            (false, nodes("10.0.0.1:7000@17000,a"), nodes("127.0.0.1:1@17000"), "10.0.0.1"),
            (true, nodes("10.0.0.1:7000@17000,a"), nodes("127.0.0.1:1@17000"), "a"),
            (
                false,
                slots("$-1\r\n", 7000, list("ip|b")),
                slots(&blob(LOOPBACK), 1, "*0\r\n".into()),
                "seed",
            ),
            (false, shard(7000, "10.0.0.1", "a"), shard(1, LOOPBACK, LOOPBACK), "a"),
        ] {
            let found = format!("Cluster {node}:7000");
            assert_eq!(redirected(Role::Cluster, by_name, &reply), (expected, found));
        }
    }

    #[test]
    fn sentinel_addresses_are_rewritten() {
        for (reply, expected, nodes) in [
            ("a|6379", "127.0.0.1|1", "Server a:6379"),
            ("ip|b|port|5|flags|sentinel", "ip|127.0.0.1|port|1|flags|sentinel", "Sentinel b:5"),
            (
                "ip|b|port|5|master-host|a|master-port|6",
                "ip|127.0.0.1|port|1|master-host|127.0.0.1|master-port|2",
                "Server b:5, Server a:6",
            ),
            (
                "message|+switch-master|shop a 6 b 5",
                "message|+switch-master|shop 127.0.0.1 1 127.0.0.1 2",
                "Server a:6, Server b:5",
            ),
        ] {
            assert_eq!(
                redirected(Role::Sentinel, false, &list(reply)),
                (list(expected), nodes.into())
            );
        }
    }

    #[test]
    fn data_is_forwarded_unchanged() {
        for reply in [
            list("10.0.0.1|7000"),
            blob("MOVED 5 a:7000"),
            blob("a b:1@2 c\r\n"),
            "%1\r\n+a\r\n>3\r\n_\r\n,1.5\r\n=5\r\ntxt:a\r\n".to_owned(),
            "*2\r\n*-1\r\n-ERR a b:1\r\n".to_owned(),
        ] {
            assert_eq!(redirected(Role::Cluster, false, &reply), (reply.clone(), String::new()));
        }
    }
}
