//! What the files of a Maven or Gradle project say about its application.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use history::fs::regular_file;
use itertools::Itertools as _;
use replay::encoding::decode;
use walkdir::WalkDir;

use crate::planning::redisson_config::spring_properties;
use crate::scenario::syntax::regexes::pattern;

const BUILD_FILES: [&str; 3] = ["pom.xml", "build.gradle", "build.gradle.kts"];
const SKIPPED: [&str; 6] = ["target", "build", "test", "node_modules", "runs", "out"];
const EXTENSIONS: [&str; 11] =
    ["xml", "gradle", "kts", "toml", "java", "kt", "yml", "yaml", "properties", "json", "sql"];

/// The names of the files of Spring properties, without a profile. The later takes precedence.
const STEMS: [&str; 2] = ["bootstrap", "application"];

/// How much is read of each file.
const BYTES_MAX: u64 = 1 << 18;

pub(super) struct Project {
    /// The text of each file, without comments.
    pub(super) files: BTreeMap<PathBuf, String>,
    /// The directory of the module with the main class.
    pub(super) module: PathBuf,
    /// Its Spring properties, with those of its active profiles.
    pub(super) properties: BTreeMap<String, String>,
    /// The files with such properties that could not be parsed.
    pub(super) unread: Vec<PathBuf>,
}

/// The first group of the first match of `regex` in `text`.
pub(super) fn find<'a>(regex: &str, text: &'a str) -> Option<&'a str> {
    Some(pattern(regex).captures(text)?.get(1)?.as_str())
}

pub(super) fn name_of(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

pub(super) fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|extension| extensions.iter().any(|other| extension == *other))
}

/// The directories of the modules among `files` that have a main class.
pub(super) fn modules(files: &BTreeMap<PathBuf, String>) -> Vec<PathBuf> {
    let mains = files.iter().filter(|(_, text)| text.contains("@SpringBootApplication"));
    mains
        .map(|(path, _)| path.iter().take_while(|part| *part != "src").collect())
        .unique()
        .collect()
}

/// Whether Spring reads properties from the file at `path`.
fn is_of_spring(path: &Path) -> bool {
    has_extension(path, &["yml", "yaml", "properties"])
        && STEMS.iter().any(|stem| name_of(path).starts_with(stem))
}

/// The texts of the project's files below the current directory, without their comments.
fn read_files() -> BTreeMap<PathBuf, String> {
    // Below `main`, a directory such as `build` or `test` is a package, so it is not skipped.
    let is_included = |path: &Path| {
        path.iter().contains(std::ffi::OsStr::new("main"))
            || (!name_of(path).starts_with('.') && !SKIPPED.contains(&name_of(path)))
    };
    let entries = WalkDir::new(".")
        .into_iter()
        .filter_entry(|entry| is_included(entry.path()))
        .flatten()
        .filter(|entry| has_extension(entry.path(), &EXTENSIONS));

    let comments = pattern(r"(?ms)<!--.*?-->|^\s*/\*.*?\*/|^\s*(?://|#)[^\n]*");
    entries
        .filter_map(|entry| {
            let text = decode(&regular_file::read(entry.path(), BYTES_MAX).ok()?).into_owned();
            let path = entry.path().strip_prefix(".").ok()?.to_owned();
            Some((path, comments.replace_all(&text, "").into_owned()))
        })
        .collect()
}

impl Project {
    /// The project in the current directory, if there is one.
    pub(super) fn read() -> Option<Self> {
        let mut markers = BUILD_FILES.iter().chain(&["settings.gradle", "settings.gradle.kts"]);
        if !markers.any(|name| Path::new(name).is_file()) {
            return None;
        }

        let files = read_files();
        let module = modules(&files).into_iter().next().unwrap_or_default();

        let mut project = Self { files, module, properties: BTreeMap::new(), unread: Vec::new() };
        for stem in STEMS {
            project.read_properties(stem);
        }
        // The files without a profile say which profiles are active.
        for profile in project.profiles() {
            for stem in STEMS {
                project.read_properties(&format!("{stem}-{profile}"));
            }
        }
        Some(project)
    }

    /// The values of the property `name`, which may be a list. A placeholder counts with its
    /// default.
    fn listed(&self, name: &str) -> Vec<String> {
        let items = self.properties.iter().filter(|(key, _)| key.split('[').next() == Some(name));
        let placeholder = pattern(r"\$\{[^:}]*:([^}]*)\}");
        let values = items.map(|(_, value)| placeholder.replace_all(value, "$1")).join(",");
        values.split([',', ' ']).filter(|value| !value.is_empty()).map(str::to_owned).collect()
    }

