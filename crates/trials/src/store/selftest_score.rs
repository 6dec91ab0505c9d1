//! The results of `lockbench selftest`, and their score. The score is cached for each build, so
//! that run reports can show it.

use std::fs::{self, File};
use std::io::Read;
use std::path::PathBuf;

use anyhow::{Context, Result};
use comfy_table::{ContentArrangement, Table, presets};
use serde::{Deserialize, Serialize};
use system::cache;
use system::json_file::write_json;

/// Version of what `lockbench selftest --format json` prints.
const FORMAT: u32 = 1;

/// The category of a case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Group {
    /// A deliberately broken lock, which must be detected.
    Lock,
    /// An injected harness defect, which must be detected.
    Harness,
    /// A correct lock, which must pass.
    Control,
}

/// The beginning of the name of a saved score.
const FILE_PREFIX: &str = "selftest-";

/// One line of the table.
#[derive(Debug, Clone, Serialize)]
pub struct Line {
    /// Name of the case.
    pub name: String,
    /// Its category.
    pub group: Group,
    /// The expected result.
    pub expected: String,
    /// The actual result.
    pub found: String,
    /// Whether the result is as expected.
    pub right: bool,
    /// How long it took, in seconds.
    pub seconds: f64,
}

/// How many cases had the expected result.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Share {
    /// The cases with the expected result.
    pub right: u64,
    /// All cases.
    pub all: u64,
}

/// The score of a build.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Score {
    /// Broken locks and harness defects that were detected.
    pub caught: Share,
    /// Correct locks that passed.
    pub cleared: Share,
}

impl Score {
    /// The score of `lines`.
    pub fn of(lines: &[Line]) -> Self {
        let share = |defective: bool| {
            let group =
                lines.iter().filter(move |line| (line.group != Group::Control) == defective);
            let right = group.clone().filter(|line| line.right).count() as u64;
            Share { right, all: group.count() as u64 }
        };
        Self { caught: share(true), cleared: share(false) }
    }

    /// Whether every case had the expected result.
    pub const fn perfect(&self) -> bool {
        self.caught.right == self.caught.all && self.cleared.right == self.cleared.all
    }
}

/// The whole result of a selftest, as JSON.
#[derive(Debug, Serialize)]
pub struct Scorecard<'a> {
    format: u32,
    build: String,
    #[serde(flatten)]
    score: Score,
    cases: &'a [Line],
}

impl<'a> Scorecard<'a> {
    /// Creates the scorecard of this build from the results of its cases.
    pub fn new(lines: &'a [Line]) -> Self {
        let build = build().unwrap_or_else(|_| env!("CARGO_PKG_VERSION").to_owned());
        Self { format: FORMAT, build, score: Score::of(lines), cases: lines }
    }
}

/// Formats the results as a text table, followed by the score.
pub fn table(lines: &[Line]) -> String {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_content_arrangement(ContentArrangement::Disabled);
    table.set_header(["", "case", "expected", "found", "seconds"]);
    for line in lines {
        table.add_row([
            if line.right { "ok" } else { "WRONG" }.to_owned(),
            line.name.clone(),
            line.expected.clone(),
            line.found.clone(),
            format!("{:.1}", line.seconds),
        ]);
    }
    let rows: Vec<String> = table.lines().map(|row| row.trim_end().to_owned()).collect();
    let Score { caught, cleared } = Score::of(lines);
    format!(
        "{}\n\ndetected {} of {}, passed {} of {}\n",
        rows.join("\n"),
        caught.right,
        caught.all,
        cleared.right,
        cleared.all
    )
}

/// Saves the score of this build for [`load`].
pub fn keep(score: &Score) -> Result<()> {
    let path = path().context("no cache directory: set XDG_CACHE_HOME or HOME")?;
    let folder = path.parent().context("the cache path has no parent directory")?;
    fs::create_dir_all(folder).with_context(|| format!("could not create {}", folder.display()))?;
    write_json(&path, score)
}

/// The score of the last selftest of this exact build; `None` if there is none or it cannot be
/// read.
pub fn load() -> Option<Score> {
    // The checksum reads the whole executable, so first look for the score of any build.
    let mut saved = fs::read_dir(cache::directory()?).ok()?.flatten();
    saved.find(|file| file.file_name().to_string_lossy().starts_with(FILE_PREFIX))?;
    let content = fs::read(path()?).ok()?;
    serde_json::from_slice(&content).ok()
}

fn path() -> Option<PathBuf> {
    Some(cache::directory()?.join(format!("{FILE_PREFIX}{}.json", build().ok()?)))
}

/// Identifies this build by its version and a checksum of the executable.
fn build() -> Result<String> {
    let mut program = File::open(std::env::current_exe()?)?;
    let mut piece = vec![0; 1 << 20];
    let mut sum = 0;
    loop {
        let length = program.read(&mut piece)?;
        if length == 0 {
            return Ok(format!("{}-{sum:08x}", env!("CARGO_PKG_VERSION")));
        }
        sum = crc32c::crc32c_append(sum, &piece[..length]);
    }
}
