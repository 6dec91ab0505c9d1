//! The driver of `driver new java --project`: finds the Maven or Gradle build of a module, and
//! fills in the files that refer to it. They hold only relative paths, so that the driver in
//! another checkout builds the code of that checkout.

use std::ffi::OsStr;
use std::fs;
use std::iter::successors;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use history::fs::regular_file;
use itertools::Itertools as _;
use serde_json::json;
use text::escape::shell;

use crate::drivers::sources::{JAVA_PROJECT, PULL_REQUEST_TEXT};

const POM: &str = "pom.xml";
const GRADLE_SETTINGS: [&str; 2] = ["settings.gradle", "settings.gradle.kts"];
const GRADLE_BUILDS: [&str; 2] = ["build.gradle", "build.gradle.kts"];
const POM_MAX_BYTES: u64 = 16 << 20;
/// Ends the search for a root among POMs that list each other.
const NESTING_MAX: usize = 32;

/// The files of a driver for one module.
pub struct ProjectDriver {
    pub files: Vec<(&'static str, String)>,
    /// Whether one git repository has the driver and the module, which a comparison with another commit needs.
    pub is_in_repository: bool,
}

/// The place of a driver's `directory` in its git repository, and the scenario for its pull requests. Without
/// a repository, its parent is taken for the root of one.
pub fn pull_request(directory: &Path) -> Result<(String, String)> {
    let directory = resolve(directory)?;
    let top = repository(&directory).or(directory.parent()).unwrap_or(&directory);
    let place = relative(top, &directory)?;
    let quoted = json!(format!("{place}/run")).to_string();
    Ok((place, PULL_REQUEST_TEXT.replace("my-lock/run\"", &quoted[1..])))
}

impl ProjectDriver {
    /// The driver to write into `directory`, for the module at `path`: a directory or its build
    /// file.
    pub fn of(path: &Path, directory: &Path) -> Result<Self> {
        let build = Build::find(path).with_context(|| format!("--project {}", path.display()))?;
        let directory = resolve(directory)?;

        let settings = format!(
            "tool={} root={} module={}",
            build.tool,
            shell(relative(&directory, &build.root)?),
            shell(relative(&build.root, &build.module)?)
        );

        let fill = |&(name, text): &(&'static str, &str)| match name {
            "run" => (name, text.replace("tool=maven root=.. module=.", &settings)),
            _ => (name, text.to_owned()),
        };

        let is_needed = |name: &str| name != "classpath.gradle" || build.tool == "gradle";
        let top = repository(&directory);
        Ok(Self {
            files: JAVA_PROJECT.iter().filter(|(name, _)| is_needed(name)).map(fill).collect(),
            is_in_repository: top.is_some() && top == repository(&build.module),
        })
    }
}

/// A module, and the directory from which it is built together with its sibling modules.
#[derive(Debug, PartialEq, Eq)]
struct Build {
    tool: &'static str,
    root: PathBuf,
    module: PathBuf,
}

impl Build {
    fn find(path: &Path) -> Result<Self> {
        let remedy = "give the directory of the Maven or Gradle module that has your lock";
        let path = path.canonicalize().map_err(|error| anyhow!("{error}; {remedy}"))?;
        let gradle = [GRADLE_BUILDS, GRADLE_SETTINGS].concat();
        let has = |name: &&str| path.join(name).is_file() || path.ends_with(name);
        let module = path.ancestors().find(|it| it.is_dir()).unwrap_or(&path).to_owned();

        if has(&POM) {
            let pom = Pom::read(&module)?;
            let listed = pom.values("module").join(", ");
            ensure!(
                !pom.values("packaging").contains(&"pom"),
                "its {POM} has the packaging `pom`, so it has no code; {remedy}{}",
                if listed.is_empty() { listed } else { format!(" (its modules: {listed})") }
            );

            let roots = successors(Some(module.clone()), |it| aggregator(it)).take(NESTING_MAX);
            Ok(Self { tool: "maven", root: roots.last().unwrap_or_default(), module })
        } else if gradle.iter().any(has) {
            let is_root = |it: &&Path| GRADLE_SETTINGS.iter().any(|name| it.join(name).is_file());
            let root = enclosing(&module).find(is_root).unwrap_or(&module).to_owned();
            Ok(Self { tool: "gradle", root, module })
        } else {
            bail!("found no {POM}, {}; {remedy}", GRADLE_BUILDS.join(" or "))
        }
    }
}

/// The text of a POM, without comments.
struct Pom(String);

impl Pom {
    fn read(directory: &Path) -> Result<Self> {
        let bytes = regular_file::read(&directory.join(POM), POM_MAX_BYTES)
            .with_context(|| format!("could not read {POM}"))?;

        // After the added prefix, every piece between two `<!--` starts with the end of a comment.
        let text = format!("-->{}", String::from_utf8_lossy(&bytes));
        Ok(Self(text.split("<!--").filter_map(|it| Some(it.split_once("-->")?.1)).collect()))
    }

