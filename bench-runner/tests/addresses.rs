//! Properties of the address parsers, for every backend that takes one address.

use bench_runner::planning;
use bench_runner::scenario::Scenario;
use plan::{Plan, ServiceBackend};
use proptest::prelude::{prop_assert, proptest};
use proptest::sample::select;
use serde_json::{Value, json};
use strategies::net::address::decode;

use crate::support::lists::non_empty;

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
    planning::plan(&scenario).err().map(|errors| format!("{errors:?}"))
}

/// Plans a scenario that has `address` in its text. The error is what the user sees.
fn plan((backend, strategy): (&str, &str), address: &str, has_tls: bool) -> Result<Plan, String> {
    let address = json!(address);
    let tls = if has_tls { "tls: {}" } else { "" };
    let text = format!(
        "name: a\nstrategies: [{strategy}]\nworkloads: [lock-only]\nbackends:\n  {backend}:\n    \
         address: {address}\n    ceiling: {{ operations: 9000/s, connections: 99 }}\n    {tls}\n"
    );
    let scenario = Scenario::parse("a.yaml", &text, &|_| None);
    planning::plan(&scenario).map_err(|errors| scenario.source.render(&errors))
}

#[test]
fn connection_strings_of_other_clients_are_translated_or_rejected() {
    let all: Value = serde_saphyr::from_str(include_str!("connection_strings.yaml")).unwrap();
    let cases = BACKENDS.iter().flat_map(|backend| {
        all[backend.0].as_array().into_iter().flatten().map(move |case| (*backend, case))
    });

    for (backend, case) in non_empty(cases) {
        let plan = match plan(backend, case["address"].as_str().unwrap(), case["tls"] == true) {
            Ok(plan) => plan,
            Err(shown) => {
                let expected = [case["error"].as_str().unwrap_or("none"), "1 validation error"];
                assert!(expected.iter().all(|words| shown.contains(words)), "{case}\n{shown}");
                assert!(!shown.contains("hush"), "{shown}");
                continue;
            }
        };

        assert!(!serde_json::to_string(&plan).unwrap().contains("hush"), "{case}");
        let Some(ServiceBackend::Address { address, .. }) = plan.backends.services.values().next()
        else {
            panic!("{case}")
        };
        let url = address.with_option("other-password", None);
        let (start, options) = url.reveal().split_at(url.reveal().find('?').unwrap_or(0));
        let options = if start.is_empty() { options.to_owned() } else { decode(options) };
        assert_eq!(format!("{start}{options}"), case["url"], "{case}");

        let expected = case["notes"].as_array().cloned().unwrap_or_default();
        assert_eq!(address.notes().len(), expected.len(), "{case}: {:?}", address.notes());
        for (note, words) in address.notes().iter().zip(expected) {
            assert!(note.contains(words.as_str().unwrap()), "{case}: {note}");
        }
    }
}

#[test]
fn a_password_without_a_host_is_hidden() {
    for backend in BACKENDS {
        for rest in [
            "app:hush/shop",
            "app:987654/shop",
            ":hush",
            "app:a/hush?hush",
            "app:a,hush/shop",
            "app:hush＠db:1/shop",
            "app:hush:db:1/shop",
            "db:1@app:hush/shop",
        ] {
            for address in [rest.to_owned(), format!("{}://{rest}", backend.0)] {
                let shown = plan(*backend, &address, false).expect_err(&address);
                assert!(!shown.contains("hush") && !shown.contains("987654"), "{shown}");
            }
        }
    }
}

#[test]
fn address_option_is_applied_or_rejected() {
    for backend in BACKENDS {
        for options in
            ["secure=true", "db=3", "timeout=hunter2", "hunter2", "sentinel-password=hunter2"]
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
    fn no_connection_string_panics_or_reveals_its_password(
        backend in select(BACKENDS),
        form in select(&[
            "jdbc:BACKEND://db/shop?password=hushTEXT",
            "jdbc:BACKEND://app:hushTEXT@db/shop",
            "app:TEXThush@tcp(db:1)/shop",
            "BACKEND://app:hushTEXT",
        ][..]),
        text in r"[a0:/,.?#%&@()\[\] 锁]{0,8}",
    ) {
        let address = form.replace("BACKEND", backend.0).replace("TEXT", &text);
        let shown = plan(backend, &address, false).map(|plan| serde_json::to_string(&plan).unwrap());
        prop_assert!(!format!("{shown:?}").contains("hush"), "{address}: {shown:?}");
    }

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
