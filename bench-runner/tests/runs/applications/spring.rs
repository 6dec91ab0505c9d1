//! `examples/shop`: Spring Boot with Redisson, JPA and MySQL.

mod slow {
    use super::super::audit::{assert_correct, assert_defect};
    use crate::support::{Bench, promised};

    const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/shop");

    #[test]
    fn each_mistake_is_explained_and_each_correct_design_passes() {
        test_servers::reserve_jvm_slot();
        let bench = Bench::new("");
        let ended = bench.command(&["audit", EXAMPLE, "--allow-exec"]).ends_within(promised(420));
        assert_eq!(ended.code, Some(1), "{ended:?}");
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