    /// The text of each element called `name`, outside of the configuration of plugins.
    fn values(&self, name: &str) -> Vec<&str> {
        let start = format!("<{name}>");
        let end = format!("</{name}>");
        let parts = self.0.split("</plugins>").filter_map(|it| it.split("<plugins>").next());
        let elements = parts.flat_map(|it| it.split(&start).skip(1));
        elements.filter_map(|it| Some(it.split_once(&end)?.0.trim())).collect()
    }
}

/// The directory whose POM lists `module`: one above it or, in a flat layout, beside it.
fn aggregator(module: &Path) -> Option<PathBuf> {
    let above = enclosing(module).skip(1).map(Path::to_owned);
    let beside = enclosing(module).nth(1).and_then(|it| fs::read_dir(it).ok());
    let beside = beside.into_iter().flatten().flatten().map(|it| it.path()).sorted();
    above.chain(beside).find(|directory| {
        let is_module = |listed: &&str| {
            let path = directory.join(listed).canonicalize();
            path.is_ok_and(|it| it == module || it == module.join(POM))
        };
        Pom::read(directory).is_ok_and(|pom| pom.values("module").iter().any(is_module))
    })
}

fn repository(directory: &Path) -> Option<&Path> {
    directory.ancestors().find(|it| it.join(".git").exists())
}

/// `directory` and those above it, up to the root of its git repository.
fn enclosing(directory: &Path) -> impl Iterator<Item = &Path> {
    let top = repository(directory);
    directory.ancestors().take_while(move |it| top.is_none_or(|top| it.starts_with(top)))
}

/// The canonical path that `directory` has once it is created.
fn resolve(directory: &Path) -> Result<PathBuf> {
    let mut path = PathBuf::new();
    for part in std::path::absolute(directory)?.components() {
        if part == Component::ParentDir {
            path.pop();
        } else {
            path.push(part);
            path = path.canonicalize().unwrap_or(path);
        }
    }
    Ok(path)
}

/// The path that leads `from` one canonical path `to` another.
fn relative(from: &Path, to: &Path) -> Result<String> {
    let shared = from.iter().zip(to).take_while(|(a, b)| a == b).count();
    let up = from.iter().skip(shared).map(|_| OsStr::new(".."));
    let path: PathBuf = up.chain(to.iter().skip(shared)).collect();
    match path.to_str().filter(|it| !it.contains(char::is_control)) {
        Some("") => Ok(".".to_owned()),
        Some(text) => Ok(text.to_owned()),
        None => bail!("{} has a control character or is not UTF-8; rename it", path.display()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A repository with these files.
    fn tree(files: &[(&str, &str)]) -> (tempfile::TempDir, PathBuf) {
        let folder = tempfile::tempdir().unwrap();
        let top = folder.path().canonicalize().unwrap();
        for (name, text) in [(".git", "")].iter().chain(files) {
            fs::create_dir_all(top.join(name).parent().unwrap()).unwrap();
            fs::write(top.join(name), text).unwrap();
        }
        (folder, top)
    }

    #[test]
    fn the_root_is_the_outermost_build_that_has_the_module() {
        let (_folder, top) = tree(&[
            ("pom.xml", "<module>a</module> <!-- <module>alone</module> -->"),
            ("a/pom.xml", "<module> b/pom.xml </module>"),
            ("a/b/pom.xml", "<plugins><packaging>pom</packaging></plugins>"),
            ("alone/pom.xml", ""),
            ("flat/parent/pom.xml", "<module>../lock</module>"),
            ("flat/lock/pom.xml", ""),
            ("g/settings.gradle.kts", ""),
            ("g/x/y/build.gradle.kts", ""),
            ("g/x/y/pom.xml", ""),
            ("single/build.gradle", ""),
        ]);
        for (path, tool, root, module) in [
            ("a/b", "maven", "", "a/b"),
            ("alone/pom.xml", "maven", "alone", "alone"),
            ("flat/lock", "maven", "flat/parent", "flat/lock"),
            ("g/x/y/build.gradle.kts", "gradle", "g", "g/x/y"),
            ("single", "gradle", "single", "single"),
        ] {
            let expected = Build { tool, root: top.join(root), module: top.join(module) };
            assert_eq!(Build::find(&top.join(path)).unwrap(), expected);
        }
    }

    #[test]
    fn paths_are_relative_and_quoted() {
        let (_folder, top) = tree(&[("my $app/pom.xml", "")]);
        let directory = top.join("new/../ci/a \"b\"");
        let driver = ProjectDriver::of(&top.join("my $app"), &directory).unwrap();
        let mut text: String = driver.files.into_iter().map(|it| it.1).collect();
        text += &pull_request(&directory).unwrap().1;
        assert!(text.contains("\ntool=maven root='../../my $app' module=.\n"), "{text}");
        assert!(text.contains(r#"["ci/a \"b\"/run"]"#), "{text}");
        assert!(text.contains(r#"["base/ci/a \"b\"/run"]"#), "{text}");
        let (_other, outside) = tree(&[]);
        assert!(!ProjectDriver::of(&top.join("my $app"), &outside).unwrap().is_in_repository);
    }
}
