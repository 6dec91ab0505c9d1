//! The random choices for the copies of one row.

use rand::SeedableRng as _;
use rand_xoshiro::SplitMix64;

/// The fractional part of the golden ratio, as a fraction of 2^64. Its multiples are spread evenly,
/// also if only every n-th is taken.
const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;

pub(super) struct Draws {
    /// The row and its copies: the scale, rounded up or down.
    pub(super) arrivals: u64,
    /// The same numbers at every scale, so that a larger one only adds arrivals.
    pub(super) random: SplitMix64,
}

impl Draws {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a bounded scale")]
    pub(super) fn of(row_number: u64, scale: f64, seed: u64) -> Self {
        let phase = row_number.wrapping_mul(GOLDEN);
        let fraction = (phase.wrapping_add(seed) >> 11) as f64 / (1_u64 << 53) as f64;
        Self {
            arrivals: scale as u64 + u64::from(fraction < scale.fract()),
            random: SplitMix64::seed_from_u64(seed ^ phase.rotate_left(32)),
        }
    }
}
