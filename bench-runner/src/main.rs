//! The `lockbench` binary. No other code in this workspace exits the process.

use std::process::ExitCode;

fn main() -> ExitCode {
    bench_runner::cli::run(std::env::args_os()).into()
}
