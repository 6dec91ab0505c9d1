//! What is checked for the applications of a plan before any of their processes starts.

use std::net::SocketAddr;

use anyhow::Result;
use itertools::Itertools as _;
use plan::Plan;
use strategies::application::Application;
use strategies::application::setup::SchemaStep;
use strategies::net::address::split_host;
use system::listeners;
use text::message::{Message, message};

use crate::files::Files;
use crate::redirect_address::RedirectAddress;
use crate::schema::dump::Dump;
use crate::schema::migrations;
use crate::scope::{ScenarioFile, WrittenDatabases, rights};
use crate::{isolation, scope};

fn applications(plan: &Plan) -> Vec<Application> {
    plan.resolved().filter_map(|cell| cell.strategy.application().cloned()).dedup().collect()
}

/// The files and directories in the schemas of `plan`.
fn schema_paths(plan: &Plan) -> Vec<String> {
    let applications = applications(plan);
    let steps = applications.iter().flat_map(Application::schema);
    let paths =
        steps.filter_map(|step| if let SchemaStep::Path(path) = step { Some(path) } else { None });
    paths.unique().cloned().collect()
}

/// Fails if a file of `plan` is missing or malformed. This is separate from [`check_statements`]
/// because a file may not have been written yet when a plan is only shown.
pub fn check_files(plan: &Plan) -> Result<()> {
    for path in schema_paths(plan) {
        migrations::units(&path)?;
    }
    Files::read(plan).map(drop)
}

/// Fails if a schema of `plan` is too large, or if it could leave its databases in a way that no
/// account prevents. Returns the databases on external servers that the plan may write to.
pub fn check_statements(plan: &Plan, scenario: ScenarioFile<'_>) -> Result<Vec<WrittenDatabases>> {
    for path in schema_paths(plan) {
        // `check_files` reports a path that cannot be listed.
        for file in migrations::units(&path).unwrap_or_default().concat() {
            Dump::check_size(&file)?;
        }
    }
    scope::check(plan, scenario)
}

/// Fails if an application of `plan` is to be isolated, and this machine cannot do that.
pub fn check_isolation(plan: &Plan) -> Result<()> {
    if applications(plan).iter().any(Application::is_isolated) {
        isolation::check_support()?;
    }
    Ok(())
}

/// Warnings that depend on this machine and its environment.
pub fn warnings(plan: &Plan) -> Vec<Message> {
    let mut warnings = Vec::new();
    for cell in plan.resolved() {
        let Some((application, workload)) = cell.application() else { continue };
        for name in workload.environment_names().filter(|name| std::env::var(name).is_err()) {
            let written = format!("${{{name}}}");
            warnings.push(message!(
                "app-variable-is-text",
                name,
                written,
                escaped = format!("${written}")
            ));
        }

        if application.is_isolated() {
            continue;
        }
        for address in application.redirect.keys() {
            if has_real_server(plan, address) {
                warnings.push(message!("app-real-server", address));
            }
        }
    }
    warnings.into_iter().unique().collect()
}

/// Fails if the account of an external SQL server can change more databases than `plan` gives to an
/// application.
pub async fn check_accounts(plan: &Plan) -> Result<()> {
    for given in scope::given_databases(plan) {
        Box::pin(rights::check(&given)).await?;
    }
    Ok(())
}

/// Whether something listens at the redirected `address`, other than a server that `plan` names
/// itself.
fn has_real_server(plan: &Plan, address: &str) -> bool {
    let redirected = RedirectAddress::parse(address);
    let (Some(ip), Some(port)) = (redirected.loopback_ip(), redirected.port) else { return false };

    let is_backend = plan.addresses().iter().any(|server| {
        let mut ports =
            server.hosts().map(|host| split_host(host).1.unwrap_or(server.default_port()));
        server.is_local() && ports.contains(&port)
    });
    !is_backend && !listeners::at_address(SocketAddr::new(ip, port)).is_empty()
}
