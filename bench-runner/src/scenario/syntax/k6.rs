//! Hints for the options of k6, which its users also write in a scenario.

/// The blocks in which such a key has the meaning that it has in k6.
const BLOCKS: [&str; 7] =
    ["the scenario", "clients", "closed", "constant", "ramp", "steps", "crowd"];

/// What to write instead of the unknown `key` in `block`, if it is an option of k6.
pub(super) fn hint(block: &str, key: &str) -> Option<&'static str> {
    if !BLOCKS.contains(&block) {
        return None;
    }

    Some(match key.to_lowercase().as_str() {
        "vus" => {
            "k6's `vus` is instances times workers: write clients: { instances: 2, workers: 8 \
             }, or for users who arrive once, load: [crowd: { users: 1000, within: 2s }]"
        }
        "duration" => {
            "k6's `duration` is `measure`, at the top of the scenario: write measure: 30s"
        }
        "thresholds" => {
            "k6's `thresholds` are `gates`: write gates: [response.p95 < 200ms, error-share < \
             1%]"
        }
        "stages" => {
            "k6's `stages` are a load with rates: write load: [steps: { rates: [100/s, \
             500/s], each: 10s }], or a `ramp`"
        }
        "iterations" => {
            "k6's `iterations` are `operations`, at the top of the scenario: write \
             operations: 10000"
        }
        _ => return None,
    })
}
