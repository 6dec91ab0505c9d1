//! Captures that are cut, foreign or random.

use std::fmt::Write as _;

use itertools::Itertools as _;
use proptest::prelude::*;

use super::*;
use crate::capture::Capture;
use crate::capture::line::{Line, key_name};
use crate::capture::profile::figures;
use crate::source::Source;

const LOCK: [&str; 2] = ["0 1 SET lock:1 A NX PX 3000", "40 1 DEL lock:1"];

#[test]
fn a_cut_line_is_counted_and_a_huge_value_skipped() {
    let huge = format!("50 1 SET page {}", "x".repeat(3 << 20));
    let content = capture(&[LOCK[0], LOCK[1], &huge, "60 1 SET lock:1 B NX PX 3000"]);
    let found = try_profile(&content[..content.len() - 4]).unwrap();
    assert_eq!((found.commands, found.unreadable_lines, found.families[0].requests), (3, 1, 1));
}

#[test]
fn a_foreign_file_is_rejected_without_its_content() {
    let mixed = capture(&LOCK) + &"secret,1\n".repeat(10);
    for (content, problem) in [
        ("", "has no command"),
        ("OK\n", "has no command"),
        ("time,sku\n1740830400,secret\n", "has no command"),
        (&mixed, "10 lines of"),
        (&capture(&LOCK[..1]), "covers no time"),
    ] {
        let error = try_profile(content).unwrap_err();
        assert!(error.problem.contains(problem) && !error.problem.contains("secret"), "{error:?}");
    }
}

/// `bytes` as Redis quotes them.
fn quoted(bytes: &[u8]) -> String {
    let mut text = String::from('"');
    for byte in bytes {
        match byte {
            b'\\' | b'"' => write!(text, "\\{}", char::from(*byte)).unwrap(),
            b'\n' => text.push_str("\\n"),
            b' '..=b'~' => text.push(char::from(*byte)),
            _ => write!(text, "\\x{byte:02x}").unwrap(),
        }
    }
    text + "\""
}

fn command() -> impl Strategy<Value = String> {
    let thread = "45a0a4ea-8016-4eaf-b6cc-c4fd196d343f:1";
    let tails = [
        "SET k A NX PX 20".to_owned(),
        "SET k B NX EX 999999999999999999".to_owned(),
        "SET k A PXAT 1".to_owned(),
        "SETNX k 1".to_owned(),
        "PEXPIRE k 5".to_owned(),
        "DEL k".to_owned(),
        "GET k".to_owned(),
        "PTTL k".to_owned(),
        "DELIFEQ k B".to_owned(),
        "EVAL s 1 k A".to_owned(),
        format!("EVALSHA s 9 k 20 {thread}"),
        format!("HEXISTS k {thread}"),
        format!("HINCRBY k {thread} 1"),
        format!("HINCRBY k {thread} -1"),
        "UNSUBSCRIBE redisson_lock__channel:{k}".to_owned(),
    ];
    let client = prop::sample::select(vec!["1", "2", "lua", "lua"]);
    (0..100_u32, client, prop::sample::select(tails.to_vec()))
        .prop_map(|(at, client, tail)| format!("{at} {client} {tail}"))
}

proptest! {
    #[test]
    fn any_arguments_are_split_as_they_were_sent(words in prop::collection::vec(".*", 1..5)) {
        let arguments = words.iter().map(|word| quoted(word.as_bytes())).join(" ");
        let text = format!("1740830400.014429 [0 [::1]:50000] {arguments}");
        let line = Line::parse(text.as_bytes()).unwrap();
        prop_assert!(line.is_whole() && line.time_us == 1_740_830_400_014_429);
        prop_assert_eq!(line.words.map(key_name).collect_vec(), words);
    }

    #[test]
    fn any_commands_in_any_order_add_up(
        commands in prop::collection::vec(command(), 0..60),
        cut in 0..40_usize,
    ) {
        let content = capture(&[&["0 1 PING".to_owned(), "99 1 PING".to_owned()], &commands[..]].concat());
        let kept = content.len() - cut.min(commands.len());
        let (_file, files) = saved(&content[..kept]);
        prop_assert!(profile(&files).is_ok());

        let capture = Capture::read(&Source::open(&files).unwrap(), None, None).unwrap();
        for requests in capture.requests.chunk_by(|one, next| one.family == next.family) {
            let family = figures(&capture, requests, capture.coverage.span().end - 10_000);
            let holds = family.hold.map_or(0, |it| it.count);
            let ended = holds + family.expired_unreleased + family.gave_up;
            prop_assert_eq!(ended + family.unfinished, family.requests);
            prop_assert!(family.requests <= commands.len() as u64);
        }
    }
}
