//! The address of an external backend, with the `username`, `password` and `tls` beside it.

use itertools::Itertools;
use plan::ServiceBackend;
use servers::backends::login::{ALTERNATIVE, SENTINEL_ALTERNATIVE};
use servers::backends::provider::Provider;
use servers::backends::redis::provider::Redis;
use servers::backends::url_rules::{Rejection, Translation};
use strategies::net::address::{SENTINEL_LOGIN, ServerAddress};
use strategies::net::protocol::{REDIS_CLUSTER, REDIS_SENTINEL};
use strategies::net::tls;
use strategies::strategy::BackendKind;

use crate::scenario::backends::addresses::{Environment, Terms, Written, expand, written};
use crate::scenario::backends::url;
use crate::scenario::backends::url_options::check_options;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::values::scalar;
use crate::scenario::syntax::yaml::{Node, Shape};

/// Reads the addresses of one product, and reports their errors.
pub(super) struct Reader<'a> {
    pub(super) provider: &'a dyn Provider,
    /// The syntax hint for errors.
    pub(super) form: &'a str,
    pub(super) environment: Environment<'a>,
    pub(super) errors: &'a mut Vec<ValidationError>,
}

impl Reader<'_> {
    /// Reads `block`, which is an address or a mapping with one.
    pub(super) fn read(&mut self, block: &Node, terms: Terms) -> Option<ServerAddress> {
        let address = self.server(block, block.get("address").unwrap_or(block), terms)?;
        let notes = address.notes().to_vec();
        Some(self.login(block, address)?.with_notes(notes))
    }

    /// The value of `result`. A rejection is reported at `node`.
    fn accept<T>(&mut self, node: &Node, result: Result<T, Rejection>) -> Option<T> {
        let error = |Rejection { problem, remedy }| {
            self.errors.push(ValidationError::at(node.place, problem).remedy(remedy));
        };
        result.map_err(error).ok()
    }

    /// Like `accept`, for a problem whose remedy is the syntax hint.
    fn check<T>(&mut self, node: &Node, result: Result<T, String>) -> Option<T> {
        self.accept(node, result.map_err(|problem| Rejection::new(problem, self.form)))
    }

    /// The value of `key`, which is `node`, with its variables expanded.
    fn text(&mut self, key: &str, node: &Node) -> Option<String> {
        let wanted = if key == "address" { "a URL" } else { "a string" };
        expand(
            &scalar(key, wanted, node, self.errors)?.text,
            node.place,
            self.environment,
            self.errors,
        )
    }

    /// Reads the address in `node`, with the `tls` settings of the enclosing `block`.
    fn server(&mut self, block: &Node, node: &Node, terms: Terms) -> Option<ServerAddress> {
        let text = self.text("address", node)?;
        let translated =
            self.provider.url_rules().translate(text.trim(), block.get("tls").is_some());
        let Translation { url: text, notes } = self.accept(node, translated)?;

        let mut address = self.check(node, url::parse(self.provider, &text))?;
        if let Some(settings) = block.get("tls") {
            address = self.tls(settings, address)?;
        }
        self.accept(node, check_options(self.provider, &text, &address))?;
        self.check(node, url::validate(self.provider, &address))?;

        let Some(error) = terms.error(&address.to_string(), address.is_local(), node.place) else {
            return Some(address.with_notes(notes));
        };
        self.errors.push(error);
        None
    }

    fn tls(&mut self, node: &Node, mut address: ServerAddress) -> Option<ServerAddress> {
        if address.socket().is_some() {
            return self.check(node, Err("a Unix socket has no TLS".to_owned()));
        }

        let mut fields = Fields::open(node, "tls", self.errors)?;
        for (key, option) in tls::OPTIONS {
            if let Some(value) = fields.take(key) {
                address = address.with_option(option, Some(&self.text(key, value)?));
            }
        }
        fields.finish(self.errors);

        if let Err(error) = tls::config(&address) {
            self.errors.push(
                ValidationError::at(node.place, error.to_string())
                    .remedy("check the `tls` block; paths are relative to the current directory"),
            );
            return None;
        }
        self.check(node, address.with_tls().map_err(|error| error.to_string()))
    }

    /// Applies the `username` and `password` of `block`, which override those in `address`.
    fn login(&mut self, block: &Node, mut address: ServerAddress) -> Option<ServerAddress> {
        if let Some(node) = block.get("username") {
            let user = self.text("username", node)?;
            let (_, password) = address.login();
            address = address.with_login(&user, &password.unwrap_or_default());
        }

        if let Some(node) = block.get("password") {
            let (user, _) = address.login();
            let password = self.text("password", node)?;
            address = address
                .with_login(&user.unwrap_or_default(), &password)
                .with_option(ALTERNATIVE, None);
        }
        Some(address)
    }

    /// Combines the addresses in `list` into one. They are Sentinels if `master` is given, and
    /// otherwise Cluster nodes.
    fn seeds(
        &mut self,
        block: &Node,
        list: &Node,
        terms: Terms,
        master: Option<&str>,
    ) -> Option<ServerAddress> {
        let nodes =
            if let Shape::List(items) = &list.shape { items } else { std::slice::from_ref(list) };
        let servers =
            nodes.iter().map(|node| self.server(block, node, terms)).collect::<Option<Vec<_>>>()?;

        let alike = servers.iter().map(|it| it.at(it.scheme(), "")).all_equal()
            && servers.iter().all(|it| it.socket().is_none() && matches!(it.path(), "" | "0"));
        let first = match servers.first() {
            Some(first) if alike => first,
            _ => {
                let problem = "expected TCP addresses with the same scheme, credentials and options, and \
                           without a database";
                return self.check(list, Err(problem.to_owned()));
            }
        };

        let hosts = servers.iter().flat_map(ServerAddress::hosts).join(",");
        let mode = first.option("sslmode").unwrap_or_else(|| "verify-full".to_owned());
        let mut address = first.with_option("sslmode", first.is_encrypted().then_some(&mode));
        let Some(master) = master else { return Some(address.at(REDIS_CLUSTER.scheme(), &hosts)) };

        // The credentials in these addresses are for the Sentinels. They move into options, which
        // leaves the login of the address for the master.
        let (user, password) = first.login();
        let options = [
            (SENTINEL_LOGIN[0], user),
            (SENTINEL_LOGIN[1], password),
            (SENTINEL_ALTERNATIVE, first.option(ALTERNATIVE)),
            (ALTERNATIVE, None),
        ];
        address =
            address.at(REDIS_SENTINEL.scheme(), &format!("{hosts}/{master}")).with_login("", "");
        for (name, value) in options {
            address = address.with_option(name, value.as_deref());
        }
        Some(address)
    }

    /// Removes `master` from the `block` of a Sentinel deployment, and returns its value.
    fn take_master(&mut self, block: &mut Node) -> Option<String> {
        let has_only_sentinels = block.get("sentinels").is_some() && block.get("address").is_none();
        let node = match block.remove("master") {
            Some(pair) if has_only_sentinels => pair.value,
            _ => {
                let problem =
                    "an external redis-replicated needs `sentinels` and `master`, and no `address`";
                return self.check(block, Err(problem.to_owned()));
            }
        };

        let name = self.text("master", &node)?;
        if name.is_empty() || name.contains(['@', '?', '#', ' ']) {
            return self.check(&node, Err("this is not the name of a master".to_owned()));
        }
        Some(name)
    }
}

