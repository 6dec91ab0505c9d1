//! Names what `init` did not understand of a project, so that no server is reached unnoticed.

use std::path::Path;

use itertools::Itertools as _;
use serde_json::{Map, Value};
use text::message::text;

use super::project::{Project, modules};
use super::spring::{DEFAULT_URL, database_in, is_replaceable_url, variable_of};
use crate::scenario::syntax::regexes::pattern;

/// The files by which other kinds of project are known.
const OTHER_PROJECTS: [(&str, &str); 9] = [
    ("go.mod", "Go"),
    ("manage.py", "Python"),
    ("pyproject.toml", "Python"),
    ("requirements.txt", "Python"),
    ("composer.json", "PHP"),
    ("Gemfile", "Ruby"),
    ("Cargo.toml", "Rust"),
    ("build.sbt", "Scala"),
    ("package.json", "Node.js"),
];

/// Matches the name of a property that names servers or loads further settings.
const NAMES_SERVER: &str = r"(?i)(^spring\.config\.import|[.-](host|hosts|nodes|servers|address|addresses|server-?addr|name-?server|connect-?string|endpoints?))(\[\d+\])?$";
/// Matches a value that is the address of a server.
const IS_ADDRESS: &str = r"\w://|^(jdbc|r2dbc):";

/// A Redis in the source that no single server without TLS can replace.
const OTHER_REDIS: &str = r"rediss://|(?i:(sentinel|cluster|replicated)Servers)|JedisSentinelPool|JedisCluster|Redis(Sentinel|Cluster)Configuration";

/// The warning for a current directory without a project that `init` can read. It names the kind of
/// project, if that is known.
pub(super) fn other_project() -> String {
    match OTHER_PROJECTS.iter().find(|(path, _)| Path::new(path).is_file()) {
        Some((path, kind)) => text!("init-other-project", path, kind),
        None => text!("init-no-project"),
    }
}

/// Warnings about `project`, for which `app` has these `options`.
pub(super) fn of(project: &Project, options: &Map<String, Value>) -> Vec<String> {
    let mut warnings = Vec::new();
    let uses_boot = pattern(r"spring-boot|springframework\.boot").is_match(&project.build())
        || project.sources().any(|text| text.contains("@SpringBootApplication"));
    if !uses_boot {
        warnings.push(text!("init-not-spring"));
    }
    warnings
        .extend(project.unread.iter().map(|path| text!("init-file-unread", path = path.display())));
    warnings.extend(unknown_profiles(project));

    if let [first, others @ ..] = &modules(&project.files)[..]
        && !others.is_empty()
    {
        let names = others.iter().map(|path| path.display()).join(", ");
        warnings.push(text!("init-several-modules", path = first.display(), names));
    }

    let env = options.get("env").unwrap_or(&Value::Null);
    let configured = project.properties.get(DEFAULT_URL).filter(|url| url.starts_with("jdbc:"));
    let is_replaced = env.get(variable_of(DEFAULT_URL)).is_some();
    if is_replaced && configured.is_some_and(|url| !is_replaceable_url(url)) {
        let product = database_in(env);
        warnings.push(text!("init-database-replaced", name = DEFAULT_URL, product));
    }

    let kept = kept_settings(project, env);
    if !kept.is_empty() {
        warnings.push(text!("init-settings-kept", names = kept.join(", ")));
    }
    warnings
}

fn unknown_profiles(project: &Project) -> Option<String> {
    let is_placeholder = |profile: &String| profile.starts_with(['@', '$']);
    if !project.profiles().iter().any(is_placeholder) {
        return None;
    }
    let names = project
        .settings_files()
        .filter_map(|(_, stem)| Some(stem.split_once('-')?.1))
        .unique()
        .join(", ");
    (!names.is_empty()).then(|| text!("init-profile-unknown", names))
}

/// The properties and files with servers that neither `env` nor a redirect replaces. Their values
/// may be secrets.
fn kept_settings(project: &Project, env: &Value) -> Vec<String> {
    let names_server = pattern(NAMES_SERVER);
    let is_address = pattern(IS_ADDRESS);
    let plain_redis = pattern("redis://");
    let other_redis = pattern(OTHER_REDIS);

    let mut kept = Vec::new();
    for (name, value) in &project.properties {
        let is_redirected = plain_redis.is_match(value)
            && !other_redis.is_match(value)
            && !name.contains("sentinel")
            && !name.contains("cluster");
        let is_replaced =
            is_redirected || env.get(variable_of(name)).is_some() || name == "server.address";
        if !is_replaced
            && !value.is_empty()
            && (names_server.is_match(name) || is_address.is_match(value))
        {
            kept.push(name.clone());
        }
    }

    let files = project.source_files().filter(|(_, text)| other_redis.is_match(text));
    kept.extend(files.map(|(path, _)| path.display().to_string()));
    kept
}
