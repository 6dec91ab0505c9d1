//! A cluster of etcd of one test alone.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::TcpStream;

use etcd_client::{Client, Error, GetOptions};
use nix::sys::signal::Signal;
use server_setup::etcd;

use crate::folder::new_folder;
use crate::process::Process;
use crate::wait::eventually;

/// So many members with synced logs, of which any majority serves; killed when dropped, or when their test ends in a way
/// that drops nothing.
#[derive(Debug)]
pub struct EtcdCluster {
    members: Vec<Member>,
}

#[derive(Debug)]
struct Member {
    process: Process,
    port: u16,
}

impl EtcdCluster {
    /// Starts so many members and waits until they serve. They grant leases from one second.
    pub fn start(members: usize) -> Self {
        let member = |(port, arguments)| Member {
            process: Process::start(etcd::find().unwrap(), arguments, new_folder()),
            port,
        };
        let mut cluster =
            Self { members: etcd::cluster(members).unwrap().into_iter().map(member).collect() };
        cluster.wait_for_all();
        cluster
    }

    /// Waits until each member that was not stopped serves clients.
    pub fn wait_for_all(&mut self) {
        eventually("all members of etcd serve", || {
            (0..self.members.len())
                .all(|number| !self.members[number].process.is_running() || self.serves(number))
        });
    }

    /// Starts member `number` (from 0) in its folder, as a part of the cluster.
    pub fn launch(&mut self, number: usize) {
        self.members[number].process.restart();
    }

    fn serves(&self, number: usize) -> bool {
        let at = format!("http://127.0.0.1:{}", self.members[number].port);
        let look = async |client: &mut Client| client.get("is anybody there", None).await;
        asked(vec![at], look).is_ok()
    }

    /// Its address, as scenarios write it.
    pub fn url(&self) -> String {
        let hosts = self.members.iter().map(|member| format!("127.0.0.1:{}", member.port));
        format!("etcd://{}", hosts.collect::<Vec<_>>().join(","))
    }

    /// Where member `number` keeps its data.
    pub fn folder(&self, number: usize) -> std::path::PathBuf {
        self.members[number].process.folder().join("data")
    }

    /// Kills a member. Whoever connects to it from now on is refused.
    pub fn stop(&mut self, number: usize) {
        self.members[number].process.stop();
    }

    /// Sends `signal` to the process of a member.
    pub fn signal(&self, number: usize, signal: Signal) {
        self.members[number].process.signal(signal);
    }

    /// Messages that the first member has received from clients, by method, such as `DeleteRange=1 Txn=1`; signs of life
    /// and those of the tests themselves included.
    pub fn received(&self) -> BTreeMap<String, u64> {
        let mut stream = TcpStream::connect(("127.0.0.1", self.members[0].port)).unwrap();
        stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
        let mut page = String::new();
        stream.read_to_string(&mut page).unwrap();
        let figures = page.lines().filter_map(|line| {
            let (labels, count) =
                line.strip_prefix("grpc_server_msg_received_total{")?.rsplit_once("} ")?;
            let method = labels.split("grpc_method=\"").nth(1)?.split('"').next()?;
            Some((method.to_owned(), count.parse().unwrap()))
        });
        figures.filter(|(_, count)| *count > 0).collect()
    }

    /// Every key on it, with its lease.
    pub fn keys(&self) -> Vec<(String, i64)> {
        let all = GetOptions::new().with_all_keys().with_keys_only();
        let answer = self.ask(async |client| client.get("", Some(all.clone())).await);
        let named = |key: &etcd_client::KeyValue| (key.key_str().unwrap().to_owned(), key.lease());
        answer.kvs().iter().map(named).collect()
    }

    /// Deletes every key.
    pub fn clear(&self) {
        for (key, _) in self.keys() {
            self.ask(async |client| client.delete(key.as_str(), None).await);
        }
    }

    /// The answer to what `work` asks with a client of its own.
    pub fn ask<T: Send>(
        &self,
        work: impl AsyncFn(&mut Client) -> Result<T, Error> + Send + Sync,
    ) -> T {
        let members = self.members.iter();
        let at = members.map(|member| format!("http://127.0.0.1:{}", member.port)).collect();
        asked(at, work).unwrap()
    }
}

/// Runs `work` on a thread of its own, since the caller may be in a runtime already.
fn asked<T: Send>(
    at: Vec<String>,
    work: impl AsyncFn(&mut Client) -> Result<T, Error> + Send + Sync,
) -> Result<T, Error> {
    std::thread::scope(|scope| {
        let asking = scope.spawn(|| {
            let mut builder = tokio::runtime::Builder::new_current_thread();
            builder.enable_all().build().unwrap().block_on(async {
                let mut client = Client::connect(at, None).await?;
                work(&mut client).await
            })
        });
        asking.join().unwrap()
    })
}
