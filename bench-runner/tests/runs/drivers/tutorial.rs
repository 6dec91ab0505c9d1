//! The commands of the tutorial print what it shows.

use std::time::Duration;

use itertools::Itertools as _;

use crate::runs::choice::undemanding;
use crate::support::Bench;

/// The words of `line` that are the same in every run.
fn constant_words(line: &str) -> String {
    let varies =
        |word: &&str| word.contains(|sign: char| sign.is_ascii_digit() || "*─…".contains(sign));
    line.split_whitespace().filter(|word| !varies(word)).join(" ")
}

#[test]
fn each_step_prints_what_the_tutorial_shows() {
    let blocks = include_str!("../../../../docs/tutorial.md").split("```").skip(1).step_by(2);
    test_servers::reserve_jvm_slot();
    let bench = Bench::new("");
    let mut steps = 0;
    for (commands, shown) in blocks.tuples() {
        let commands = commands.strip_prefix("sh\n").expect("commands come first");
        let shown = shown.strip_prefix("text\n").expect("their output follows");

        let is_choice = commands.contains("lockbench choose");
        // At the lower rate, a hold must outlast the next arrival, or no gate of safety is tested.
        let commands = if is_choice {
            let shop =
                undemanding(commands).replace("items: 200, work: 20ms", "items: 20, work: 100ms");
            // Stock timers miss this outage too. Lanes wait for them side by side.
            format!("unset LOCKBENCH_JOBS\n{}", shop.replace("<= 2m", "<= 30s"))
        } else {
            commands.to_owned()
        };
        let running = bench.shell(&format!("set -e\n{commands}"));
        let ended = running.ends_within(Duration::from_mins(20));

        let fails = shown.contains("DEFECT")
            || shown.starts_with("No: with these gates")
            || shown.starts_with("Failed: ");
        assert_eq!(ended.code, Some(fails.into()), "{commands}{ended:?}");
        let printed = constant_words(&ended.stdout);
        for line in shown.lines() {
            assert!(printed.contains(&constant_words(line)), "no {line:?} in\n{}", ended.stdout);
        }
        steps += 1;
    }
    assert_eq!(steps, 8);
}
