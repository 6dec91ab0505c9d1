//! `lockbench driver new` and `lockbench driver check`: create and test a driver, an external
//! program that runs a user's own lock for lockbench.

use std::path::Path;

use agents::drivers::conformance::{CHECKS, Check};
use agents::drivers::project::{ProjectDriver, pull_request};
use agents::drivers::{conformance, sources};
use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use plan::Plan;
use serde_json::{Value, json};
use servers::backends::capability::Capability;
use servers::backends::catalog::lock_supports;
use servers::backends::provider::Setup;
use servers::network::links::Reach;
use system::exit::Exit;
use system::failure::Misuse;
use system::signals::Signals;
use system::terminal::print_usage;
use text::escape::shell;
use tokio::runtime::Builder;
use tokio::task::JoinSet;
use trials::testbed::Testbed;

use crate::cli::arguments::{DriverCommand, Language};
use crate::planning;
use crate::scenario::Scenario;
use crate::scenario::syntax::diagnostic::printable;
use crate::scenario::syntax::yaml::Shape;

pub(crate) fn run(command: DriverCommand) -> Result<Exit> {
    match command {
        DriverCommand::New { language, directory, project } => match project {
            Some(project) => new_for_project(language, &directory, &project),
            None => new(language, &directory),
        },
        DriverCommand::Check { backend, command } => check(&backend, command),
    }
}

fn new(language: Language, directory: &Path) -> Result<Exit> {
    let (files, built) = match language {
        Language::Java => (sources::JAVA_EXAMPLE, "/target/\n"),
        Language::Go => (sources::GO_EXAMPLE, "/my-lock\n"),
        Language::Python => (sources::PYTHON_EXAMPLE, "/.venv/\n__pycache__/\n"),
        Language::Node => (sources::NODE_EXAMPLE, "/node_modules/\n"),
    };

    let mut files = files.to_vec();
    if !directory.join(".gitignore").exists() {
        files.push((".gitignore", built));
    }
    create(&files, directory, true)
}

fn new_for_project(language: Language, directory: &Path, project: &Path) -> Result<Exit> {
    if !matches!(language, Language::Java) {
        let remedy = "omit it, and import your lock in the driver by a relative path";
        return Err(Misuse(format!("--project is only for java; {remedy}")).into());
    }

    let driver = ProjectDriver::of(project, directory)
        .map_err(|error| Misuse(printable(&format!("{error:#}"))))?;
    let files = driver.files.iter().map(|(name, text)| (*name, &**text)).collect_vec();
    create(&files, directory, driver.is_in_repository)
}

/// Writes `files`, of which the user edits the first, and prints the next steps. `can_gate` means that
/// a checkout of the driver also has its lock.
fn create(files: &[(&str, &str)], directory: &Path, can_gate: bool) -> Result<Exit> {
    let (in_repository, scenario) =
        pull_request(directory).map_err(|error| Misuse(printable(&format!("{error:#}"))))?;
    let files = &[files, &[(sources::PULL_REQUEST, &scenario)]].concat();
    if let Some(path) =
        files.iter().map(|(name, _)| directory.join(name)).find(|path| path.exists())
    {
        return Err(
            Misuse(format!("{} already exists; choose another directory", path.display())).into()
        );
    }
    sources::write(files, directory)?;

    let main = directory.join(files[0].0);
    let place = shell(directory.display());
    print_usage(&format!(
        "Put your acquire and release into {}, and declare what the lock can do in {}. Then:\n  \
         lockbench driver check {place}\n  lockbench audit {place} --allow-exec\n  \
         cd {place} && lockbench run scenario.yaml --allow-exec\n",
        main.display(),
        directory.join("scenario.yaml").display()
    ))?;

    print_usage(&if can_gate {
        format!(
            "Once the driver is merged, gate a pull request from the root of the repository:\n  \
             lockbench run {} --base origin/main --allow-exec\n",
            shell(Path::new(".").join(in_repository).join(sources::PULL_REQUEST).display())
        )
    } else {
        "To gate pull requests, create the driver in the git repository of the project.\n"
            .to_owned()
    })?;
    Ok(Exit::Pass)
}

