//! The run directory: its layout, locking and atomic writes.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow};
use plan::Plan;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use system::failure::Failure;
use system::json_file::{read_json, write_atomically, write_json};

/// The default parent of run directories. Created if missing.
pub const DEFAULT_OUT: &str = "runs";
/// The result of a run within its folder.
pub const RUN_FILE: &str = "run.json";
/// The file that identifies a run.
pub const JOURNAL_FILE: &str = "journal.json";
/// The scenario as its author wrote it, without secrets.
pub const SCENARIO_FILE: &str = "scenario.yaml";
/// The marker file of a trial that was checked although lockbench was killed during it. The trial's
/// keys may still exist.
pub const CUT_OFF: &str = "cut-off";

/// The folder of a run, locked for this process until dropped.
#[derive(Debug)]
pub struct RunDirectory {
    path: PathBuf,
    journal: Journal,
    _lock: File,
}

/// The content of `journal.json`: what is needed to find the keys that this run left on external
/// servers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Journal {
    /// Version of this file: 1.
    pub format: u32,
    /// Random, eight hexadecimal digits: part of every key of this run.
    pub id: String,
    /// The name of the run, which is also its directory name.
    pub run: String,
    /// The prefix of every key of this run.
    pub prefix: String,
}

impl RunDirectory {
    /// Creates `<out>/<UTC timestamp>-<slug>/` and locks it.
    pub fn create(out: Option<&Path>, slug: &str, prefix: &str) -> Result<Self, Failure> {
        let out = out_folder(out)?;
        let parent = fs::canonicalize(&out).map_err(|e| unusable(&out, &e))?;
        let name = create_unique(&parent, &format!("{}-{slug}", timestamp()))
            .map_err(|error| unusable(&out, &error))?;
        Self::begin(parent.join(&name), name, prefix)
    }

    /// Opens or creates a run of its own in the `folder` of this one. Its keys begin with `prefix`.
    pub fn nested(&self, folder: &str, prefix: &str) -> Result<Self, Failure> {
        let path = self.path.join(folder);
        if path.join(JOURNAL_FILE).exists() {
            return Self::resume(&path);
        }
        fs::create_dir_all(&path)
            .with_context(|| format!("could not create {}", path.display()))?;
        Self::begin(path, self.journal.run.clone(), prefix)
    }

    /// Locks the empty folder `path`, and writes the journal of a new `run` into it.
    fn begin(path: PathBuf, run: String, prefix: &str) -> Result<Self, Failure> {
        let lock = lock(&path)?;

        let id = format!("{:08x}", rand::random::<u32>());
        let prefix = format!("{prefix}:{id}");
        let journal = Journal { format: 1, id, run, prefix };
        let directory = Self { path, journal, _lock: lock };
        directory.write_json(JOURNAL_FILE, &directory.journal)?;
        Ok(directory)
    }

    /// Points the `latest` link in the parent directory at this run.
    pub fn become_latest(&self) {
        if let Some(out) = self.path.parent() {
            point_latest(out, &self.journal.run);
        }
    }

    /// Opens the folder of an earlier run to finish it.
    pub fn resume(path: &Path) -> Result<Self, Failure> {
        let path = fs::canonicalize(path)
            .with_context(|| format!("could not find the run {}", path.display()))
            .map_err(Failure::usage)?;
        let journal: Journal = read_json(&path.join(JOURNAL_FILE))
            .with_context(|| format!("{} is not a run directory", path.display()))
            .map_err(Failure::usage)?;
        let lock = lock(&path)?;
        Ok(Self { path, journal, _lock: lock })
    }

    /// Whether another lockbench is writing into the run in `path`.
    pub fn is_busy(path: &Path) -> bool {
        let lock = File::options().write(true).open(path.join("lock"));
        lock.is_ok_and(|lock| matches!(lock.try_lock(), Err(TryLockError::WouldBlock)))
    }

    /// The path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The journal that identifies the run.
    pub const fn journal(&self) -> &Journal {
        &self.journal
    }

    /// The folder of one trial: `cells/<cell>/<trial>`.
    pub fn trial(&self, cell: &str, trial: u32) -> PathBuf {
        self.path.join("cells").join(cell).join(trial.to_string())
    }

    /// Atomically writes a file of the run.
    pub fn write(&self, name: &str, content: &[u8]) -> Result<(), Failure> {
        write_atomically(&self.path.join(name), content).map_err(Failure::from)
    }

    /// Atomically writes a value as a JSON file of the run.
    pub fn write_json<T: Serialize>(&self, name: &str, value: &T) -> Result<(), Failure> {
        write_json(&self.path.join(name), value).map_err(Failure::from)
    }

    /// Returns `plan` with the settings that were saved when this run started.
    pub fn with_saved_settings(&self, plan: &Plan) -> anyhow::Result<Plan> {
        let saved: Value = read_json(&self.path.join("plan.json"))?;
        let mut plan = plan.clone();
        plan.default_gates = saved["default_gates"] == true;

        // These settings only add trials, so the resumed run takes them from the new plan.
        let new =
            std::mem::replace(&mut plan.effective, Deserialize::deserialize(&saved["effective"])?);
        plan.effective.budget = new.budget;
        plan.effective.invocation.advise |= new.invocation.advise;
        Ok(plan)
    }

