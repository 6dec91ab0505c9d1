//! Adds the arrivals of further users to the rows of a recording.
//!
//! Each row is the model for some copies. A copy arrives at a random time of its row's period. It
//! keeps the key as far as that is wanted, and otherwise asks for one that had too few rows or none.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use rand::RngExt as _;

use crate::arrivals::scaling::draws::Draws;
use crate::arrivals::scaling::periods::Periods;
use crate::arrivals::scaling::popularity::{Histogram, Popularity, WholeLog};
use crate::arrivals::scaling::sessions;
use crate::arrivals::visits::{Visit, Visits};

/// A key with fewer rows follows the curve of all keys, whatever their times.
const OWN_CURVE_ROWS: usize = 5;

/// What the rows of a recording say about further users.
#[derive(Debug)]
pub(crate) struct Users {
    window_ns: u64,
    /// One for each row that begins a visit of a user.
    leads: Vec<Lead>,
    /// The later rows of each key that is a session.
    followers: HashMap<u32, Vec<Visit>>,
    /// For each key, the share of its copies that keep it.
    kept: Vec<f64>,
    /// Where the other copies go.
    targets: Vec<Target>,
}

#[derive(Debug)]
struct Lead {
    row: Visit,
    period: Range<u64>,
}

/// Keys that are wanted more than their rows show.
#[derive(Debug)]
struct Target {
    /// Those from the number of logged keys on are new.
    keys: Range<u64>,
    /// The rows that they and all earlier targets lack.
    lacking: f64,
}

impl Users {
    pub(crate) fn of(rows: &Visits, window_ns: u64, whole: Option<&WholeLog>) -> Self {
        let mut positions: Vec<Vec<usize>> = Vec::new();
        for (position, key) in rows.iter().enumerate().filter_map(|(at, it)| Some((at, it.key()?)))
        {
            positions.resize_with(positions.len().max(key as usize + 1), Vec::new);
            positions[key as usize].push(position);
        }

        let mut followers = HashMap::new();
        let are_sessions = sessions::find(&positions, rows.len());
        for ((own, is_session), key) in positions.iter_mut().zip(are_sessions).zip(0..) {
            if is_session {
                followers.insert(key, own.drain(1..).map(|position| rows[position]).collect());
            }
        }

        let leads = leads(rows, &positions, window_ns);
        // The whole log counts every row of a session.
        let whole = whole.filter(|_| followers.is_empty());
        let mut users = Self { window_ns, leads, followers, kept: Vec::new(), targets: Vec::new() };
        users.weigh_keys(&positions, whole);
        users
    }

    /// The most keys that the copies at this `scale` can add.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it saturates")]
    pub(crate) fn new_keys(&self, scale: f64) -> u64 {
        let all = self.targets.last().map_or(0, |target| target.keys.end);
        let copies = (scale.ceil() - 1.0) * self.leads.len() as f64;
        all.saturating_sub(self.kept.len() as u64).min(copies as u64)
    }

    /// The copies that multiply the rows by `scale`. New keys are numbered after those of the log.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "within a period")]
    pub(crate) fn copies(&self, scale: f64, seed: u64) -> Vec<Visit> {
        let mut copies = Vec::new();
        let mut new_keys = HashMap::new();
        let mut number = |key: u64| {
            let logged = self.kept.len() as u64;
            let next = logged + new_keys.len() as u64;
            (if key < logged { key } else { *new_keys.entry(key).or_insert(next) }) as u32
        };

        for (Lead { row, period }, row_number) in self.leads.iter().zip(1..) {
            let Draws { arrivals, mut random } = Draws::of(row_number, scale, seed);
            let followers = row.key().and_then(|key| self.followers.get(&key));

            for _ in 1..arrivals {
                let [when, keeps, target, member]: [f64; 4] = random.random();
                let due_ns = period.start + (when * (period.end - period.start) as f64) as u64;
                let key = row.key().map(|own| {
                    let moves = keeps >= self.kept[own as usize];
                    moves.then(|| self.other_key(target, member)).flatten().map_or(own, &mut number)
                });

                copies.extend([row].into_iter().chain(followers.into_iter().flatten()).map(|it| {
                    let due_ns = (due_ns + it.due_ns() - row.due_ns()) % self.window_ns;
                    Visit::new(due_ns, key, it.work())
                }));
            }
        }
        copies
    }

    /// The key that two random shares select among the targets.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "within a range")]
    fn other_key(&self, target: f64, member: f64) -> Option<u64> {
        let lacking = target * self.targets.last()?.lacking;
        let Target { keys, .. } =
            self.targets.get(self.targets.partition_point(|it| it.lacking <= lacking))?;
        Some(keys.start + (member * (keys.end - keys.start) as f64) as u64)
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "they are counts")]
    fn weigh_keys(&mut self, positions: &[Vec<usize>], whole: Option<&WholeLog>) {
        let counts = positions.iter().map(|own| own.len() as u32);
        let mut histogram = Histogram::new();
        for count in counts.clone().filter(|count| *count > 0) {
            *histogram.entry(count).or_default() += 1;
        }
        let popularity = Popularity::of(&histogram, whole);
        let rates: BTreeMap<_, _> =
            histogram.keys().map(|count| (*count, popularity.rate_of(*count))).collect();

        let mut lacking = 0.0;
        let mut add = |keys: Range<u64>, rows: f64| {
            if rows > 0.0 {
                lacking += rows;
                self.targets.push(Target { keys, lacking });
            }
        };
        for (count, key) in counts.zip(0..) {
            let rate = rates.get(&count).copied().unwrap_or(0.0);
            self.kept.push(rate / f64::from(count));
            add(key..key + 1, rate - f64::from(count));
        }

        let mut first = positions.len() as u64;
        for class in popularity.0 {
            let keys = class.unseen().round();
            add(first..first + keys as u64, keys * class.rate);
            first += keys as u64;
        }
    }
}

/// The rows at the `positions` of each key, or all `rows` if they have no keys, with their periods.
fn leads(rows: &Visits, positions: &[Vec<usize>], window_ns: u64) -> Vec<Lead> {
    let periods_of = |own: &[usize], series| {
        Periods::of(own.iter().map(|it| rows[*it].due_ns()), window_ns, series)
    };
    let frequent = positions.iter().filter(|own| own.len() >= OWN_CURVE_ROWS).count();
    let mut leads = Vec::new();
    let mut add = |own: &[usize], periods: &Periods| {
        let own = own.iter().map(|position| rows[*position]);
        leads.extend(own.map(|row| Lead { row, period: periods.around(row.due_ns()) }));
    };

    let mut others = if positions.is_empty() { (0..rows.len()).collect() } else { Vec::new() };
    for own in positions {
        match (own.len() >= OWN_CURVE_ROWS).then(|| periods_of(own, frequent)) {
            Some(periods) if !periods.is_steady() => add(own, &periods),
            _ => others.extend(own),
        }
    }
    others.sort_unstable();
    add(&others, &periods_of(&others, 1));
    leads
}
