//! Locks on ZooKeeper, etcd and PostgreSQL.

mod etcd;
mod expired_sessions;
mod postgres;
mod workloads;
mod zookeeper;
mod zookeeper_faults;
