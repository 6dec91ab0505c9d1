//! `app`: a user's whole application, reached over HTTP. Its locks are its own.

use std::collections::BTreeMap;
use std::net::Ipv6Addr;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::application::Application;
use crate::application::client::BaseUrl;
use crate::application::redis_command::redis_words;
use crate::application::setup::SchemaStep;
use crate::application::template::variables;
use crate::entry_base::BASE;
use crate::lock::{LeasePolicy, LockError, LockInstance};
use crate::net::address::split_host;
use crate::net::protocol::PROTOCOLS;
use crate::options;
use crate::probe::Probe;
use crate::strategy::{Entry, InstanceSetup, OptionError, Strategy};

pub(super) const ENTRY: Entry = Entry {
    name: "app",
    summary: "your whole application, over HTTP",
    page: PAGE,
    renews: true,
    schema: options::schema::<Application>,
    build,
    ..BASE
};

const PAGE: &str = "\
Starts one instance of `command` for each agent, which needs `--allow-exec`, or sends requests to the running \
instances at `urls`. It applies only to HTTP workloads. See [Testing an application](applications.md).

`command` and `env` take the variables `{{port}}` and `{{instance}}`, and those of a backend, such as \
`{{redis.host}}`: `host`, `port`, `address`, `url`, `user`, `password`, `database` and `jdbc`. The variables and `redirect` select the \
backends; see [Setting up an application](application-setup.md). `lease` only states the lease of the application, for timing faults.

**Limitations.** lockbench sees replies and stored rows, not holds, so it reports no hold times and no \
`mutual-exclusion`.
";

/// A history records the instance of a request in one byte.
const URLS_MAX: usize = 256;

fn invalid<T>(path: &str, message: impl Into<String>) -> Result<T, OptionError> {
    Err(OptionError { path: path.to_owned(), message: message.into() })
}

fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let application: Application = options::read(block).or_else(|error| {
        if error.path == "schema" {
            invalid(
                "schema",
                "expected a path, a block with `command` and its list of words, \
                 a block with `redis`, or a list of these",
            )
        } else {
            Err(error)
        }
    })?;

    match (application.is_started(), application.urls.is_empty()) {
        (true, true) => check_command(&application)?,
        (false, false) => check_urls(&application)?,
        (true, false) => return invalid("urls", "set either `command` or `urls`"),
        (false, true) => {
            let example = "[java, -jar, shop.jar, \"--server.port={{port}}\"]";
            return invalid("command", format!("set `command`, as in {example}, or `urls`"));
        }
    }
    if application.load_balanced && application.urls.len() != 1 {
        return invalid("load-balanced", "`load-balanced` describes a single URL; remove it");
    }
    check_variables(&application)?;
    check_setup(&application)?;
    check_redirects(&application)?;
    check_isolation(&application)?;

    Ok(Box::new(App { application, unlocked: super::no_lock::build(&Value::Null)? }))
}

fn products() -> String {
    let mut products: Vec<_> = PROTOCOLS.iter().map(|protocol| protocol.product).collect();
    products.dedup();
    products.join(", ")
}

fn check_setup(application: &Application) -> Result<(), OptionError> {
    if let Some((option, _)) = application.commands().find(|(_, words)| words.is_empty()) {
        return invalid(option, "a command is empty; list the program and its arguments");
    }

    let is_name = |name: &String| {
        !name.is_empty() && name.chars().all(|sign| sign.is_alphanumeric() || "-_".contains(sign))
    };
    let accounts =
        application.database.iter().flat_map(|database| [&database.name, &database.user]).flatten();
    let mut names = accounts
        .map(|name| ("database", name))
        .chain(application.processes.keys().map(|name| ("processes", name)));
    if let Some((option, name)) = names.find(|(_, name)| !is_name(name)) {
        return invalid(option, format!("{name:?} is not a name; use letters, digits, - and _"));
    }

    for step in application.schema() {
        if let SchemaStep::Redis { redis } = step
            && (redis_words(redis).is_none() || variables(redis).next().is_some())
        {
            return invalid(
                "schema",
                "write a Redis command without variables, and close its quotes",
            );
        }
    }
    Ok(())
}

/// The port of `address`, if that has the form `host:port`.
fn port_of(address: &str) -> Option<u16> {
    let (host, port) = split_host(address);
    let is_name = !host.is_empty()
        && host.chars().all(|sign| sign.is_ascii_alphanumeric() || ".-_".contains(sign));
    let is_host = is_name || host.parse::<Ipv6Addr>().is_ok();
    port.filter(|port| is_host && *port > 0)
}

