use itertools::Itertools as _;
use serde_json::json;

use super::{arrivals, counts, reading};

/// A log with this many `rows` in each second from 09:03:00, sorted by its two keys.
fn by_second(rows: &[usize]) -> String {
    let lines = rows.iter().enumerate().flat_map(|(second, rows)| {
        (0..*rows).map(move |row| format!("2024-01-05 09:03:{second:02}.000,{}", row * 2 / rows))
    });
    format!("at,sku\n{}", lines.format("\n"))
}

#[test]
fn the_rows_before_a_window_are_kept_for_its_keys() {
    let rows = [(0, 'a'), (0, 'a'), (1, 'b'), (2, 'c'), (5, 'a'), (6, 'b'), (6, 'b')];
    let rows = rows.map(|(second, user)| format!("2024-01-05 10:00:0{second}.125,{user}\n"));
    let block = json!({ "key": "user", "from": "10:00:05" });
    let earlier = reading(format!("time,user\n{}", rows.concat()), block).recording.earlier;
    let keys = earlier.unwrap().keys.into_iter().map(|it| (it.key, it.rows, it.steps));
    assert!(keys.eq([(Some(0), 2, vec![(3_875, 1)]), (Some(1), 1, vec![(4_875, 2)])]));
}

#[test]
fn the_window_is_the_log_a_range_or_its_busiest_part() {
    let log = by_second(&[1, 9, 0, 5, 6, 2, 8]);
    for (block, expected) in [
        (json!({}), &[1, 9, 0, 5, 6, 2, 8][..]),
        (json!({ "busiest": 1 }), &[9]),
        (json!({ "busiest": 3 }), &[6, 2, 8]),
        (json!({ "busiest": 60 }), &[1, 9, 0, 5, 6, 2, 8]),
        (json!({ "from": "2024-01-05 09:03:02", "to": "2024/1/5 9:03:05" }), &[0, 5, 6]),
        (json!({ "from": "9:03:05" }), &[2, 8]),
        (json!({ "to": "09:03:06", "busiest": 3 }), &[9, 0, 5]),
        (json!({ "from": "09:03:02", "to": "09:03:05", "busiest": 2 }), &[5, 6]),
    ] {
        assert_eq!(counts(&reading(&log, block.clone()), 1), expected, "{block}");
    }
}

#[test]
fn from_may_start_within_a_second() {
    let log = "at\n1704445387100\n1704445387600\n1704445388300\n";
    assert_eq!(arrivals(&reading(log, json!({ "from": "1704445387500" }))), ["100", "800"]);
}

#[test]
fn whole_seconds_are_spread_at_random_and_keep_their_counts() {
    let log = by_second(&[1_000, 3, 2]);
    let spread = reading(&log, json!({ "key": "sku" }));
    assert_eq!(counts(&spread, 1), [1_000, 3, 2]);
    assert_eq!(spread.recording.rows, reading(&log, json!({ "key": "sku" })).recording.rows);
    assert!(spread.recording.notes[0].starts_with("the times of log are rounded to 1s"));

    // Of random gaps, 39 % are below half their mean, and half of the neighbours share a key.
    let pairs = || spread.recording.rows[..1_000].iter().tuple_windows::<(_, _)>();
    let close = pairs().filter(|(one, next)| next.due_ns() - one.due_ns() < 500_000).count();
    let same_key = pairs().filter(|(one, next)| one.key() == next.key()).count();
    assert!(close.abs_diff(393) < 50 && same_key.abs_diff(500) < 50, "{close}, {same_key}");
}

#[test]
fn whole_minutes_are_spread_over_their_minute() {
    let minute = |minute, rows| format!("2024-01-05 09:0{minute}:00\n").repeat(rows);
    let log = format!("at\n{}{}{}", minute(1, 590), minute(2, 600), minute(3, 590));

    let busiest = reading(&log, json!({ "busiest": 60 }));
    assert_eq!(counts(&busiest, 60), [600]);
    assert!(busiest.recording.summary.peak < 25);
    assert_eq!(busiest.description[1], "  rows: 600 used, 1180 outside the window, 0 skipped");

    let half = reading(&log, json!({ "from": "09:02:30", "to": "09:03" }));
    assert_eq!(counts(&half, 30), counts(&busiest, 30)[1..]);
}

#[test]
fn a_few_finer_times_do_not_hide_whole_seconds() {
    let spread = reading(by_second(&[20, 3, 2]) + "\n2024-01-05 09:03:02.999,0", json!({}));
    assert_eq!(counts(&spread, 1), [20, 3, 3]);
    assert!(spread.recording.rows.iter().map(|row| row.due_ns()).all_unique());
}

#[test]
fn one_round_time_does_not_make_a_log_of_minutes() {
    let log = format!("at\n{}", "2024-01-05 20:00:00\n".repeat(50));
    assert_eq!(counts(&reading(log, json!({})), 1), [50]);
}

#[test]
fn equally_frequent_keys_are_numbered_by_their_arrival() {
    let rows = ["z", "m", "b", "m", "a", "b", "q", "q", "q"].iter().zip(1..);
    let log = rows.map(|(key, tenth)| format!("1704445387.{tenth},{key}\n")).join("");
    let reading = reading(format!("at,sku\n{log}"), json!({ "key": "sku" }));
    let keys = reading.recording.rows.iter().filter_map(|row| row.key()).collect_vec();
    assert_eq!(keys, [3, 1, 2, 1, 4, 2, 0, 0, 0]);
    assert!(reading.description[4].ends_with("`q` 33.3%, `m` 22.2%, `b` 22.2%"));
}

#[test]
fn a_late_row_proves_the_order_of_day_and_month() {
    let log = format!("at\n{}1/13/2024 9:03:07 AM\n", "1/5/2024 9:03:07 PM\n".repeat(2_000));
    let reading = reading(log, json!({ "busiest": 1 }));
    assert!(reading.description[2].starts_with("  window of 1s: from 2024-01-05 21:03:07 "));
}

#[test]
fn a_bound_without_a_zone_is_on_the_clock_of_its_season() {
    let log = "at\n2024-01-05T09:00:00.5+01:00\n2024-07-05T09:00:00.25+02:00\n";
    assert_eq!(arrivals(&reading(log, json!({ "from": "2024-07-05 09:00" }))), ["250"]);
}

#[test]
fn the_hardest_window_has_the_most_arrivals_for_one_key() {
    // A hundred keys get one order each in the first second, and one gets `rush` in the sixth.
    let log = |rush: u32| {
        let spread = (0..100).map(|key| format!("1704445380.{key:02},{key}\n"));
        let hot = (0..rush).map(|row| format!("1704445385.{row:02},hot\n"));
        format!("at,sku\n{}1704445389.5,last\n", spread.chain(hot).join(""))
    };
    let window = |rush, key: &str| {
        let recording = reading(log(rush), json!({ "key": "sku", key: 2 })).recording;
        (recording.summary.peak, recording.notes.iter().filter(|it| it.contains("harder")).join(""))
    };

    assert_eq!(window(30, "hardest"), (30, String::new()));
    assert_eq!(counts(&reading(log(30), json!({ "key": "sku", "hardest": 2 })), 1), [30, 0]);
    let (peak, note) = window(30, "busiest");
    assert!(peak == 100 && note.contains("one key has 30 arrivals there, and at most 1"), "{note}");

    for key in ["hardest", "busiest"] {
        assert_eq!(window(3, key), (100, String::new()));
    }
}
