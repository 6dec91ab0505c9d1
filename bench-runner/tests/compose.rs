//! docker-compose.yml, the scenario that uses it and its documentation page agree.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

/// Each backend with its number of servers.
const BACKENDS: [(&str, usize); 10] = [
    ("hosts", 1),
    ("witness", 1),
    ("redis", 1),
    ("redis-replicated", 6),
    ("redis-cluster", 6),
    ("redis-quorum", 5),
    ("zookeeper", 3),
    ("etcd", 3),
    ("postgres", 1),
    ("mysql", 1),
];

fn read(path: &str) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    std::fs::read_to_string(root.join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn yaml(path: &str) -> Value {
    serde_saphyr::from_str(&read(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The servers; the load hosts are built from the Dockerfile.
fn services() -> serde_json::Map<String, Value> {
    yaml("docker-compose.yml")["services"]
        .as_object()
        .unwrap()
        .clone()
        .into_iter()
        .filter(|(_, it)| it["build"].is_null())
        .collect()
}

fn words(value: &Value) -> Vec<&str> {
    value.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

/// The ports of this host on which a service listens.
fn ports(service: &Value) -> Vec<u16> {
    let port = |published: &str| published.split(':').nth(1).unwrap().parse().unwrap();
    words(&service["ports"]).into_iter().map(port).collect()
}

/// The backend of a service: its first profile, or else its name.
fn backend(name: &str, service: &Value) -> String {
    let profiles = words(&service["profiles"]);
    profiles.first().map_or(name, |profile| *profile).to_owned()
}

fn ports_by_backend() -> BTreeMap<String, BTreeSet<u16>> {
    let mut all: BTreeMap<String, BTreeSet<u16>> = BTreeMap::new();
    for (name, service) in services() {
        all.entry(backend(&name, &service)).or_default().extend(ports(&service));
    }
    all
}

#[test]
fn every_backend_has_the_expected_number_of_servers() {
    let ports = ports_by_backend();
    let names: BTreeSet<&str> = ports.keys().map(String::as_str).collect();
    assert_eq!(names, BACKENDS.iter().map(|(name, _)| *name).collect());
    for (name, servers) in BACKENDS {
        assert_eq!(ports[name].len(), servers, "{name}: {:?}", ports[name]);
    }
    for (name, service) in services() {
        assert!(name.starts_with(&backend(&name, &service)), "{name} is named after its backend");
        let profiles = words(&service["profiles"]);
        assert!(name == "witness" || profiles.contains(&"all"), "{name}: {profiles:?}");
    }
}

#[test]
fn images_are_pinned_and_services_have_health_checks() {
    for (name, service) in services() {
        let image = service["image"].as_str().unwrap();
        let (_, tag) = image.rsplit_once(':').unwrap();
        let version = tag.trim_start_matches('v').trim_end_matches("-alpine");
        assert_eq!(
            version.split('.').filter(|part| part.parse::<u32>().is_ok()).count(),
            3 - usize::from(image.starts_with("postgres")),
            "{name}: {image}"
        );
        assert!(!words(&service["healthcheck"]["test"]).is_empty(), "{name} has no health check");
    }
}

#[test]
fn published_ports_are_unique_and_on_loopback() {
    let mut taken = BTreeSet::new();
    for (name, service) in services() {
        for published in words(&service["ports"]) {
            assert!(published.starts_with("127.0.0.1:"), "{name}: {published}");
        }
        for port in ports(&service) {
            assert!(taken.insert(port), "{name}: {port} is published twice");
        }
        let shared = service["network_mode"].as_str().map(|mode| mode.replace("service:", ""));
        let shared = shared.is_none_or(|other| services().contains_key(&other));
        assert!(shared, "{name} shares the network of a service that is not there");
    }
}

#[test]
fn scenario_uses_the_published_ports() {
    let ports = ports_by_backend();
    let scenario = yaml("scenarios/compose.yaml");
    let backends = scenario["backends"].as_object().unwrap();
    assert_eq!(backends.keys().collect::<Vec<_>>(), ["redis", "witness"]);
    for (name, address) in backends {
        let port = address.as_str().unwrap().strip_prefix("redis://127.0.0.1:").unwrap();
        assert!(ports[name].contains(&port.parse().unwrap()), "{name}: {address}");
    }
}

#[test]
fn scenario_comments_list_the_ports_of_the_other_backends() {
    let ports = ports_by_backend();
    let text = read("scenarios/compose.yaml");
    let in_comments: BTreeMap<&str, BTreeSet<u16>> = text
        .lines()
        .filter_map(|line| line.strip_prefix("#   ")?.split_once(": "))
        .map(|(name, addresses)| {
            let hosts = addresses.split("127.0.0.1:").skip(1);
            let port = |host: &str| host.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok();
            (name, hosts.filter_map(port).collect())
        })
        .collect();
    for name in ["redis-quorum", "zookeeper", "etcd", "postgres", "mysql"] {
        assert_eq!(in_comments.get(name), ports.get(name), "{name}");
    }
    assert_eq!(in_comments.len(), 5, "{in_comments:?}");
}

#[test]
fn documentation_lists_every_port() {
    let page = read("docs/install.md");
    for (name, ports) in ports_by_backend() {
        let row = page.lines().find(|line| line.starts_with(&format!("| `{name}` |")));
        let row = row.unwrap_or_else(|| panic!("docs/install.md has no row for {name}"));
        let listed: BTreeSet<u16> =
            row.split(|c: char| !c.is_ascii_digit()).filter_map(|word| word.parse().ok()).collect();
        assert!(ports.is_subset(&listed), "{name}: {row}");
    }
}
