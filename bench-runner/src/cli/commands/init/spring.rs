//! The options of `app` for a Spring Boot project. No password is copied from it.

use std::collections::BTreeMap;
use std::path::Path;

use itertools::Itertools as _;
use serde_json::{Map, Value, json};
use strategies::net::protocol::{MYSQL, POSTGRES, Protocol, REDIS};

use super::project::Project;
use crate::scenario::syntax::regexes::pattern;
use crate::scenario::syntax::secrets::is_secret_name;

const JDBC: &str = "jdbc:(mysql|mariadb|postgresql)://";

fn product_of(scheme: &str) -> &'static Protocol {
    if scheme.starts_with(POSTGRES.product) { &POSTGRES } else { &MYSQL }
}

/// The property of the main database.
pub(super) const DEFAULT_URL: &str = "spring.datasource.url";

/// Whether a managed server can take the place of the one in this JDBC `url`.
pub(super) fn is_replaceable_url(url: &str) -> bool {
    pattern(JDBC).is_match(url)
}

/// The environment variable under which Spring also finds the property `name`.
pub(super) fn variable_of(name: &str) -> String {
    name.to_uppercase().replace(['.', '-'], "_")
}

/// The product whose variables are in `env`, or else that of the template.
pub(super) fn database_in(env: &Value) -> &'static str {
    let is_postgres = env.to_string().contains(&format!("{{{{{}.", POSTGRES.product));
    if is_postgres { POSTGRES.product } else { MYSQL.product }
}

pub(super) fn options(project: &Project, jar: &Path) -> Map<String, Value> {
    let properties =
        [database_properties(project), reactive_properties(project), redis_properties(project)];
    let env: Value =
        properties.concat().into_iter().map(|(name, value)| (variable_of(&name), value)).collect();

    let options = [
        (
            "command",
            json!([
                "java",
                "-jar",
                jar.to_string_lossy(),
                "--server.address=127.0.0.1",
                "--server.port={{port}}"
            ]),
        ),
        ("env", env.clone()),
        ("redirect", json!(redirects(project))),
        (
            "schema",
            project.schema(database_in(&env)).iter().map(|path| path.to_string_lossy()).collect(),
        ),
    ];

    options
        .into_iter()
        .filter(|(_, value)| *value != json!({}) && *value != json!([]))
        .map(|(name, value)| (name.to_owned(), value))
        .collect()
}

/// The properties that point each JDBC data source at a managed database. If none is configured,
/// the driver in the build decides the product.
fn database_properties(project: &Project) -> Vec<(String, String)> {
    let url = pattern(&format!(r"{JDBC}[^?]*\??([^}}]*)"));
    let mut sources = project
        .properties
        .iter()
        .filter_map(|(name, value)| Some((&**name, url.captures(value)?.extract().1)))
        .collect_vec();
    let mut properties = Vec::new();
    if sources.is_empty() {
        let driver = ["mysql", "mariadb", "postgresql"]
            .into_iter()
            .find(|name| project.build().contains(name));
        if let Some(scheme) = driver {
            sources.push((DEFAULT_URL, [scheme, ""]));
            properties.extend(driver_property(project, scheme));
        }
    }

    for (name, [scheme, query]) in sources {
        let variable = |part| format!("{{{{{}.{part}}}}}", product_of(scheme).product);
        let is_replaced = |option: &str| {
            is_secret_name(option)
                || option.to_lowercase().contains("ssl")
                || ["user", "allowPublicKeyRetrieval"].contains(&option)
        };
        let kept = query.split('&').filter(|pair| {
            !pair.contains('$')
                && pair.split_once('=').is_some_and(|(option, _)| !is_replaced(option))
        });

        // MariaDB's driver accepts only its own scheme.
        let start = if scheme.starts_with("maria") {
            format!(
                "jdbc:{scheme}://{}/{}?sslMode=disable",
                variable("address"),
                variable("database")
            )
        } else {
            variable("jdbc")
        };

        let prefix = name.rsplit_once('.').unwrap_or_default().0;
        properties.extend([
            (name.to_owned(), [&*start].into_iter().chain(kept).join("&")),
            (format!("{prefix}.username"), variable("user")),
            (format!("{prefix}.password"), variable("password")),
        ]);
    }
    properties
}

