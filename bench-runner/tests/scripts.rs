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
        (
            "javac",
            "echo javac 21.0.9",
            "env -u JAVA_HOME setup maven",
            "reports 21.0.9: install JDK 25",
        ),
        ("python3", "echo Python 3.9.18", "setup python", "reports 3.9.18: install Python 3.15"),
        ("node", "exit 127", "setup node", "failed: install Node.js 26"),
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
    let version = env!("CARGO_PKG_VERSION");
    let tag = format!("v{version}");
    let major = concat!("v", env!("CARGO_PKG_VERSION_MAJOR"));
    let name = format!("lockbench-{version}-{}-unknown-linux-gnu", env::consts::ARCH);
    let archive = format!("releases/download/{tag}/{name}.tar.gz");
    let publish = |body| {
        write_program(&folder.join(&name).join("bin/lockbench"), body);
        let line = format!(
            "mkdir -p releases/download/{tag}; tar czf {archive} {name}; \
             cd releases/download/{tag}; sha256sum {name}.tar.gz > {name}.tar.gz.sha256"
        );
        assert_eq!(shell(folder, &line).0, 0);
    };
    let fetch =
        |tag: &str| shell(folder, &format!("fetch-release \"file://$PWD\" {tag} fetched")).0;
    publish("exit 1");
    assert_eq!([fetch("main"), fetch(&tag)], [3, 3]);
    fs::write(folder.join(&archive), "damaged").unwrap();
    assert_eq!((fetch(&tag), folder.join("fetched").exists()), (1, false));
    publish("echo lockbench");
    assert_eq!((fetch(&tag), shell(folder, "./fetched").0), (0, 0));
    assert_eq!([fetch(major), fetch("v99"), fetch("main")], [0, 3, 3]);
}

#[test]
fn the_major_tag_follows_the_newest_release() {
    let folder = tempfile::tempdir().unwrap();
    let line = "export GIT_CONFIG_GLOBAL=/dev/null
        git init -q --bare origin; git clone -q origin work; cd work
        git config user.name test; git config user.email test@example.com
        for tag in v0.9.0 v0.10.0 v0.9.1 v0.11.0-rc.1 v1.0.0; do
            git commit -q --allow-empty -m $tag; git tag -a -m $tag $tag; git push -q origin $tag
            move-major-tag $tag
        done
        git -C ../origin log --no-walk=unsorted --format=%s v0 v1 >../subjects";
    let (code, error) = shell(folder.path(), line);
    assert_eq!(code, 0, "{error}");
    assert_eq!(fs::read_to_string(folder.path().join("subjects")).unwrap(), "v0.10.0\nv1.0.0\n");
}

#[test]
fn a_mysql_that_apparmor_confines_is_copied_and_no_package_is_installed() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    write_program(&root.join("bin/sudo"), "exec \"$@\"");
    write_program(&root.join("bin/apt-get"), "exit 99");
    let setup = || {
        let (code, log) = shell(root, "PATH=$PWD/usr/sbin:$PATH setup mysql");
        assert!(code == 0 && !log.contains("apt-get"), "{log}");
        log.contains("AppArmor")
    };
    write_program(&root.join("usr/sbin/mysqld"), "exit 1");
    assert!(!setup());
    write_program(&root.join("etc/apparmor.d/usr.sbin.mysqld"), "");
    assert_eq!([setup(), setup()], [true, false]);
    // An upgrade, whose server needs a file beside it.
    write_program(&root.join("usr/sbin/mysqld"), "exec \"${0%/*}/../lib/plugin\"");
    write_program(&root.join("usr/lib/plugin"), "exit 7");
    let server = root.join("usr/sbin/mysqld");
    let found = || server_setup::program::find(&[server.to_str().unwrap()]).unwrap();
    assert_eq!(found(), server);
    assert!(setup());
    assert!(found().ends_with("usr/local/lib/lockbench/sbin/mysqld"));
    assert_eq!(shell(root, found().to_str().unwrap()).0, 7);
}
