//! Finds and configures the servers that lockbench and its tests start.
//!
//! Servers listen on loopback and keep their data in their working directory. An error says what to
//! install.

pub mod etcd;
pub mod mysql;
pub mod port;
pub mod postgres;
pub mod program;
pub mod redis;
pub mod tether;
pub mod zookeeper;

/// The directory in which `scripts/setup` installs what the system does not provide.
fn data_directory() -> Option<std::path::PathBuf> {
    let data_home = match std::env::var_os("XDG_DATA_HOME") {
        Some(path) if !path.is_empty() => std::path::PathBuf::from(path),
        _ => std::env::home_dir()?.join(".local/share"),
    };
    Some(data_home.join("lockbench"))
}