/// Whether `node` describes an external Sentinel deployment or Cluster.
pub(super) fn is_external(node: &Node) -> bool {
    let address = matches!(&node.shape, Shape::Scalar(it) if it.text.contains([':', '$']))
        || matches!(node.shape, Shape::List(_));
    address || ["address", "sentinels", "master"].iter().any(|key| node.get(key).is_some())
}

/// Reads the block of an external Sentinel deployment or Cluster.
pub(super) fn topology(
    kind: BackendKind,
    mut block: Node,
    environment: Environment<'_>,
    errors: &mut Vec<ValidationError>,
) -> Option<ServiceBackend> {
    let is_cluster = kind == BackendKind::RedisCluster;
    let form = if is_cluster {
        "write `managed`, or { address: redis://127.0.0.1:7000 }"
    } else {
        "write `managed`, or { sentinels: [redis://127.0.0.1:26379], master: NAME }"
    };
    let mut reader = Reader { provider: &Redis::Standalone, form, environment, errors };
    let master = if is_cluster { None } else { Some(reader.take_master(&mut block)?) };

    let mut terms = Terms::UNSAID;
    if let Shape::Map(pairs) = &mut block.shape {
        // From here on, the Sentinels are read like the `address` of a Cluster.
        if !is_cluster {
            for pair in pairs.iter_mut().filter(|pair| pair.key == "sentinels") {
                pair.key = "address".into();
            }
        }
        let Written::Address(given) = written(&block, form, reader.errors)? else {
            return None;
        };
        terms = given;
    }

    let address =
        reader.seeds(&block, block.get("address").unwrap_or(&block), terms, master.as_deref())?;
    Some(ServiceBackend::Address {
        address: reader.login(&block, address)?,
        disposable: terms.disposable,
        ceiling: terms.ceiling,
    })
}
