//! Adapts the plan of a scenario to run on several load hosts.
//!
//! A control is a strategy with a known verdict, which shows that the checkers work.

use std::time::Duration;

use itertools::Itertools;
use plan::{Cell, Clients, Control, Plan};
use strategies::application::Application;
use strategies::strategy::BackendKind;
use system::failure::Misuse;

use crate::planning::matrix::cells::clients_value;
use crate::planning::matrix::control_pace::{within, working_for};

/// Spreads the clients of `plan` evenly over `hosts`, without changing the total load. Also adds a
/// cross-host version of each control that must show violations.
pub(crate) fn distribute(plan: &mut Plan, hosts: u32) -> Result<(), Misuse> {
    let problems = problems(plan, hosts);
    if !problems.is_empty() {
        return Err(Misuse(format!(
            "this scenario cannot run with --hosts {hosts}:\n  {}",
            problems.iter().unique().join("\n  ")
        )));
    }

    for cell in plan.cells.iter_mut().filter(|cell| is_distributed(cell)) {
        let Clients { agents, instances, .. } = cell.clients;
        cell.clients.agents = agents.next_multiple_of(hosts).min(instances);
        cell.head.options.clients = clients_value(cell.clients);
    }

    let guilty = plan.controls.iter().filter(|control| control.guilty && hosts > 1);
    let across = guilty.map(|control| within(&across_hosts(control, hosts), plan)).collect_vec();
    plan.controls.extend(across);

    plan.effective.hosts = Some(hosts);
    Ok(())
}

fn is_distributed(cell: &Cell) -> bool {
    cell.head.applicable && cell.resolve().is_ok_and(|it| !it.entry.one_process)
}

/// The reasons why `plan` cannot run on this many `hosts`, each with its remedy.
fn problems(plan: &Plan, hosts: u32) -> Vec<String> {
    let mut problems = Vec::new();
    for (_, part) in plan.parts() {
        let part = part.narrowed();
        let in_witness = part.resolved().any(|cell| cell.uses_witness());
        let used =
            part.backends.specs().filter(|(kind, _)| in_witness || *kind != BackendKind::Witness);
        let managed = used.filter(|(_, spec)| spec.external().is_empty());
        problems.extend(managed.map(|(kind, _)| {
            format!(
                "backends.{}: hosts cannot reach a managed server; give an address",
                kind.name()
            )
        }));
    }

    for cell in plan.cells.iter().filter(|cell| is_distributed(cell)) {
        if cell.strategy.name == "control-flock" {
            problems
                .push("strategies: control-flock locks a file on one host; remove it".to_owned());
        }
        if cell
            .resolve()
            .is_ok_and(|it| it.strategy.application().is_some_and(Application::is_started))
        {
            problems.push(
                "strategies: hosts cannot reach the `command` of app; give its `urls`".to_owned(),
            );
        }
        if cell.clients.instances < hosts {
            problems.push(format!(
                "clients.instances: {} is the total over all hosts; raise it to at least {hosts}",
                cell.clients.instances
            ));
        }
    }
    problems
}

/// `control` with one worker on each host, so that only a comparison across hosts can detect its
/// violations.
fn across_hosts(control: &Control, hosts: u32) -> Control {
    let mut cell = control.cell.clone();
    cell.head.strategy += "-across-hosts";
    cell.head.id = cell.head.id.replacen(&cell.strategy.name, &cell.head.strategy, 1);
    cell.clients = Clients { agents: hosts, instances: hosts, workers: 1 };
    cell.head.options.clients = clients_value(cell.clients);
    // Make the critical sections of two workers overlap for longer than any think time and any
    // acceptable clock uncertainty between hosts.
    working_for(Control { cell, guilty: true }, Duration::from_millis(150))
}
