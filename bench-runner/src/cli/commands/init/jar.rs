//! Finds the jar of a Maven or Gradle project: the largest that exists, or else the declared one.

use std::path::{Path, PathBuf};

use regex::Captures;

use super::project::{Project, find, has_extension, name_of};
use crate::scenario::syntax::regexes::pattern;

/// Stands for a part of a name that only the build knows.
const UNKNOWN: &str = "UNKNOWN";

pub(super) struct Jar {
    /// The command that builds it.
    pub(super) command: &'static str,
    pub(super) path: PathBuf,
    /// Whether it does not exist, and the build computes its name.
    pub(super) is_guessed: bool,
}

impl Jar {
    pub(super) fn of(project: &Project) -> Self {
        let pom = project.files.get(&project.module.join("pom.xml"));
        let command = if pom.is_some() { "mvn package" } else { "gradle bootJar" };
        let folder = project.module.join(if pom.is_some() { "target" } else { "build/libs" });
        if let Some(path) = largest_in(&folder) {
            return Self { command, path, is_guessed: false };
        }

        let name =
            pom.map_or_else(|| gradle_name(project), |pom| maven_name(pom, &project.build()));
        Self { command, is_guessed: name.contains(UNKNOWN), path: folder.join(name + ".jar") }
    }
}

fn largest_in(folder: &Path) -> Option<PathBuf> {
    let files = std::fs::read_dir(folder).ok()?.flatten().map(|entry| entry.path());
    let jars = files.filter(|path| has_extension(path, &["jar", "war"]));
    jars.max_by_key(|path| path.metadata().map_or(0, |file| file.len()))
}

fn gradle_name(project: &Project) -> String {
    let build = project.build();
    if pattern(r"\b(archiveFileName|archiveBaseName|archivesName|archivesBaseName)\b")
        .is_match(&build)
    {
        return UNKNOWN.to_owned();
    }

    let directory = std::env::current_dir().unwrap_or_default().join(&project.module);
    let settings = project.files.iter().find(|(path, _)| {
        name_of(path).starts_with("settings.gradle") && project.module.as_os_str().is_empty()
    });
    let name = settings
        .and_then(|(_, text)| find(r#"rootProject.name\s*=\s*['"]([^'"]+)"#, text))
        .unwrap_or(name_of(&directory));

    let Some(assigned) = find(r"(?m)^\s*version[ =]+(.*)", &build) else { return name.to_owned() };
    // Only `gradle.properties` has it without quotes.
    let literal = find(r#"^['"]([\w.-]+)['"];?\s*(?://.*)?$"#, assigned)
        .or_else(|| find(r"^(\d[\w.-]*)\s*$", assigned));
    format!("{name}-{}", literal.unwrap_or(UNKNOWN))
}

/// The name in `pom`, whose properties may be anywhere in the `build`.
fn maven_name(pom: &str, build: &str) -> String {
    let own_elements =
        pattern(r"(?s)<parent>.*</parent>|<dependencies>.*?</dependencies>|<plugins>.*?</plugins>")
            .replace_all(pom, "");
    let element = |name: &str| {
        let regex = format!("<{}>([^<]+)", regex::escape(name));
        [&own_elements, pom].into_iter().find_map(|text| find(&regex, text))
    };
    let property = |groups: &Captures<'_>| {
        let inherited = || find(&format!("<{}>([^<]+)", regex::escape(&groups[1])), build);
        element(&groups[1]).or_else(inherited).unwrap_or(UNKNOWN).to_owned()
    };

    let placeholder = pattern(r"\$\{(?:project\.)?([^}]*)\}");
    let mut name = element("finalName").unwrap_or("${artifactId}-${version}").to_owned();
    // A version may be `${revision}` in turn.
    for _ in 0..3 {
        name = placeholder.replace_all(&name, property).into_owned();
    }
    placeholder.replace_all(&name, UNKNOWN).into_owned()
}
