//! What the files of a Maven or Gradle project say about its application.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use itertools::Itertools as _;
use regex::Regex;
use results::fs::regular_file;
use walkdir::WalkDir;

use crate::application::files::decode;
use crate::planning::redisson_config::spring_properties;

const BUILD_FILES: [&str; 3] = ["pom.xml", "build.gradle", "build.gradle.kts"];
const SKIPPED: [&str; 6] = ["target", "build", "test", "node_modules", "runs", "out"];
const EXTENSIONS: [&str; 11] =
    ["xml", "gradle", "kts", "toml", "java", "kt", "yml", "yaml", "properties", "json", "sql"];

/// How much is read of each file.
const BYTES_MAX: u64 = 1 << 18;

pub(super) struct Project {
    files: BTreeMap<PathBuf, String>,
    /// The directory of the module with the main class.
    module: PathBuf,
    /// Its Spring properties, with those of its active profiles.
    pub(super) properties: BTreeMap<String, String>,
}

pub(super) fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the patterns are constants")
}

/// The first group of the first match of `regex` in `text`.
fn find<'a>(regex: &str, text: &'a str) -> Option<&'a str> {
    Some(pattern(regex).captures(text)?.get(1)?.as_str())
}

fn name_of(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|own| extensions.iter().any(|other| own == *other))
}

impl Project {
    /// The project in the current directory, if there is one.
    pub(super) fn read() -> Option<Self> {
        BUILD_FILES
            .iter()
            .chain(&["settings.gradle", "settings.gradle.kts"])
            .find(|name| Path::new(name).is_file())?;
        let is_own = |path: &Path| {
            path.iter().contains(std::ffi::OsStr::new("main"))
                || !name_of(path).starts_with('.') && !SKIPPED.contains(&name_of(path))
        };
        let entries = WalkDir::new(".")
            .into_iter()
            .filter_entry(|entry| is_own(entry.path()))
            .flatten()
            .filter(|entry| has_extension(entry.path(), &EXTENSIONS));
        let comments = pattern(r"(?ms)<!--.*?-->|^\s*/\*.*?\*/|^\s*(?://|#)[^\n]*");
        let files: BTreeMap<_, _> = entries
            .filter_map(|entry| {
                let text = decode(&regular_file::read(entry.path(), BYTES_MAX).ok()?);
                Some((
                    entry.path().strip_prefix(".").ok()?.to_owned(),
                    comments.replace_all(&text, "").into_owned(),
                ))
            })
            .collect();
        let main = files.iter().find(|(_, text)| text.contains("@SpringBootApplication"));
        let module = main
            .into_iter()
            .flat_map(|(path, _)| path.iter().take_while(|part| *part != "src"))
            .collect();
        let mut project = Self { files, module, properties: BTreeMap::new() };
        project.read_properties("application");
        for profile in project.profiles() {
            project.read_properties(&format!("application-{profile}"));
        }
        Some(project)
    }

    fn profiles(&self) -> Vec<String> {
        let active = self.properties.get("spring.profiles.active").map_or("", String::as_str);
        // A placeholder counts with its default.
        active.split([',', ' ', ':', '}']).map(str::to_owned).collect()
    }

    fn read_properties(&mut self, stem: &str) {
        let own = self.files.iter().filter(|(path, _)| {
            path.starts_with(&self.module) && path.file_stem().is_some_and(|own| own == stem)
        });
        for document in
            own.flat_map(|(path, text)| spring_properties(name_of(path), text)).collect_vec()
        {
            let profile = document
                .get("spring.config.activate.on-profile")
                .or(document.get("spring.profiles"));
            if profile.is_none_or(|name| self.profiles().contains(name)) {
                self.properties.extend(document);
            }
        }
    }

    /// The text of all its build files.
    pub(super) fn build(&self) -> String {
        let is_build = |path| {
            BUILD_FILES.contains(&name_of(path))
                || ["gradle.properties", "libs.versions.toml"].contains(&name_of(path))
        };
        self.files.iter().filter(|(path, _)| is_build(path)).map(|(_, text)| text).join("\n")
    }