fn check_isolation(application: &Application) -> Result<(), OptionError> {
    let has_allow = !application.allow.is_empty();
    if application.commands().next().is_none() {
        if application.isolate == Some(true) {
            return invalid("isolate", "`isolate` needs `command`; remove it");
        }
        if has_allow {
            return invalid("allow", "`allow` needs `command`; remove it");
        }
    }
    if has_allow && !application.is_isolated() {
        return invalid("allow", "`allow` has no effect with `isolate: false`; remove one of them");
    }

    let is_valid = |entry: &String| entry.starts_with(['/', '@']) || port_of(entry).is_some();
    if !application.allow.iter().all(is_valid) {
        return invalid(
            "allow",
            "write each entry as host:port, or as the absolute path of a Unix socket",
        );
    }
    Ok(())
}

fn check_redirects(application: &Application) -> Result<(), OptionError> {
    let mut backends = BTreeMap::new();
    for (address, backend) in &application.redirect {
        let Some(port) = port_of(address) else {
            return invalid(
                "redirect",
                "write each address as host:port, as in { \"localhost:6379\": redis }",
            );
        };
        if PROTOCOLS.iter().all(|protocol| protocol.product != backend) {
            return invalid(
                "redirect",
                format!("`{backend}` is not a backend; use one of {}", products()),
            );
        }
        if backends.insert(port, backend).is_some_and(|other| other != backend) {
            return invalid("redirect", format!("port {port} leads to two backends; remove one"));
        }
    }
    Ok(())
}

fn check_variables(application: &Application) -> Result<(), OptionError> {
    if application.build.iter().any(|word| variables(word).next().is_some()) {
        return invalid(
            "build",
            "a build has no variables; use a `command` in `schema` for a server",
        );
    }

    let is_known = |name: &str| match name.split_once('.') {
        None => Application::OF_INSTANCE.contains(&name),
        Some((product, part)) => {
            PROTOCOLS.iter().any(|it| it.product == product)
                && Application::OF_BACKEND.contains(&part)
        }
    };

    let words = application
        .commands()
        .flat_map(|(option, words)| words.iter().map(move |word| (option.to_owned(), word)));
    let values = application.env.iter().map(|(name, it)| (format!("env.{name}"), it));
    for (path, text) in words.chain(values) {
        if let Some(name) = variables(text).find(|it| !is_known(it)) {
            let products = products();
            let parts = Application::OF_BACKEND.join(", ");
            let known = format!("port, instance, or a backend ({products}) with one of {parts}");
            return invalid(&path, format!("`{name}` is not a variable; use {known}"));
        }
    }
    Ok(())
}

fn check_command(application: &Application) -> Result<(), OptionError> {
    if application.env.keys().any(|name| name.is_empty() || name.contains(['=', '\0'])) {
        return invalid("env", "the name of a variable must not be empty or contain =");
    }

    let passes_port = application
        .command
        .iter()
        .chain(application.env.values())
        .flat_map(|text| variables(text))
        .any(|name| name == "port");
    if !passes_port {
        let remedy = "pass {{port}} in `command` or `env`, as in \"--server.port={{port}}\"";
        return invalid("command", format!("each instance needs a port of its own; {remedy}"));
    }

    if application.ceiling.is_some() {
        return invalid("ceiling", "only `urls` have a ceiling; remove it");
    }
    Ok(())
}

fn check_urls(application: &Application) -> Result<(), OptionError> {
    let Application { urls, build, env, ceiling, redirect, processes, .. } = application;
    for (option, count) in [
        ("build", build.len()),
        ("env", env.len()),
        ("redirect", redirect.len()),
        ("processes", processes.len()),
    ] {
        if count > 0 {
            return invalid(option, format!("`{option}` needs `command`; remove it"));
        }
    }

    if urls.len() > URLS_MAX {
        return invalid("urls", format!("there may be at most {URLS_MAX}"));
    }
    for (index, url) in urls.iter().enumerate() {
        let parsed = BaseUrl::parse(url).or_else(|remedy| invalid("urls", remedy))?;
        if urls[..index].iter().flat_map(|it| BaseUrl::parse(it)).any(|it| it.is_same(&parsed)) {
            return invalid("urls", format!("{url} is listed twice; name each instance once"));
        }
        if !parsed.is_loopback() && ceiling.is_none() {
            let remedy =
                "set what its owner allows: ceiling: { operations: 500/s, connections: 50 }";
            return invalid("urls", format!("{url} is not on this host; {remedy}"));
        }
    }
    Ok(())
}

struct App {
    application: Application,
    /// The strategy `no-lock`, because the workloads of an application acquire nothing.
    unlocked: Box<dyn Strategy>,
}

#[async_trait(?Send)]
impl Strategy for App {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        self.unlocked.open(setup, probe).await
    }

    fn application(&self) -> Option<&Application> {
        Some(&self.application)
    }

    fn options(&self) -> Value {
        options::filled(&self.application)
    }

    fn objects(&self, _: &str) -> Vec<String> {
        Vec::new()
    }

    fn wake_bound(&self, _: LeasePolicy) -> Option<Duration> {
        None
    }
}
