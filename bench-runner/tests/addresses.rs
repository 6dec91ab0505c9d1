//! Properties of the address parsers, for every backend that takes one address.

use bench_runner::plan::Plan;
use bench_runner::scenario::Scenario;
use proptest::prelude::{prop_assert, proptest};
use proptest::sample::select;

/// The backend, which is also the URL scheme, and a strategy that uses it.
const BACKENDS: &[(&str, &str)] = &[
    ("redis", "redis-lua"),
    ("zookeeper", "zookeeper-mutex"),
    #[cfg(feature = "etcd")]
    ("etcd", "etcd-mutex"),
    #[cfg(feature = "postgres")]
    ("postgres", "postgres-advisory-lock"),
    #[cfg(feature = "mysql")]
    ("mysql", "mysql-get-lock"),
];

/// The errors from planning a scenario with this address. Planning opens no connection.
fn errors((backend, strategy): (&str, &str), address: &str) -> Option<String> {
    let text = format!(
        "name: a\nstrategies: [{strategy}]\nworkloads: [lock-only]\nbackends:\n  {backend}: ${{URL}}\n"
    );
    let scenario = Scenario::parse("a.yaml", &text, &|_| Some(format!("{backend}://{address}")));
    Plan::from_scenario(&scenario).err().map(|errors| format!("{errors:?}"))
}

#[test]
fn address_option_is_applied_or_rejected() {
    for backend in BACKENDS {
        for options in
            ["ssl=true", "db=3", "timeout=hunter2", "hunter2", "sentinel-password=hunter2"]
        {
            let errors = errors(*backend, &format!("127.0.0.1:1?{options}")).expect(options);
            assert!(!errors.contains("hunter2"), "{errors}");
        }
    }
    for (options, remedy) in [
        ("ssl=true&db=3", "rediss://"),
        ("protocol=resp3&db=3", "redis://host:6379/3"),
        ("password=hunter2", "beside `address`"),
        ("sslmode=require", "rediss://"),
    ] {
        let errors = errors(BACKENDS[0], &format!("127.0.0.1:1?{options}")).expect(options);
        assert!(errors.contains(remedy), "{errors}");
    }
    // `***` is how a saved scenario masks the options of an address.
    for options in ["protocol=resp3", "***"] {
        assert_eq!(errors(BACKENDS[0], &format!("127.0.0.1:1?{options}")), None);
    }
}

proptest! {
    #[test]
    fn only_a_port_in_range_is_accepted(backend in select(BACKENDS), port in 1..130_000_u32) {
        let errors = errors(backend, &format!("user:secret@127.0.0.1:{port}/0"));
        prop_assert!(errors.is_none() == u16::try_from(port).is_ok(), "{errors:?}");
    }

    #[test]
    fn a_malformed_address_never_reveals_its_password(
        backend in select(BACKENDS),
        host in r"[a-c0-9:/,.?#%=\[\] 锁-]{0,12}",
    ) {
        let errors = errors(backend, &format!("user:hunter2@{host}")).unwrap_or_default();
        prop_assert!(!errors.contains("hunter2"), "{errors}");
    }
}
