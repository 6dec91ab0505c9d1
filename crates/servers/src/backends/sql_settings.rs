//! What the settings of an external SQL server mean for a plan.

use std::collections::BTreeMap;
use std::time::Duration;

use itertools::Itertools as _;
use plan::Plan;
use plan::resolved::ResolvedCell;
use strategies::net::sql::settings::{Setting, Treatment};
use strategies::sql::connection::ConnectionError;
use strategies::sql::dialect::Dialect;
use strategies::units::Period;
use text::message::{Message, message, text};

/// The values that a server gives a new session of this user.
#[derive(Debug)]
pub(super) struct SqlSettings {
    dialect: Dialect,
    values: BTreeMap<String, String>,
}

impl SqlSettings {
    /// The names to ask a server for, as a SQL list.
    pub(super) fn names(dialect: Dialect) -> String {
        dialect.settings().iter().map(|setting| format!("'{}'", setting.name)).join(", ")
    }

    pub(super) const fn new(dialect: Dialect, values: BTreeMap<String, String>) -> Self {
        Self { dialect, values }
    }

    /// The settings that the server has, with their values. `tx_…` is the old name of
    /// `transaction_…`, and some versions have both.
    fn present(&self) -> impl Iterator<Item = (&'static Setting, &str)> {
        let is_alias = |name: &str| {
            name.strip_prefix("tx_")
                .is_some_and(|rest| self.values.contains_key(&format!("transaction_{rest}")))
        };
        let known = self.dialect.settings().iter().filter(move |setting| !is_alias(setting.name));
        known.filter_map(|setting| Some((setting, self.values.get(setting.name)?.as_str())))
    }

    /// The settings whose value is not known to be benign.
    fn suspects(&self) -> impl Iterator<Item = (&'static Setting, &str)> {
        self.present().filter(|(setting, value)| !setting.benign.contains(value))
    }

    /// The settings that are saved with the results, as `name=value`.
    pub(super) fn recorded(&self) -> Vec<String> {
        let matters = |setting: &Setting| {
            !matches!(setting.treatment, Treatment::Harmless | Treatment::Overridden)
        };
        let recorded = self.present().filter(|(setting, _)| matters(setting));
        recorded.map(|(setting, value)| format!("{}={value}", setting.name)).collect()
    }

    /// The setting that makes the server a replica, if one does.
    #[cfg(feature = "mysql")]
    pub(super) fn read_only(&self) -> Option<&'static str> {
        let mut suspects = self.suspects().map(|(setting, _)| setting);
        suspects.find(|setting| setting.treatment == Treatment::ReadOnly).map(|found| found.name)
    }

    /// The warnings about settings that would change what `plan` measures.
    pub(super) fn warnings(&self, plan: &Plan) -> Vec<Message> {
        let kind = self.dialect.backend();
        let cells = plan.resolved().filter(|cell| cell.uses(kind)).collect_vec();
        let warnings = self.suspects().filter_map(|(setting, value)| {
            let affected =
                cells.iter().filter(|cell| !setting.only_for_tables || cell.has_tables_on(kind));
            let warning = self.warning(setting, value, &affected.collect_vec(), plan)?;
            Some(message!("labelled", name = kind.name(), what = warning))
        });
        warnings.collect()
    }

    /// The warning about one setting, if its `value` affects any of `cells`.
    fn warning(
        &self,
        about: &Setting,
        value: &str,
        cells: &[&ResolvedCell],
        plan: &Plan,
    ) -> Option<Message> {
        let setting = about.name;
        let locks = || cells.iter().filter(|cell| cell.needs.contains(&self.dialect.backend()));
        let has_row_lock = locks().any(|cell| cell.strategy.is_transaction());

        match about.treatment {
            Treatment::LimitsWaits(unit) => {
                // Clients of a lease poll instead of waiting, so no limit affects them. Only
                // clients of a row lock wait on a table.
                let waits = |cell: &ResolvedCell| {
                    let lock = &cell.strategy;
                    if about.only_for_tables { lock.is_transaction() } else { !lock.lapses() }
                };
                let waiting = locks().filter(|cell| waits(cell));

                let timeout = Period(waiting.map(|cell| cell.lock.patience).max()?);
                let limit = time(value, unit).filter(|limit| *limit < timeout)?;
                Some(message!("sql-setting-limits-waits", setting, limit, timeout))
            }
            Treatment::ClosesSessions(unit) => {
                let length = |cell: &&ResolvedCell| {
                    plan.warmup + cell.measure.unwrap_or(plan.measure) + cell.lock.patience
                };

                let longest = cells.iter().map(length).max()?;
                let limit = time(value, unit).filter(|limit| limit.0 <= longest)?;
                Some(message!("sql-setting-closes-sessions", setting, limit))
            }
            Treatment::AbortsOnTimeout if has_row_lock => {
                Some(message!("sql-setting-aborts", setting, value))
            }
            Treatment::KeepsDeadlocks if has_row_lock => {
                Some(message!("sql-setting-keeps-deadlocks", setting, value))
            }
            Treatment::Isolates if !cells.is_empty() => {
                Some(message!("sql-setting-isolates", setting, value))
            }
            Treatment::LocksPerNode => Some(message!("sql-setting-locks-per-node", setting, value)),
            _ => None,
        }
    }

    /// Names the setting that explains why writes failed with `error`, if one does.
    pub(super) fn blame(&self, error: &ConnectionError) -> Option<String> {
        let code = match error {
            ConnectionError::Server { code, .. } => Some(code.as_str()),
            ConnectionError::Io(_) => None,
        };
        self.suspects().find_map(|(suspect, value)| {
            let setting = suspect.name;
            match (suspect.treatment, code) {
                (Treatment::RejectsWrites(codes), Some(code)) if codes.contains(&code) => {
                    let wanted = suspect.benign.first()?;
                    Some(text!("sql-setting-rejects-writes", setting, value, wanted, error))
                }
                // `invalid_schema_name`.
                (Treatment::HidesSchemas, Some("3F000")) => {
                    Some(text!("sql-setting-hides-schemas", setting, value, error))
                }
                (Treatment::DelaysCommits, None) => {
                    Some(text!("sql-setting-delays-commits", setting, value, error))
                }
                _ => None,
            }
        })
    }
}

/// The time that `value` stands for; `None` for 0, which turns a limit off.
fn time(value: &str, unit: Duration) -> Option<Period> {
    let micros = value.parse::<f64>().ok()? * unit.as_secs_f64() * 1e6;
    let time = Duration::try_from_secs_f64(micros.round() / 1e6).ok()?;
    (!time.is_zero()).then_some(Period(time))
}
