//! The replay of a log on load hosts.

use super::rig::Rig;
use crate::support::replay::{BUSIEST, arrivals, load, per_second, write_log};

#[test]
fn hosts_share_the_arrivals_of_a_log_that_only_the_controller_has() {
    let rig = Rig::loopback(2);
    write_log(&rig.bench);
    let cells = rig.cells(&[
        &load("2x, copies: same-key"),
        "workloads: [lock-only: { hold: 1ms }]",
        "clients: { instances: 2, workers: 2 }",
        "measure: 3s",
        // Holds that are shorter than the error of the clocks leave safety unknown.
        "gates: []",
    ]);

    let all = arrivals(&rig.bench, &cells[0]);
    assert_eq!(per_second(&all), BUSIEST.map(|rows| 2 * rows));
    assert_eq!(all.iter().filter(|it| it.key == 1).count(), 32);

    let hosts = cells[0]["hosts"].as_object().unwrap().values();
    assert_eq!(hosts.map(|host| &host["operations"]).collect::<Vec<_>>(), [64, 64]);
}
