//! Rate limiters, caches and the neighbour probe (the latency that another client of the server
//! sees), end to end on real servers.

use serde_json::Value;

use crate::support::Bench;
use crate::support::lists::{exactly, non_empty};

const SCENARIO: &str = "name: limits and caches
strategies: [redis-lua]
workloads:
  - rate-limit: { users: 2, limit: 2, window: 100ms, algorithm: token-bucket, work: 1ms }
  - rate-limit: { users: 20, limit: 1, window: 2s, algorithm: sliding-log, mode: lapse, work: 0ms }
  - cache-rebuild: { expire-after: 5ms, rebuild: 5ms }
  - cache-rebuild: { expire-after: 5ms, rebuild: 5ms, others: stale }
clients: { agents: 2, instances: 2, workers: 4 }
lock: { lease: 10s, patience: 500ms }
warmup: 0ms
measure: 3s
trials: 1
neighbour: { rate: 200/s, quiet: 500ms }
";

fn cell<'r>(run: &'r Value, words: &str) -> &'r Value {
    let cells = run["cells"].as_array().unwrap();
    cells.iter().find(|cell| cell["options"].to_string().contains(words)).unwrap()
}

#[test]
fn neighbour_probe_is_off_by_default() {
    let text = SCENARIO.replace("neighbour: { rate: 200/s, quiet: 500ms }\n", "controls: false\n");
    let text = text.replace("measure: 3s", "measure: 200ms");
    let bench = Bench::new(&text);
    bench.run(&[]).ends();
    let run = bench.run_json();
    assert_eq!(run["cells"][0]["neighbour_us"], Value::Null);
}

mod slow {
    use super::*;

    #[test]
    fn limiters_and_caches_are_checked_and_their_metrics_shown() {
        let bench = Bench::new(SCENARIO);
        let ended = bench.run(&[]).ends();
        assert_eq!(ended.code, Some(0), "{ended:?}");
        let run = bench.run_json();

        for cell in exactly(4, run["cells"].as_array().unwrap()) {
            assert_eq!(cell["verdict"], "valid", "{cell:#}");
        }
        for control in non_empty(run["controls"].as_array().unwrap()) {
            assert_eq!(control["verdict"], control["expected"], "{control:#}");
        }

        let bucket = cell(&run, "token-bucket");
        assert_eq!(bucket["violations"]["over-admission"]["count"], 0, "{bucket:#}");
        assert_eq!(bucket["admission"]["wrongly_refused"], 0, "{:#}", bucket["admission"]);

        let lapse = cell(&run, "lapse");
        assert!(lapse["admission"]["admitted"].as_u64().unwrap() >= 10, "{:#}", lapse["admission"]);
        assert_eq!(lapse["violations"]["leak"]["count"], 0, "what lapses is no leak");
        assert_eq!(lapse["violations"]["non-owner-release"], Value::Null, "nothing is released");

        let cache = &cell(&run, "stale")["cache"];
        assert!(cache["served_stale"].as_u64().unwrap() > 0, "{cache:#}");
        assert_eq!(cache["concurrent_duplicates"], 0, "{cache:#}");

        let path = bench.latest();
        let report =
            bench.command(&["report", path.to_str().unwrap(), "--format", "markdown"]).ends();
        for words in ["wrongly rejected", "over limit", "hit ratio", "a neighbour's GET took"] {
            assert!(report.stdout.contains(words), "{words}: {}", report.stdout);
        }

        for cell in exactly(4, run["cells"].as_array().unwrap()) {
            let neighbour = &cell["neighbour_us"];
            assert_eq!(neighbour["failed"], 0, "{neighbour:#}");
            for (side, least) in [("loaded", 150), ("quiet", 75)] {
                let side = &neighbour[side];
                assert!(side["count"].as_u64().unwrap() >= least, "{neighbour:#}");
                assert!(side["p50"].is_number() && side["max"].is_number(), "{neighbour:#}");
            }
        }
    }
}