    /// Fails, naming the first difference, if `plan` differs from the plan that this run started
    /// with.
    pub fn must_have_plan(&self, plan: &Value) -> Result<(), Failure> {
        let saved: Value = read_json(&self.path.join("plan.json")).map_err(Failure::usage)?;
        match difference("", &inputs(saved), &inputs(plan.clone())) {
            None => Ok(()),
            Some(what) => Err(Failure::usage(anyhow!(
                "cannot resume {}: the scenario differs from the saved plan: {what}\nstart a new run, or restore the original scenario",
                self.path.display()
            ))),
        }
    }
}

fn out_folder(out: Option<&Path>) -> Result<PathBuf, Failure> {
    let out = out.unwrap_or(Path::new(DEFAULT_OUT));
    fs::create_dir_all(out).map_err(|error| unusable(out, &error))?;
    Ok(out.to_owned())
}

fn unusable(out: &Path, error: &io::Error) -> Failure {
    let cause = if out.symlink_metadata().is_ok() && !out.is_dir() {
        "not a directory".to_owned()
    } else {
        error.to_string()
    };
    Failure::usage(anyhow!(
        "cannot write runs to {}: {cause}; choose another directory with --out",
        out.display()
    ))
}

/// Locks the run in `path` against writes by other lockbench processes until the returned file is
/// dropped.
pub(crate) fn lock(path: &Path) -> Result<File, Failure> {
    let lock = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .open(path.join("lock"))
        .with_context(|| format!("could not lock {}", path.display()))
        .map_err(Failure::usage)?;
    match lock.try_lock() {
        Ok(()) => Ok(lock),
        Err(TryLockError::WouldBlock) => Err(Failure::usage(anyhow!(
            "{} is being written by another lockbench process; wait for it to finish",
            path.display()
        ))),
        Err(TryLockError::Error(error)) => Err(Failure::usage(error)),
    }
}

/// Points the `latest` symlink in `out` at the run `name`. The link is only a convenience, so an
/// unrelated file with its name is left untouched.
fn point_latest(out: &Path, name: &str) {
    let latest = out.join("latest");
    let temporary = out.join(format!(".latest-{name}"));
    if latest.symlink_metadata().is_ok_and(|found| !found.is_symlink()) {
        return;
    }
    if std::os::unix::fs::symlink(name, &temporary).is_ok()
        && fs::rename(&temporary, &latest).is_err()
    {
        let _ = fs::remove_file(&temporary);
    }
}

/// Creates the directory `name` in `parent`, or `name-2` and so on if other runs started in the
/// same second. Returns the name used.
fn create_unique(parent: &Path, name: &str) -> io::Result<String> {
    let mut number = 1;
    loop {
        let free = if number == 1 { name.to_owned() } else { format!("{name}-{number}") };
        match fs::create_dir(parent.join(&free)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => number += 1,
            made => return made.map(|()| free),
        }
    }
}

#[allow(clippy::disallowed_methods, reason = "wall time as the name of a folder")]
fn timestamp() -> String {
    let now = std::time::SystemTime::now();
    humantime::format_rfc3339_seconds(now).to_string().replace(':', "-")
}

/// The parts of a plan that decide what is measured. Messages and estimates are removed, and so are
/// the settings that a resumed run may change.
fn inputs(mut plan: Value) -> Value {
    fn remove(value: &mut Value, pointer: &str, keys: &[&str]) {
        if let Some(Value::Object(map)) = value.pointer_mut(pointer) {
            map.retain(|key, _| !keys.contains(&key.as_str()));
        }
    }

    remove(&mut plan, "", &["warnings", "default_gates", "server_warmup"]);
    // `variants` and `sweep` can be ignored, because the cells reflect them.
    let ignored = ["lockbench", "invocation", "budget", "implied-gates", "variants", "sweep"];
    remove(&mut plan, "/effective", &ignored);

    for (list, cell) in [("cells", ""), ("controls", "/cell")] {
        for entry in plan.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            remove(entry, cell, &["counted", "history_bytes"]);
            remove(entry, &format!("{cell}/head"), &["reason"]);
        }
    }
    plan
}

/// Describes the first difference between `old` and `new`, which are the values at `path`.
pub fn difference(path: &str, old: &Value, new: &Value) -> Option<String> {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            let keys = old.keys().chain(new.keys().filter(|key| !old.contains_key(*key)));
            keys.into_iter().find_map(|key| {
                let inner = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                let absent = &Value::Null;
                difference(&inner, old.get(key).unwrap_or(absent), new.get(key).unwrap_or(absent))
            })
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => old
            .iter()
            .zip(new)
            .enumerate()
            .find_map(|(index, (old, new))| difference(&format!("{path}[{index}]"), old, new)),
        (Value::Array(old), Value::Array(new)) => {
            Some(format!("{path} had {} entries and has {} now", old.len(), new.len()))
        }
        (Value::Null, Value::Object(_)) => Some(format!("{path} was added")),
        (Value::Object(_), Value::Null) => Some(format!("{path} was removed")),
        _ if old == new => None,
        _ => Some(format!("{path} was {old} and is {new} now")),
    }
}

#[cfg(test)]
mod tests;
