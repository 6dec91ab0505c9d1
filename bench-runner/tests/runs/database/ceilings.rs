//! Ceilings count statements, however they are grouped into requests.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bench_runner::planning;
use bench_runner::scenario::Scenario;
use plan::demand::Demand;
use proxy::counting::CountingProxy;
use strategies::lock::{AcquireRequest, Acquisition, Mode};
use strategies::net::ceiling::{Allowance, Meter};
use strategies::probe::Silent;
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlSession};
use strategies::strategy::{Endpoints, InstanceSetup, ServerAddress};
use test_servers::{PostgresServer, mysql_database};
use tokio::task::LocalSet;

use crate::runs::redis::transport::certificates;
use crate::support::single::scenario;

/// `url` with a meter of its own.
fn metered(url: &str) -> (ServerAddress, Arc<Meter>) {
    let allowance = Allowance::new(url.to_owned(), 10_000.0, 10);
    let address = Meter::attach(&ServerAddress::new(url), allowance).unwrap();
    let meter = Meter::of(&address).unwrap().unwrap();
    (address, meter)
}

/// What `meter` counts for one request of three statements to `address`.
async fn counted(address: &ServerAddress, meter: &Meter) -> u64 {
    let session = SqlSession::open(address, RESPONSE_TIMEOUT).await.unwrap();
    let before = meter.sent();
    let request = "SELECT 'a;b'; /* c; d */ SELECT 2 -- e; f\n; SELECT 'it''s;';";
    assert_eq!(session.query(request).await.unwrap().rows, [["a;b"], ["2"], ["it's;"]]);
    meter.sent() - before
}

#[tokio::test]
async fn our_clients_count_statements_with_and_without_tls() {
    let files = certificates();
    let mysql = mysql_database();
    let plain = PostgresServer::start();
    let encrypted = PostgresServer::behind_tls(files.path());
    let tls = format!(
        "{}?sslmode=verify-ca&sslrootcert={1}/ca.crt&sslcert={1}/server.crt&sslkey={1}/server.key",
        encrypted.url("postgres"),
        files.path().display()
    );
    for url in [mysql.url(), plain.url("postgres"), tls] {
        let (address, meter) = metered(&url);
        assert_eq!(counted(&address, &meter).await, 3, "{url}");
    }
}

#[tokio::test]
async fn the_proxy_of_drivers_counts_statements() {
    let mysql = mysql_database();
    let postgres = PostgresServer::start();
    for url in [mysql.url(), postgres.url("postgres")] {
        let (address, meter) = metered(&url);
        let proxy = CountingProxy::start(&address, 10).unwrap();
        assert_eq!(counted(&proxy.route(&address).unwrap(), &meter).await, 3, "{url}");
    }
}

#[tokio::test]
async fn the_estimate_covers_the_statements_of_each_lock() {
    let mysql = mysql_database();
    let postgres = PostgresServer::start();
    for (strategy, url) in [
        ("mysql-row-lock", mysql.url()),
        ("mysql-get-lock", mysql.url()),
        ("mysql-lease-table", mysql.url()),
        ("postgres-row-lock", postgres.url("postgres")),
        ("postgres-advisory-lock", postgres.url("postgres")),
    ] {
        // One operation in a second, by a client that polls too rarely to add a statement.
        let options = if strategy.contains("lease") { "retry: { fixed: 1m }" } else { "" };
        let text = scenario(&[
            &format!("strategies: [{strategy}: {{ {options} }}]"),
            "load: [constant: { rate: 1/s }]",
            "clients: { instances: 1, workers: 1 }",
        ]);
        let plan = planning::plan(&Scenario::parse("s.yaml", &text, &|_| None)).unwrap();
        let cell = &plan.cells[0];

        let (address, meter) = metered(&url);
        let services = [(cell.needs[0], address)].into();
        let endpoints = Endpoints { services, ..Endpoints::default() };
        let setup = InstanceSetup { endpoints, identity: "one".into(), workers: 1, seed: 0 };
        let lock = (strategies::catalog::find(strategy).unwrap().build)(&cell.strategy.options);

        let second_operation = async {
            let instance = lock.unwrap().open(&setup, Rc::new(Silent)).await.unwrap();
            let mut client = instance.client(0).await.unwrap();
            let mut before = 0;
            // The first creates the table.
            for key in ["lockbench:run:0:1:lock:0", "lockbench:run:0:1:lock:1"] {
                let patience = Duration::from_secs(10);
                let lease = cell.lock.policy();
                let mode = Mode::Exclusive;
                let request = AcquireRequest { key: key.into(), mode, patience, lease };
                before = meter.sent();
                let Ok(Acquisition::Granted(lease)) = client.acquire(&request).await else {
                    panic!("{strategy} is not free");
                };
                client.release(lease).await.unwrap();
            }
            u32::try_from(meter.sent() - before).unwrap()
        };

        let sent = f64::from(LocalSet::new().run_until(second_operation).await);
        let demand = Demand::of(cell, cell.needs[0]).unwrap();
        assert!((2.0..=demand.total()).contains(&sent), "{strategy} sent {sent}, not {demand}");
    }
}
