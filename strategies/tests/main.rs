//! Integration tests, in one binary so that they link once and run concurrently.

#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

#[path = "support/cable.rs"]
mod cable;
mod contract;
mod etcd;
mod modes;
#[path = "support/original.rs"]
mod original;
mod peers;
mod postgres;
mod redis_cluster;
mod redis_link;
mod redis_lua_fenced;
mod redis_plain_locks;
mod redis_pubsub_lock;
mod redis_replicated;
mod redis_sharing;
mod redisson_fair_lock;
mod redisson_family;
mod redisson_faults;
mod redisson_lock;
mod redisson_multi_lock;
mod redisson_read_write;
mod redisson_reports;
mod redisson_semaphores;
mod redlock;
mod redlock_clock;
mod sql;
mod sql_pool;
mod support;
mod zookeeper;
mod zookeeper_curator;
mod zookeeper_faults;
mod zookeeper_reports;
mod zookeeper_requests;
