//! Compiles the two shared libraries in `interposer`, which this crate embeds.
//!
//! It cannot be a workspace crate. It is loaded into arbitrary programs before their libraries are
//! initialized, so it must be `no_std`, whereas a crate's tests need the standard library.

use std::env;
use std::path::Path;
use std::process::{Command, ExitCode};

const LIBRARIES: [(&str, &str); 2] =
    [("interposer/lib.rs", "clock_shim"), ("interposer/redirect.rs", "redirect_shim")];

fn main() -> ExitCode {
    println!("cargo::rerun-if-changed=interposer");
    println!("cargo::rustc-check-cfg=cfg(shim)");

    let variable = |name: &str| env::var(name).unwrap_or_default();
    let is_known_architecture =
        ["x86_64", "aarch64"].contains(&variable("CARGO_CFG_TARGET_ARCH").as_str());
    if variable("CARGO_CFG_TARGET_OS") != "linux" || !is_known_architecture {
        return ExitCode::SUCCESS;
    }

    for (source, name) in LIBRARIES {
        let compiled = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()))
            .args(["--edition", "2024", "--crate-name", name, "--crate-type", "cdylib"])
            .args(["-C", "panic=abort", "-C", "opt-level=3", "-C", "strip=symbols", "-C", "lto"])
            .args(["--target", &variable("TARGET"), source, "-o"])
            .arg(Path::new(&variable("OUT_DIR")).join(name).with_extension("so"))
            .status();
        match compiled {
            Ok(status) if status.success() => continue,
            Ok(status) => println!("cargo::error=rustc could not compile {source}: {status}"),
            Err(error) => println!("cargo::error=rustc could not be started: {error}"),
        }
        return ExitCode::FAILURE;
    }

    println!("cargo::rustc-cfg=shim");
    ExitCode::SUCCESS
}
