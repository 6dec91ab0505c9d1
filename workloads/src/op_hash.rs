//! Pseudo-random choices derived from the operation id, so that every strategy sees the same
//! choices.

use results::history::event::OpId;

/// A pseudo-random number that depends only on `op`.
///
/// The finalizer of `SplitMix64`: <https://prng.di.unimi.it/splitmix64.c>.
pub(crate) const fn op_hash(op: OpId) -> u64 {
    let mut z = op.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}