    /// The active profiles, with the one that takes precedence last.
    pub(super) fn profiles(&self) -> Vec<String> {
        let mut chosen =
            [self.listed("spring.profiles.include"), self.listed("spring.profiles.active")]
                .concat();
        if chosen.is_empty() {
            chosen = self.listed("spring.profiles.default");
        }
        if chosen.is_empty() {
            chosen.push("default".to_owned());
        }

        let mut profiles = Vec::new();
        while !chosen.is_empty() {
            let profile = chosen.remove(0);
            if !profiles.contains(&profile) {
                chosen.splice(..0, self.listed(&format!("spring.profiles.group.{profile}")));
                profiles.push(profile);
            }
        }
        profiles
    }

    /// Its files of Spring properties, each with its name before the extension.
    pub(super) fn settings_files(&self) -> impl Iterator<Item = (&Path, &str)> {
        let paths =
            self.files.keys().filter(|path| path.starts_with(&self.module) && is_of_spring(path));
        paths.filter_map(|path| Some((&**path, path.file_stem()?.to_str()?)))
    }

    fn read_properties(&mut self, stem: &str) {
        let paths = self
            .settings_files()
            .filter(|(_, other)| *other == stem)
            .map(|(path, _)| path.to_owned());
        for path in paths.collect_vec() {
            // YAML reserves the sign with which Maven marks what it fills in.
            let text =
                pattern(r"(?m)(:\s+)(@[\w.-]+@)\s*$").replace_all(&self.files[&path], "$1'$2'");
            let documents = spring_properties(name_of(&path), &text).collect_vec();
            if documents.is_empty() && !text.trim().is_empty() {
                self.unread.push(path);
            }

            for document in documents {
                let condition = document
                    .get("spring.config.activate.on-profile")
                    .or(document.get("spring.profiles"));
                let is_active = |names: &String| {
                    names
                        .split([',', '|', ' '])
                        .any(|name| self.profiles().iter().any(|active| active == name))
                };
                if condition.is_none_or(is_active) {
                    self.properties.extend(document);
                }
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

    /// The SQL files and directories of migrations that create its tables in `product`; none if it
    /// runs them itself.
    pub(super) fn schema(&self, product: &str) -> Vec<&Path> {
        if self.creates_its_tables() {
            return Vec::new();
        }

        let table = pattern(r"(?i)CREATE TABLE (?:IF NOT EXISTS )?\W?([\w.]+)");
        let migration = pattern(r"^[VB]?\d+[._-]");
        // A project may have its schema for several products, each in a file or directory with that
        // name.
        let names_product =
            pattern(r"(?i)(?:^|[^a-z])(h2|hsqldb|oracle|sqlite|sqlserver|mysql|postgres)");
        let is_for_other = |path: &Path| {
            let path = path.to_string_lossy().to_lowercase();
            names_product.is_match(&path) && !path.contains(product)
        };

        let scripts = self
            .files
            .iter()
            .filter(|(path, _)| has_extension(path, &["sql"]) && !is_for_other(path));
        // A project often has several copies of its dump.
        let creating = scripts
            .filter_map(|(path, text)| Some((path, table.captures(text)?.get(1)?.as_str())))
            .unique_by(|(_, table)| *table);

        // A migration stands for its whole directory.
        creating
            .map(|(path, _)| {
                path.parent()
                    .filter(|folder| folder.is_dir() && migration.is_match(name_of(path)))
                    .unwrap_or(path)
            })
            .unique()
            .collect()
    }

    /// Whether the application runs its migrations or its SQL scripts when it starts.
    fn creates_its_tables(&self) -> bool {
        let is_set = |name: &str, value| {
            self.properties.get(name).is_some_and(|set| set.eq_ignore_ascii_case(value))
        };
        let migrates = ["flyway", "liquibase"].iter().any(|tool| {
            let artifacts = [format!("{tool}-core"), format!("starter-{tool}")];
            artifacts.iter().any(|name| self.build().contains(name))
                && !is_set(&format!("spring.{tool}.enabled"), "false")
        });

        migrates
            || is_set("spring.sql.init.mode", "always")
            || is_set("spring.datasource.initialization-mode", "always")
    }

    /// The texts that no Spring property overrides: its code, and the files of its libraries.
    pub(super) fn sources(&self) -> impl Iterator<Item = &str> {
        self.source_files().map(|(_, text)| text)
    }

    /// Like [`Self::sources`], with their paths.
    pub(super) fn source_files(&self) -> impl Iterator<Item = (&Path, &str)> {
        let is_source = |path: &Path| {
            path.iter().any(|part| part == "src")
                && !name_of(path).starts_with("application")
                && !is_of_spring(path)
                && !name_of(path).contains("enerator")
        };
        self.files
            .iter()
            .filter(move |(path, _)| is_source(path))
            .map(|(path, text)| (&**path, &**text))
    }
}
