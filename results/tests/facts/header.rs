//! A history header that matches the trial of [`facts::of`](crate::facts::of).

use history::{Header, Origin};

/// The header of the history of an instance, in the cell `history-0`.
pub(crate) fn header(instance: u32) -> Header {
    let run = "golden";
    let cell = "history-0";
    let origin = Origin { run, cell, trial: 1, agent: 0, instance, strategy: "by-hand" };
    Header::of_this_process(&origin).unwrap()
}