    /// The major version of Spring Boot.
    pub(super) fn boot_version(&self) -> Option<u32> {
        let regex = r#"(?i)(?:spring-boot-(?:starter-parent|dependencies)</artifactId>\s*<version>|springframework\.boot['")]+ version ['"]|spring[-._]?boot(?:[-._]?version)?\s*[>=]\s*['"]?|spring-boot-gradle-plugin:)(\d)\."#;
        find(regex, &self.build())?.parse().ok()
    }

    /// The command that builds it, and the path of its jar: the largest that exists, or else the declared one.
    pub(super) fn jar(&self) -> (&'static str, PathBuf) {
        let pom = self.files.get(&self.module.join("pom.xml"));
        let (command, folder) = if pom.is_some() {
            ("mvn package", "target")
        } else {
            ("gradle bootJar", "build/libs")
        };
        let folder = self.module.join(folder);
        let jars = std::fs::read_dir(&folder)
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| entry.path())
            .filter(|path| has_extension(path, &["jar", "war"]));
        let built = jars.max_by_key(|path| path.metadata().map_or(0, |file| file.len()));
        (
            command,
            built.unwrap_or_else(|| {
                folder.join(pom.map_or_else(|| self.gradle_name(), |pom| maven_name(pom)) + ".jar")
            }),
        )
    }

    fn gradle_name(&self) -> String {
        let (build, directory) =
            (self.build(), std::env::current_dir().unwrap_or_default().join(&self.module));
        let settings = self.files.iter().find(|(path, _)| {
            name_of(path).starts_with("settings.gradle") && self.module.as_os_str().is_empty()
        });
        let name = settings
            .and_then(|(_, text)| find(r#"rootProject.name\s*=\s*['"]([^'"]+)"#, text))
            .unwrap_or(name_of(&directory));
        [name].into_iter().chain(find(r#"(?m)^\s*version[\s=]+['"]?([\w.-]+)"#, &build)).join("-")
    }

    /// The SQL files and directories of migrations that create its tables; none if it runs them itself.
    pub(super) fn schema(&self) -> Vec<&Path> {
        let is_set = |name: &str, value| {
            self.properties.get(name).is_some_and(|own| own.eq_ignore_ascii_case(value))
        };
        let migrates = ["flyway", "liquibase"].iter().any(|tool| {
            [format!("{tool}-core"), format!("starter-{tool}")]
                .iter()
                .any(|name| self.build().contains(name))
                && !is_set(&format!("spring.{tool}.enabled"), "false")
        });
        if migrates
            || is_set("spring.sql.init.mode", "always")
            || is_set("spring.datasource.initialization-mode", "always")
        {
            return Vec::new();
        }
        let (table, migration) =
            (pattern(r"(?i)CREATE TABLE (?:IF NOT EXISTS )?\W?([\w.]+)"), pattern(r"^V?\d+[._-]"));
        let scripts = self
            .files
            .iter()
            .filter(|(path, _)| has_extension(path, &["sql"]) && !name_of(path).contains("h2"));
        // A project often has several copies of its dump.
        let creating = scripts
            .filter_map(|(path, text)| Some((path, table.captures(text)?.get(1)?.as_str())))
            .unique_by(|(_, table)| *table);
        creating
            .map(|(path, _)| {
                path.parent()
                    .filter(|folder| folder.is_dir() && migration.is_match(name_of(path)))
                    .unwrap_or(path)
            })
            .unique()
            .collect()
    }

    /// The texts that no Spring property overrides: its code, and the files of its libraries.
    pub(super) fn sources(&self) -> impl Iterator<Item = &str> {
        let is_source = |path: &Path| {
            path.iter().any(|part| part == "src")
                && !name_of(path).starts_with("application")
                && !name_of(path).contains("enerator")
        };
        self.files.iter().filter(move |(path, _)| is_source(path)).map(|(_, text)| &**text)
    }
}

fn maven_name(pom: &str) -> String {
    let own =
        pattern(r"(?s)<parent>.*</parent>|<dependencies>.*?</dependencies>|<plugins>.*?</plugins>")
            .replace_all(pom, "");
    let element =
        |name| [&own, pom].into_iter().find_map(|text| find(&format!("<{name}>([^<]+)"), text));
    let name = element("finalName").unwrap_or("${project.artifactId}-${project.version}");
    ["artifactId", "version", "name"].into_iter().fold(name.to_owned(), |name, part| {
        name.replace(&format!("${{project.{part}}}"), element(part).unwrap_or_default())
    })
}
