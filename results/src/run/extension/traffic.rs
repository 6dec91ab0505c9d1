//! The replay or the crowd of a cell, which its options carry beside the `load` as written.

use crate::arrivals::traffic::Traffic;
use crate::run::extension::keyed::Extension;

impl Extension for Traffic {
    const KEY: &str = "traffic";
    type Data = Self;
}
