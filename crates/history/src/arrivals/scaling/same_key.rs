//! Copies each row onto its own key and second.
//!
//! Every second and every key thus keeps its share, also where that share is a matter of chance.

use rand::RngExt as _;

use crate::arrivals::scaling::draws::Draws;
use crate::arrivals::visits::{SECOND_NS, Visit, Visits};

/// Copies follow the density of a second in pieces of at least this many rows. Smaller pieces would
/// mistake chance for bursts, and multiply them.
const PIECE_ROWS: usize = 32;

/// `rows` of a window of `window_ns`, multiplied by `scale`. A larger scale with the same `seed`
/// only adds arrivals.
pub(crate) fn scaled(rows: &Visits, window_ns: u64, scale: f64, seed: u64) -> Vec<Visit> {
    let mut visits = Vec::new();
    let mut row_number = 0_u64;

    for rows in rows.seconds() {
        let start_ns = rows[0].due_ns() / SECOND_NS * SECOND_NS;
        let second = Second { rows, start_ns, end_ns: (start_ns + SECOND_NS).min(window_ns) };

        for row in rows {
            row_number += 1;
            let Draws { arrivals, mut random } = Draws::of(row_number, scale, seed);
            if arrivals > 0 {
                visits.push(*row);
            }

            visits.extend((1..arrivals).map(|_| row.at(second.time_at(random.random()))));
        }
    }
    visits
}

/// One second of a recording.
struct Second<'a> {
    rows: &'a [Visit],
    start_ns: u64,
    end_ns: u64,
}

impl Second<'_> {
    /// The time by which this `share` of its arrivals is due, for a share below 1.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "within a second")]
    fn time_at(&self, share: f64) -> u64 {
        let pieces = (self.rows.len() / PIECE_ROWS).max(1);
        let boundary_ns = |piece: usize| match piece {
            0 => self.start_ns,
            _ if piece >= pieces => self.end_ns,
            _ => self.rows[piece * self.rows.len() / pieces].due_ns(),
        };

        let position = share * pieces as f64;
        let from_ns = boundary_ns(position as usize);
        let length_ns = boundary_ns(position as usize + 1).saturating_sub(from_ns);
        from_ns + (position.fract() * length_ns as f64) as u64
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use itertools::Itertools as _;

    use super::*;

    const WINDOW_NS: u64 = 4 * SECOND_NS;

    /// 100, 0, 1,000 and 10 rows in four seconds. Every other row has key 0, and the rows of the
    /// third second are all in its first tenth.
    fn rows() -> Visits {
        let times = (0..100).map(|row| row * 10_000_000 + 1);
        let times = times.chain((0..1_000).map(|row| 2 * SECOND_NS + row * 100_000));
        let times = times.chain((0..10).map(|row| 3 * SECOND_NS + row * 100_000_000));
        let rows = times.zip(0..).map(|(due_ns, row)| Visit::new(due_ns, Some(row % 2), None));
        Visits::sorted(rows.collect())
    }

    fn at(scale: f64) -> Visits {
        Visits::sorted(scaled(&rows(), WINDOW_NS, scale, 7))
    }

    #[test]
    fn at_scale_one_every_row_arrives_at_its_time() {
        assert_eq!(at(1.0), rows());
    }

    #[test]
    fn a_whole_scale_multiplies_every_second_and_key() {
        let visits = at(3.0);
        assert_eq!(visits.seconds().map(<[_]>::len).collect_vec(), [300, 3_000, 30]);
        assert_eq!(visits.iter().filter(|visit| visit.key() == Some(0)).count(), 3 * 555);
        assert!(visits.iter().map(|visit| visit.due_ns()).all_unique());
    }

    #[test]
    fn a_fraction_keeps_the_curve_and_the_shares_of_alternating_keys() {
        for scale in [0.5, 1.5, 2.25] {
            let visits = at(scale);
            for (second, rows) in visits.seconds().zip_eq([100.0, 1_000.0, 10.0]) {
                assert!((second.len() as f64 - rows * scale).abs() <= 3.0, "{scale}: {rows}");
            }
            let first_key = visits.iter().filter(|visit| visit.key() == Some(0)).count();
            assert!((first_key as f64 - 555.0 * scale).abs() <= 4.0, "{scale}: {first_key}");
        }
    }

    #[test]
    fn copies_keep_a_burst_within_a_second() {
        let burst = 2 * SECOND_NS..2 * SECOND_NS + SECOND_NS / 10;
        let in_burst = at(3.0).iter().filter(|visit| burst.contains(&visit.due_ns())).count();
        assert!(in_burst > 2_900, "{in_burst} of 3,000");
    }

    #[test]
    fn a_larger_scale_only_adds_arrivals() {
        let larger: HashSet<_> = at(2.6).iter().map(|visit| visit.due_ns()).collect();
        let smaller = at(1.8);
        assert!(smaller.len() > 1_900);
        assert!(smaller.iter().all(|visit| larger.contains(&visit.due_ns())));
    }
}
