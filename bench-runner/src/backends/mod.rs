//! The servers under test, one folder for each product. A managed server is one that lockbench
//! starts itself; an external server is one that the user provides.

pub mod backend;
pub(crate) mod capability;
pub(crate) mod catalog;
mod connection_limit;
#[cfg(any(feature = "mysql", feature = "postgres"))]
mod connection_string;
#[cfg(feature = "etcd")]
pub(crate) mod etcd;
pub mod lock_objects;
pub(crate) mod login;
#[cfg(feature = "mysql")]
pub(crate) mod mysql;
pub mod own_server;
#[cfg(feature = "postgres")]
pub(crate) mod postgres;
pub(crate) mod provider;
pub(crate) mod redis;
pub(crate) mod refusal;
pub mod server_info;
pub mod service;
pub mod several;
#[cfg(any(feature = "mysql", feature = "postgres"))]
mod sql_settings;
#[cfg(any(feature = "mysql", feature = "postgres"))]
mod tables;
pub(crate) mod url_rules;
pub(crate) mod zookeeper;
