//! Compiles `interposer/lib.rs` to a shared library, which this crate embeds.
//!
//! It cannot be a workspace crate. It is loaded into arbitrary programs before their libraries are
//! initialized, so it must be `no_std`, whereas a crate's tests need the standard library.
#![allow(missing_docs, reason = "a build script")]

use std::env;
use std::path::Path;
use std::process::{Command, ExitCode};

const SOURCE: &str = "interposer/lib.rs";

fn main() -> ExitCode {
    println!("cargo::rerun-if-changed={SOURCE}");
    println!("cargo::rustc-check-cfg=cfg(shim)");
    let of = |name: &str| env::var(name).unwrap_or_default();
    let known = ["x86_64", "aarch64"].contains(&of("CARGO_CFG_TARGET_ARCH").as_str());
    if of("CARGO_CFG_TARGET_OS") != "linux" || !known {
        return ExitCode::SUCCESS;
    }
    let library = Path::new(&of("OUT_DIR")).join("clock_shim.so");
    let compiled = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()))
        .args(["--edition", "2024", "--crate-name", "clock_shim", "--crate-type", "cdylib"])
        .args(["-C", "panic=abort", "-C", "opt-level=3", "-C", "strip=symbols"])
        .args(["--target", &of("TARGET"), SOURCE, "-o"])
        .arg(&library)
        .status();
    match compiled {
        Ok(status) if status.success() => {
            println!("cargo::rustc-cfg=shim");
            ExitCode::SUCCESS
        }
        Ok(status) => {
            println!("cargo::error=rustc could not compile {SOURCE}: {status}");
            ExitCode::FAILURE
        }
        Err(error) => {
            println!("cargo::error=rustc could not be started: {error}");
            ExitCode::FAILURE
        }
    }
}
