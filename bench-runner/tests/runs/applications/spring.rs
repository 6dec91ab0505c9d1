//! `examples/shop`: Spring Boot with Redisson, JPA and MySQL.

mod slow {
    use serde_json::Value;

    use super::super::app;
    use super::super::audit::{assert_correct, assert_defect};
    use crate::support::Bench;

    const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/shop");
    /// The properties that no lock with a lease has.
    const OF_LEASE: &[&str] = &["holder.overrun", "lock-server.failover"];

    /// Audits the scenario in this `folder` of the example.
    fn audited(folder: &str) -> Bench {
        audit(Bench::new(""), &format!("{EXAMPLE}/{folder}"))
    }

    /// The scenario of the example with only these `designs`, for any directory.
    fn sales(designs: &[&str]) -> Value {
        let text = std::fs::read_to_string(format!("{EXAMPLE}/scenario.yaml")).unwrap();
        let mut scenario: Value = serde_saphyr::from_str(&text).unwrap();
        app(&mut scenario)["build"][0] = format!("{EXAMPLE}/build").into();
        app(&mut scenario)["command"][0] = format!("{EXAMPLE}/run").into();
        app(&mut scenario)["schema"] = format!("{EXAMPLE}/schema.sql").into();

        scenario["workloads"].as_array_mut().unwrap().retain(|workload| {
            let request = workload["http-sale"]["request"].as_str().unwrap();
            designs.iter().any(|design| request.contains(&format!("/{design}?")))
        });
        scenario
    }

    /// On a slow machine, one audit of all designs would outlast the deadline of a test.
    fn audited_sales(designs: &[&str]) -> Bench {
        audit(Bench::new(&sales(designs).to_string()), "scenario.yaml")
    }

    fn audit(bench: Bench, target: &str) -> Bench {
        test_servers::reserve_jvm_slot();
        let ended = bench
            .command(&["audit", target, "--allow-exec"])
            .ends_within(30 * test_servers::PATIENCE);
        assert_eq!(ended.code, Some(1), "{ended:?}");
        bench
    }

    #[test]
    fn limiters() {
        let bench = audited("limiters");
        assert_correct(&bench, "limit/lua", &["limiter.server-down"]);
        assert_correct(&bench, "limit/redisson", &["limiter.server-down"]);
        assert_defect(&bench, "limit/local", "limiter.quota", Some("no-limiter-command"));
        assert_defect(
            &bench,
            "limit/get-then-incr",
            "limiter.interleaved",
            Some("reads-then-counts"),
        );
        assert_defect(
            &bench,
            "limit/incr-then-expire",
            "limiter.crash",
            Some("counter-without-ttl"),
        );
    }

    #[test]
    fn caches() {
        let bench = audited("caches");
        assert_correct(&bench, "cache/mutex", &["cache.overrun"]);
        assert_correct(&bench, "cache/logical-expiry", &["cache.overrun"]);
        assert_defect(
            &bench,
            "cache/unlocked",
            "cache.slow-rebuild",
            Some("rebuilds-in-one-instance"),
        );
        assert_defect(
            &bench,
            "cache/local-lock",
            "cache.slow-rebuild",
            Some("rebuilds-in-each-instance"),
        );
        assert_defect(&bench, "cache/no-second-look", "cache.second-look", Some("no-second-look"));
    }

    fn assert_wallets(bench: &Bench) {
        assert_correct(bench, "right/withdraw", &[]);
        assert_defect(bench, "wrong/withdraw", "race.interleaved", Some("no-lock-command"));
    }

    #[test]
    fn invariants() {
        let bench = audited("invariants");
        assert_wallets(&bench);
        for design in ["right/callback", "right/cancel"] {
            assert_correct(&bench, design, OF_LEASE);
        }
        assert_defect(&bench, "wrong/callback", "race.commit", Some("released-before-commit"));
        assert_defect(&bench, "wrong/cancel", "race.interleaved", Some("locks-differ"));
    }

    #[test]
    fn invariants_on_postgres() {
        assert_wallets(&audited("postgres"));
    }

    #[test]
    fn sales_by_what_they_lock() {
        let bench = audited_sales(&["locked", "atomic", "local-lock", "user-key"]);
        assert_correct(&bench, "locked", OF_LEASE);
        assert_correct(&bench, "atomic", &[]);
        assert_defect(&bench, "local-lock", "race.interleaved", Some("no-lock-command"));
        assert_defect(&bench, "user-key", "race.interleaved", Some("keys-differ"));
    }

    #[test]
    fn sales_by_the_order_of_their_steps() {
        let bench =
            audited_sales(&["atomic-early-release", "queued", "early-release", "early-read"]);
        assert_correct(&bench, "atomic-early-release", &[]);
        assert_correct(&bench, "queued", &["lock-server.failover"]);
        assert_defect(&bench, "early-release", "race.commit", Some("released-before-commit"));
        assert_defect(&bench, "early-read", "race.interleaved", Some("read-before-acquire"));
    }

    #[test]
    fn sales_by_their_handling_of_errors() {
        let bench = audited_sales(&["error-after-commit", "ignored-timeout", "ignored-error"]);
        assert_correct(&bench, "error-after-commit", OF_LEASE);
        assert_defect(&bench, "ignored-timeout", "holder.slow", Some("wrote-after-timeout"));
        assert_defect(&bench, "ignored-error", "lock-server.down", Some("wrote-after-error"));
    }
}
