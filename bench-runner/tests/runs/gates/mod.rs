//! Gates and comparisons of runs.

mod baselines;
mod ci;
mod compare;
mod slices;
mod weak;
