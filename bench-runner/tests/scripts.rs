//! The scripts that install and test lockbench.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

/// Runs `line` in `folder`, where `scripts` and the programs in `bin` come first on `PATH`. Returns
/// its exit code and standard error.
fn shell(folder: &Path, line: &str) -> (i32, String) {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts");
    let path = env::var("PATH").unwrap();
    let path = format!("{}/bin:{}:{path}", folder.display(), scripts.display());
    let mut command = Command::new("sh");
    let output =
        command.args(["-ec", line]).env("PATH", path).current_dir(folder).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

fn write_program(path: &Path, body: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, format!("#!/bin/sh\n{body}\n")).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn an_unsuitable_system_is_told_its_remedy() {
    for (program, body, line, remedy) in [
        ("uname", "echo Darwin", "setup build", "use its container or WSL 2"),
        ("unshare", "exit 1", "env test standard", "apparmor_restrict_unprivileged_userns=0"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        write_program(&folder.path().join("bin").join(program), body);
        write_program(&folder.path().join("bin/cargo"), "exit 99");
        let (code, error) = shell(folder.path(), line);
        assert!(code == 3 && error.contains(remedy), "{code}: {error}");
    }
}

#[test]
fn a_release_is_used_only_if_it_exists_is_intact_and_runs() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let name = format!("lockbench-1.2.3-{}-unknown-linux-gnu", env::consts::ARCH);
    let archive = format!("releases/download/v1.2.3/{name}.tar.gz");
    let publish = |body| {
        write_program(&folder.join(&name).join("bin/lockbench"), body);
        let line = format!(
            "mkdir -p releases/download/v1.2.3; tar czf {archive} {name}; \
             cd releases/download/v1.2.3; sha256sum {name}.tar.gz > {name}.tar.gz.sha256"
        );
        assert_eq!(shell(folder, &line).0, 0);
    };
    let fetch = |tag| shell(folder, &format!("fetch-release \"file://$PWD\" {tag} fetched")).0;
    publish("exit 1");
    assert_eq!([fetch("main"), fetch("v1.2.3")], [3, 3]);
    fs::write(folder.join(&archive), "damaged").unwrap();
    assert_eq!((fetch("v1.2.3"), folder.join("fetched").exists()), (1, false));
    publish("echo lockbench 1.2.3");
    assert_eq!((fetch("v1.2.3"), shell(folder, "./fetched").0), (0, 0));
}