/// Replaces the driver that `project` has configured, which may be that of an embedded database.
fn driver_property(project: &Project, scheme: &str) -> Option<(String, String)> {
    let configured = pattern(r"(?i)^spring\.datasource\.driver-?class-?name$");
    project.properties.keys().find(|name| configured.is_match(name))?;

    let class = if *product_of(scheme) == POSTGRES {
        "org.postgresql.Driver"
    } else if scheme.starts_with("maria") {
        "org.mariadb.jdbc.Driver"
    } else if pattern(r"mysql-connector-java\D{1,40}5\.").is_match(&project.build()) {
        "com.mysql.jdbc.Driver"
    } else {
        "com.mysql.cj.jdbc.Driver"
    };
    Some(("spring.datasource.driver-class-name".to_owned(), class.to_owned()))
}

/// The properties that point each R2DBC connection at a managed database.
fn reactive_properties(project: &Project) -> Vec<(String, String)> {
    let url = pattern("(r2dbc:(?:pool:)?(mysql|mariadb|postgres(?:ql)?))://");
    let mut properties = Vec::new();
    for (name, value) in &project.properties {
        let Some(groups) = url.captures(value) else { continue };
        let variable = |part| format!("{{{{{}.{part}}}}}", product_of(&groups[2]).product);
        let prefix = name.rsplit_once('.').unwrap_or_default().0;
        properties.extend([
            (
                name.clone(),
                format!("{}://{}/{}", &groups[1], variable("address"), variable("database")),
            ),
            (format!("{prefix}.username"), variable("user")),
            (format!("{prefix}.password"), variable("password")),
        ]);
    }
    properties
}

/// The properties that point each Redis client at a managed server. A password stays as it is,
/// because a managed Redis accepts any.
fn redis_properties(project: &Project) -> Vec<(String, String)> {
    let uses_redis = pattern("[rj]edis").is_match(&project.build());
    let standard: &[&str] = match project.boot_version() {
        _ if !uses_redis => &[],
        Some(..3) => &["spring.redis"],
        Some(_) => &["spring.data.redis"],
        None => &["spring.redis", "spring.data.redis"],
    };
    let configured = project
        .properties
        .keys()
        .filter_map(|name| name.strip_suffix(".host"))
        .filter(|prefix| prefix.contains(REDIS.product));
    let bound = pattern(r#"(?:@ConfigurationProperties\([^"]*"|\$\{)([\w.-]*redis)(?:"|\.host\b)"#);
    let bound = project.sources().filter_map(|text| Some(bound.captures(text)?.get(1)?.as_str()));

    let mut properties = Vec::new();
    for prefix in standard.iter().copied().chain(configured).chain(bound).unique() {
        properties.extend(
            ["host", "port"]
                .map(|part| (format!("{prefix}.{part}"), format!("{{{{redis.{part}}}}}"))),
        );
        // The statements of a scenario use database 0.
        let database = format!("{prefix}.database");
        if project.properties.get(&database).is_some_and(|number| number != "0") {
            properties.push((database, "0".to_owned()));
        }
        // A managed Redis has no TLS.
        let switches = ["ssl", "ssl.enabled"].map(|part| format!("{prefix}.{part}"));
        let set = switches.into_iter().filter(|name| project.properties.contains_key(name));
        properties.extend(set.map(|name| (name, "false".to_owned())));
    }
    properties
}

/// The product at each `host:port` in the sources, and at each Redis address in the properties.
fn redirects(project: &Project) -> BTreeMap<String, &'static str> {
    let server = r#"(?:[^@"'\s/]*@)?([\w.-]+)(?::(\d+)|[/"'\s]|$)"#;
    let redis = [
        format!("(redis)://{server}"),
        r#"(Jedis|JedisPool|StandaloneConfiguration)\((?:\w+, ?)?"([\w.-]+)"(?:, ?(\d+))?"#
            .to_owned(),
    ]
    .map(|text| pattern(&text));
    let jdbc = pattern(&format!("{JDBC}{server}"));

    let texts = project.sources().chain(project.properties.values().map(String::as_str));
    let to_redis = texts
        .flat_map(|text| redis.iter().flat_map(|regex| regex.captures_iter(text)))
        .map(|groups| (&REDIS, groups));
    let to_database = project
        .sources()
        .flat_map(|text| jdbc.captures_iter(text))
        .map(|groups| (product_of(&groups[1]), groups));

    let mut found = BTreeMap::new();
    for (protocol, groups) in to_redis.chain(to_database) {
        let port = groups
            .get(3)
            .and_then(|port| port.as_str().parse().ok())
            .unwrap_or(protocol.default_port);
        found.insert(format!("{}:{port}", &groups[2]), protocol.product);
    }
    found
}
