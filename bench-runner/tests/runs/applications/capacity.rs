//! What limits the rate of an application.

mod slow {
    use serde_json::{Value, json};
    use test_servers::PATIENCE;

    use crate::runs::applications::{assert_has, options, scenario, with_consumer};
    use crate::support::Bench;

    /// The capacity for one hot item, and all output.
    fn search(mut scenario: Value) -> (Value, String) {
        options(&mut scenario)["hot-item"] = true.into();
        scenario["load"][0]["constant"]["arrivals"] = "uniform".into();
        scenario["slo"] = json!({ "response": "600ms", "percentile": "p50" });
        scenario["gates"] = json!([]);
        let bench = Bench::new(&scenario.to_string());
        let ended = bench
            .command(&["capacity", "scenario.yaml", "--probe", "500ms", "--allow-exec"])
            .ends_within(10 * PATIENCE);
        assert_eq!(ended.code, Some(0), "{ended:?}");
        (bench.run_json()["capacity"][0].clone(), ended.stdout + &ended.stderr)
    }

    #[test]
    fn the_lock_is_named_with_its_hold_and_its_commands() {
        let (found, output) = search(scenario(None, &["slow-hold"]));
        assert_has(&output, &["holds the lock `lock:{{item}}`", "EVAL", "requests/s"]);
        assert!(
            found["hold"]["hold_us"].as_u64() >= Some(20_000)
                && found["rate"].as_f64() < Some(55.0),
            "{output}"
        );
        assert_eq!(found["limited_by"], "hot-key", "{output}");
    }

    #[test]
    fn a_rate_at_which_orders_fall_behind_is_not_sustained() {
        let (found, output) = search(with_consumer("0.05"));
        assert!(
            found["limited_by"] == "order-queue" && found["rate"].as_f64() < Some(25.0),
            "{output}"
        );
    }
}
