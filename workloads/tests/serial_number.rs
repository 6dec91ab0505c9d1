//! The `serial-number` workload on a real resource store, under real locks.

use std::time::Duration;

use history::books::Series;
use history::event::Outcome;
use serde_json::json;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, history};
use crate::support::{Outcomes, Trial, assert_all_valid, assert_violated, run};

fn numbers(series: &Series) -> Vec<u64> {
    series.issued.iter().map(|used| used.number).collect()
}

#[test]
fn without_a_lock_numbers_are_duplicated() {
    let outcomes = run(&Trial::of("control-none", "serial-number", json!({})));
    assert_violated(&outcomes, "allocated twice or used out of order");
}

#[test]
fn under_a_lock_numbers_rise_by_one() {
    for strategy in ["control-in-process", "redis-lua"] {
        let options = json!({ "series": 2, "work": "100us" });
        let outcomes = run(&Trial::of(strategy, "serial-number", options));
        let history = history(&outcomes);
        let serials = history.aftermath.serials.as_ref().expect("a register");
        assert_eq!(serials.len(), 2);
        for series in serials {
            let used = numbers(series);
            assert!(used.is_sorted_by(|one, next| one < next), "{strategy}: {used:?}");
            assert!(used.len() > 20, "{strategy}: {} numbers", used.len());
            let missing = series.drawn.iter().filter(|drawn| !used.contains(&drawn.number));
            assert!(missing.map(|drawn| drawn.op).all(|op| history.interrupted(op)));
        }
        assert_all_valid(&outcomes);
    }
}

#[test]
fn cas_and_atomic_guards_need_no_lock() {
    for guard in [Guard::Cas, Guard::Atomic] {
        let outcomes = run(&Trial::guarded(guard, "serial-number", json!({ "work": "200us" })));
        assert_all_valid(&outcomes);
        let serials = aftermath(&outcomes).serials.expect("a register");
        let used = numbers(&serials[0]);
        assert_eq!(used, (1..=used.len() as u64).collect::<Vec<_>>(), "{guard:?}");
        assert!(outcomes.of(Outcome::Granted) > 50, "{guard:?}: {:?}", outcomes.tally);
    }
}

#[test]
fn steps_fail_after_the_resource_store_loses_its_data() {
    use workloads::register::{Register, Step};

    let trial = Trial { workload: "serial-number", ..Trial::default() }.lasting(Duration::ZERO);
    let Outcomes { redis, setup, .. } = run(&trial);
    let step = Step::new(&["return answer(true, false, 0, (stored(P .. ':new', 5)), 0)"]);
    let value = || {
        crate::support::runtime().block_on(async {
            let answer = Register::connect(&setup).await?.take(&step, (1, &[]), None, || ()).await;
            answer.map(|it| it.value)
        })
    };
    assert_eq!(value().unwrap(), 5);
    redis.ask::<()>(&["FLUSHALL"]);
    assert!(value().unwrap_err().to_string().contains("deleted or evicted"));
}
