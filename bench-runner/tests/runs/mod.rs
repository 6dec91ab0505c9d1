//! End-to-end runs of `lockbench` against real servers, with one folder per subject.

mod advice;
mod answers;
mod applications;
mod audit;
mod capacity;
mod choice;
mod connections;
mod database;
mod drivers;
mod faults;
mod gates;
mod hosts;
mod lifecycle;
mod output;
mod partitions;
mod redis;
mod services;
mod workloads;
