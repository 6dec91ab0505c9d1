//! `examples/shop`: Spring Boot with Redisson, JPA and MySQL.

mod slow {
    use std::path::Path;
    use std::process::Command;

    use super::super::audit::{assert_correct, assert_defect};
    use crate::support::Bench;

    const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/shop");

    /// Audits the scenario in this `folder` of the example.
    fn audited(folder: &str) -> Bench {
        test_servers::reserve_jvm_slot();
        let bench = Bench::new("");
        let target = format!("{EXAMPLE}/{folder}");
        let ended = bench
            .command(&["audit", &target, "--allow-exec"])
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
            assert_correct(&bench, design, &["holder.overrun", "lock-server.failover"]);
        }
        assert_defect(&bench, "wrong/callback", "race.commit", Some("released-before-commit"));
        assert_defect(&bench, "wrong/cancel", "race.interleaved", Some("locks-differ"));
    }

    #[test]
    fn invariants_on_postgres() {
        assert_wallets(&audited("postgres"));
    }

    #[test]
    fn the_shop_runs_isolated() {
        // Its first start downloads Spring, which an isolated one may not.
        let built =
            Command::new(format!("{EXAMPLE}/run")).arg("--spring.main.sources=missing").output();
        assert!(Path::new(EXAMPLE).join("target/built").exists(), "{built:?}");

        test_servers::reserve_jvm_slot();
        let scenario = std::fs::read_to_string(format!("{EXAMPLE}/scenario.yaml"))
            .unwrap()
            .replace("./run", &format!("{EXAMPLE}/run"))
            .replace(
                "schema: schema.sql",
                &format!("isolate: true\n      schema: {EXAMPLE}/schema.sql"),
            );
        let bench = Bench::new(&scenario[..scenario.find("  - http-sale: { <<").unwrap()]);
        super::super::sells(&bench);
    }

    #[test]
    fn sales() {
        let bench = audited("");
        let of_lease = ["holder.overrun", "lock-server.failover"];
        assert_correct(&bench, "locked", &of_lease);
        assert_correct(&bench, "error-after-commit", &of_lease);
        assert_correct(&bench, "atomic", &[]);
        assert_correct(&bench, "atomic-early-release", &[]);
        assert_correct(&bench, "queued", &["lock-server.failover"]);
        for (design, property, cause) in [
            ("local-lock", "race.interleaved", "no-lock-command"),
            ("user-key", "race.interleaved", "keys-differ"),
            ("early-release", "race.commit", "released-before-commit"),
            ("early-read", "race.interleaved", "read-before-acquire"),
            ("ignored-timeout", "holder.slow", "wrote-after-timeout"),
            ("ignored-error", "lock-server.down", "wrote-after-error"),
        ] {
            assert_defect(&bench, design, property, Some(cause));
        }
    }
}
