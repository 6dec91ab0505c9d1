//! Thins a log to a tenth, multiplies it by ten, and compares that with the original.

use std::collections::{HashMap, HashSet};

use itertools::Itertools as _;
use rand::distr::weighted::WeightedIndex;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use crate::arrivals::scaling::popularity::WholeLog;
use crate::arrivals::scaling::users::Users;
use crate::arrivals::visits::{SECOND_NS, Visit, Visits};

const WINDOW_NS: u64 = 30 * SECOND_NS;

/// `count` rows at random times, for `items` keys of a Zipf distribution with this `skew`.
fn zipf(items: u32, skew: f64, count: usize, random: &mut SplitMix64) -> Vec<(u64, u32)> {
    let keys = WeightedIndex::new((1..=items).map(|rank| f64::from(rank).powf(-skew))).unwrap();
    let row = |_| (random.random_range(0..WINDOW_NS), random.sample(&keys).try_into().unwrap());
    (0..count).map(row).collect()
}

fn numbered(rows: impl IntoIterator<Item = (u64, u32)>) -> Visits {
    let mut numbers = HashMap::new();
    let row = |(due_ns, key)| {
        let next = u32::try_from(numbers.len()).unwrap();
        Visit::new(due_ns, Some(*numbers.entry(key).or_insert(next)), None)
    };
    Visits::sorted(rows.into_iter().map(row).collect())
}

fn scaled(rows: &Visits, scale: f64, whole: Option<&WholeLog>) -> Visits {
    let copies = Users::of(rows, WINDOW_NS, whole).copies(scale, 7);
    Visits::sorted([&rows[..], &copies].concat())
}

/// The longest hold with which first-in, first-out keys answer 95 % within five holds. A capacity is
/// about proportional to it.
fn longest_hold(rows: &Visits) -> f64 {
    let keys = rows.iter().filter_map(|row| row.key()).max().unwrap() as usize + 1;
    let (mut low, mut high) = (1e5_f64, 1e11);
    for _ in 0..12 {
        let hold = (low * high).sqrt();
        let mut free = vec![0.0_f64; keys];
        let late = rows.iter().filter(|row| {
            let free = &mut free[row.key().unwrap() as usize];
            *free = free.max(row.due_ns() as f64) + hold;
            *free - row.due_ns() as f64 > 5.0 * hold
        });
        if late.count() * 20 <= rows.len() {
            low = hold;
        } else {
            high = hold;
        }
    }
    low
}

fn most_rows_of_a_key(rows: &Visits) -> usize {
    rows.iter().counts_by(|row| row.key()).into_values().max().unwrap()
}

#[test]
fn a_tenth_of_a_log_times_ten_has_the_capacity_of_the_log() {
    let random = &mut SplitMix64::seed_from_u64(1);
    let mut rush = zipf(5_000, 0.5, 2_400, random);
    rush.extend((0..600).map(|_| (random.random_range(10 * SECOND_NS..13 * SECOND_NS), u32::MAX)));
    let mut opening = zipf(50, 1.0, 3_000, random);
    opening[..1_500].iter_mut().for_each(|(due_ns, _)| *due_ns = 5 * SECOND_NS + *due_ns / 10);

    let logs = [
        ("20 items, Zipf 1", zipf(20, 1.0, 3_000, random)),
        ("200 items, even", zipf(200, 0.0, 3_000, random)),
        ("20 items, even", zipf(20, 0.0, 3_000, random)),
        ("100,000 items, Zipf 1.1", zipf(100_000, 1.1, 3_000, random)),
        ("a rush on one item", rush),
        ("a rush on all items", opening),
    ];
    for (name, rows) in logs {
        let truth = longest_hold(&numbered(rows.iter().copied()));
        let ratio = |offset| {
            let tenth = numbered(rows.iter().copied().skip(offset).step_by(10));
            longest_hold(&scaled(&tenth, 10.0, None)) / truth
        };
        let ratios = (0..10).map(ratio).sorted_by(f64::total_cmp).collect_vec();
        let median = f64::midpoint(ratios[4], ratios[5]);
        assert!((0.67..=1.15).contains(&median), "{name}: {ratios:.2?}");
    }
}

#[test]
fn keys_that_never_repeat_do_not_become_hot_unless_the_whole_log_has_few() {
    let rows = numbered((0..15).map(|key| (u64::from(key) * 2 * SECOND_NS, key)));
    let alone = scaled(&rows, 40.0, None);
    assert_eq!(alone.len(), 600);
    assert!(most_rows_of_a_key(&alone) <= 6, "{}", most_rows_of_a_key(&alone));

    let whole = WholeLog { rows: 10_000, counts: vec![(100, 100)] };
    let keys = scaled(&rows, 40.0, Some(&whole)).iter().map(|row| row.key()).unique().count();
    assert!((90..=130).contains(&keys), "{keys}");
}

#[test]
fn further_users_bring_their_own_sessions() {
    let clicks = |user: u32| [0, 50_000_000].map(|it| (u64::from(user) * 97_000_000 + it, user));
    let visits = scaled(&numbered((0..300).flat_map(clicks)), 10.0, None);

    let counts = visits.iter().counts_by(|row| row.key());
    let pairs = counts.values().filter(|count| **count == 2).count();
    assert_eq!(visits.len(), 6_000);
    assert!(pairs > 2_600, "{pairs} of 3,000");
}

#[test]
fn copies_keep_a_burst_and_leave_the_quiet_time_empty() {
    let burst = (0..200).map(|row| Visit::new(SECOND_NS + row * 500_000, None, None));
    let visits = scaled(&Visits::sorted(burst.collect()), 5.0, None);
    assert_eq!(visits.len(), 1_000);
    assert!(visits.iter().all(|it| (SECOND_NS..SECOND_NS + 100_000_000).contains(&it.due_ns())));
}

#[test]
fn a_larger_scale_only_adds_arrivals_on_keys_that_were_announced() {
    let rows = numbered(zipf(500, 0.5, 300, &mut SplitMix64::seed_from_u64(2)));
    let [smaller, larger] = [1.8, 2.6].map(|scale| scaled(&rows, scale, None));
    let times: HashSet<_> = larger.iter().map(|visit| visit.due_ns()).collect();
    assert!(smaller.len().abs_diff(540) <= 2);
    assert!(smaller.iter().all(|visit| times.contains(&visit.due_ns())));

    let keys = |rows: &Visits| u64::from(rows.iter().filter_map(|it| it.key()).max().unwrap());
    let announced = Users::of(&rows, WINDOW_NS, None).new_keys(2.6);
    assert!((1..=announced).contains(&(keys(&larger) - keys(&rows))));
}
