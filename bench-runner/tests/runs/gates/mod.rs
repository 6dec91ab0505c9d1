//! Gates and comparisons of runs.

mod baselines;
mod ci;
mod compare;
mod contract;
mod quality;
mod safety;
mod skipped;
mod slices;
mod weak;