fn check(backend: &str, mut command: Vec<String>) -> Result<Exit> {
    // A command can be audited only through a scenario that names it.
    let mut target = "SCENARIO".to_owned();
    let mut options = json!({ "backend": "redis", "lease": "10s" });
    if let [directory] = &mut command[..]
        && Path::new(directory).is_dir()
    {
        target = shell(&*directory);
        copy_declarations(Path::new(directory), &mut options);
        directory.push_str("/run");
        // Its first start may download the dependencies of a whole project.
        options["start-timeout"] = json!("10m");
    }

    if !backend.is_empty() {
        options["backend"] = json!(backend);
    }
    options["command"] = json!(command);
    let plan = plan_with_driver(&options)?;

    let logs = tempfile::Builder::new()
        .prefix("driver-check-")
        .tempdir()
        .context("could not create a directory for logs")?;
    let setup = Setup {
        plan: &plan,
        program: &std::env::current_exe()?,
        logs: logs.path(),
        prefix: "lockbench",
        connections: 100,
        stays_cold: false,
    };
    let exit =
        Builder::new_current_thread().enable_all().build()?.block_on(exercise_on_testbed(setup))?;

    if exit == Exit::Pass {
        print_usage(&format!(
            "Next, find the lock's defects: lockbench audit {target} --allow-exec\n"
        ))?;
    } else if exit == Exit::Gate {
        print_usage(&format!("log: {}/driver-1.log\n", logs.keep().display()))?;
    }
    Ok(exit)
}

/// A plan whose only lock is the `external` strategy with these `options`.
fn plan_with_driver(options: &Value) -> Result<Plan, Misuse> {
    let text = json!({
        "name": "driver check",
        "strategies": [{ "external": options }],
        "workloads": ["lock-only"],
        "clients": { "instances": 1 }
    });
    let plan = planning::plan(&Scenario::parse("driver check", &text.to_string(), &|_| None));
    plan.map_err(|errors| Misuse(errors.iter().map(|it| &it.message).join("; ")))
}

/// Starts the servers of `setup`, runs the checks until they end or a signal arrives, and stops the
/// servers.
async fn exercise_on_testbed(setup: Setup<'_>) -> Result<Exit> {
    let plan = setup.plan;
    let mut listeners = JoinSet::new();
    let mut signals = Signals::listen(&mut listeners)?;
    let mut testbed = Testbed::start(setup).await.map_err(|failure| failure.error)?;

    let exit = tokio::select! {
        passed = Box::pin(exercise(&mut testbed, plan)) => {
            passed.map(|it| if it { Exit::Pass } else { Exit::Gate })
        }
        exit = signals.stop() => Ok(exit),
    };

    testbed.end().await;
    exit
}

/// Copies into `options` what the scenario in `directory` says about the server and the API of its
/// driver.
fn copy_declarations(directory: &Path, options: &mut Value) {
    let Ok(scenario) = Scenario::open(&directory.join("scenario.yaml"), &|_| None) else { return };
    let Some(lock) = scenario.strategies.iter().find(|it| it.name == "external") else { return };

    if let Some(home) = &lock.home {
        options["backend"] = json!(home.value.name());
    }
    for name in ["outlives-session", "tries-once", "whole-seconds", "one-connection", "one-lease"] {
        let value = lock.written.as_ref().and_then(|it| it.get(name));
        if value.is_some_and(|it| matches!(&it.shape, Shape::Scalar(it) if it.text == "true")) {
            options[name] = json!(true);
        }
    }
}

/// Runs the conformance checks, prints a line for each, and returns whether all passed.
async fn exercise(testbed: &mut Testbed, plan: &Plan) -> Result<bool> {
    let cell = plan.cells[0].resolve().map_err(|failure| failure.error)?;
    let mut passed = report("it starts and answers hello", testbed.drivers.check_out(&cell).await)?;
    if !passed {
        return Ok(false);
    }

    let endpoints = testbed.endpoints(&cell.needs, Reach::Direct);
    for (check, name) in CHECKS {
        if check == Check::Expiry
            && lock_supports(&*cell.strategy, &cell.needs, Capability::Sessions)
        {
            print_usage(&format!("skip  {name}: this backend has sessions\n"))?;
        } else {
            passed &= report(name, check.run(&*cell.strategy, &endpoints).await)?;
        }
    }

    let exited = conformance::exits(&mut testbed.drivers.active[0]).await;
    passed &= report("it exits when standard input ends", exited)?;
    Ok(passed)
}

/// Prints the `result` of the check `name`, and returns whether it passed.
fn report(name: &str, result: Result<()>) -> std::io::Result<bool> {
    match result {
        Ok(()) => print_usage(&format!("pass  {name}\n")).map(|()| true),
        Err(error) => print_usage(&format!("FAIL  {name}: {}\n", printable(&format!("{error:#}"))))
            .map(|()| false),
    }
}
