//! The settings of SQL servers that bear on a run, and what lockbench does about each.
//!
//! A test gives each one its `hostile` value on a real server, and requires its name in
//! `docs/reference/servers.md`.

use std::time::Duration;

use self::Treatment::{
    AbortsOnTimeout, ClosesSessions, DelaysCommits, Harmless, HidesSchemas, Isolates,
    KeepsDeadlocks, LimitsWaits, LocksPerNode, Overridden, ReadOnly, Recorded, RejectsWrites,
};

/// A server variable. Not every product or version has it.
#[derive(Debug, Clone, Copy)]
pub struct Setting {
    /// Its name on the server.
    pub name: &'static str,
    /// A value, as the server shows it, that would spoil or mislead a run that ignored it.
    pub hostile: &'static str,
    /// What lockbench does about it.
    pub treatment: Treatment,
    /// The values that have no such effect, as the server shows them.
    pub benign: &'static [&'static str],
    /// Whether it matters only to a run that has tables.
    pub only_for_tables: bool,
    /// The value that sessions give it, if they do.
    session_value: Option<&'static str>,
    /// The start of a comment that only the MySQL servers with this variable execute.
    #[cfg_attr(not(feature = "mysql"), allow(dead_code, reason = "only MySQL has such comments"))]
    gate: Option<&'static str>,
}

/// What lockbench does about a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Treatment {
    /// The statements do not depend on it.
    Harmless,
    /// It is a property of the server under test, which is saved with the results.
    Recorded,
    /// Sessions set it.
    Overridden,
    /// A time limit in this unit. Sessions lift it, and a warning names one that would cut an
    /// acquire short.
    LimitsWaits(Duration),
    /// A time in this unit after which the server closes a session. It is a safety net that a
    /// scenario may be testing, so it stays, and a warning names one that a trial can reach.
    ClosesSessions(Duration),
    /// A lock timeout rolls back the transaction. Sessions allow for that, and a warning names it.
    AbortsOnTimeout,
    /// A warning says that only a timeout ends a deadlock.
    KeepsDeadlocks,
    /// The level of transactions that choose none. A warning names an unusual one.
    Isolates,
    /// A warning says that the nodes of the cluster do not share locks.
    LocksPerNode,
    /// The server is a replica, and the preflight refuses it.
    ReadOnly,
    /// It is named if the preflight's writes fail with one of these error codes.
    RejectsWrites(&'static [&'static str]),
    /// It is named if the preflight finds no schema for its table.
    HidesSchemas,
    /// It is named if the preflight's commit gets no reply.
    DelaysCommits,
}

const SECOND: Duration = Duration::from_secs(1);
const MILLISECOND: Duration = Duration::from_millis(1);

const MARIADB: &str = "/*M!";
const MYSQL_5_7: &str = "/*!50708";

const OFF: &[&str] = &["OFF"];

const fn setting(name: &'static str, hostile: &'static str, treatment: Treatment) -> Setting {
    Setting {
        name,
        hostile,
        treatment,
        benign: &[],
        only_for_tables: false,
        session_value: None,
        gate: None,
    }
}

impl Setting {
    const fn set_to(self, value: &'static str) -> Self {
        Self { session_value: Some(value), ..self }
    }

    const fn on(self, gate: &'static str) -> Self {
        Self { gate: Some(gate), ..self }
    }

    const fn unless(self, benign: &'static [&'static str]) -> Self {
        Self { benign, ..self }
    }

    const fn for_tables(self) -> Self {
        Self { only_for_tables: true, ..self }
    }

    /// Whether lockbench's sessions replace the server's value.
    pub const fn is_set_by_sessions(&self) -> bool {
        self.session_value.is_some()
    }

    /// `name = value`, if sessions set it.
    #[cfg(any(feature = "mysql", feature = "postgres"))]
    pub(crate) fn assignment(&self) -> Option<String> {
        Some(format!("{} = {}", self.name, self.session_value?))
    }
}

pub(crate) const MYSQL: &[Setting] = &[
    // Transactions.
    setting("autocommit", "OFF", Overridden).set_to("1"),
    setting("completion_type", "CHAIN", Overridden).set_to("'NO_CHAIN'"),
    setting("unique_checks", "OFF", Overridden).set_to("1"),
    setting("transaction_isolation", "SERIALIZABLE", Isolates).unless(USUAL_LEVELS).for_tables(),
    setting("tx_isolation", "READ-UNCOMMITTED", Isolates).unless(USUAL_LEVELS).for_tables(),
    setting("innodb_snapshot_isolation", "ON", Recorded),
    setting("innodb_rollback_on_timeout", "ON", AbortsOnTimeout).unless(OFF).for_tables(),
    setting("innodb_deadlock_detect", "OFF", KeepsDeadlocks).unless(&["ON"]).for_tables(),
    // Waits. The client has its own timeout for every request.
    setting("innodb_lock_wait_timeout", "1", LimitsWaits(SECOND)).set_to("31536000").for_tables(),
    setting("max_execution_time", "1000", LimitsWaits(MILLISECOND)).set_to("0").on(MYSQL_5_7),
    setting("max_statement_time", "1", LimitsWaits(SECOND)).set_to("0").on(MARIADB),
    setting("lock_wait_timeout", "1", Overridden).set_to("86400"),
    // Idle sessions.
    setting("wait_timeout", "2", ClosesSessions(SECOND)),
    setting("idle_transaction_timeout", "2", ClosesSessions(SECOND)).for_tables(),
    setting("idle_readonly_transaction_timeout", "2", ClosesSessions(SECOND)).for_tables(),
    setting("idle_write_transaction_timeout", "2", ClosesSessions(SECOND)).for_tables(),
    setting("interactive_timeout", "1", Harmless),
    // Syntax and results. `SET NAMES` overrides the character sets of the connection.
    setting("sql_mode", "ORACLE", Overridden).set_to("'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'"),
    setting("sql_select_limit", "0", Overridden).set_to("18446744073709551615"),
    setting("max_join_size", "1", Overridden).set_to("18446744073709551615"),
    setting("init_connect", "SET character_set_results = utf16, autocommit = 0", Harmless),
    setting("character_set_server", "gbk", Harmless),
    setting("time_zone", "+08:00", Harmless),
    setting("sql_safe_updates", "ON", Harmless),
    setting("auto_increment_increment", "7", Harmless),
    // Tables.
    setting("default_storage_engine", "MyISAM", Harmless),
    setting("sql_require_primary_key", "ON", Harmless),
    setting("innodb_force_primary_key", "ON", Harmless),
    setting("enforce_storage_engine", "MyISAM", RejectsWrites(&["1286", "1290"]))
        .unless(&["InnoDB", ""]),
    setting("transaction_read_only", "ON", RejectsWrites(&["1792"])).unless(OFF),
    setting("tx_read_only", "ON", RejectsWrites(&["1792"])).unless(OFF),
    // Durability and replication.
    setting("innodb_flush_log_at_trx_commit", "0", Recorded),
    setting("log_bin", "ON", Recorded),
    setting("sync_binlog", "0", Recorded),
    setting("enforce_gtid_consistency", "ON", Harmless),
    setting("gtid_strict_mode", "ON", Harmless),
    setting("binlog_format", "STATEMENT", RejectsWrites(&["1665"])).unless(&["ROW", "MIXED"]),
    setting("read_only", "ON", ReadOnly).unless(OFF),
    setting("innodb_read_only", "ON", ReadOnly).unless(OFF),
    setting("wsrep_on", "ON", LocksPerNode).unless(OFF),
    setting("group_replication_single_primary_mode", "OFF", LocksPerNode).unless(&["ON"]),
];

const USUAL_LEVELS: &[&str] = &["REPEATABLE-READ", "READ-COMMITTED"];

pub(crate) const POSTGRES: &[Setting] = &[
    // Transactions.
    setting("default_transaction_isolation", "serializable", Isolates)
        .unless(&["read committed", "read uncommitted"])
        .for_tables(),
    setting("default_transaction_read_only", "on", RejectsWrites(&["25006"])).unless(&["off"]),
    setting("default_transaction_deferrable", "on", Harmless),
    // Waits.
    setting("statement_timeout", "1000", LimitsWaits(MILLISECOND)).set_to("0"),
    setting("lock_timeout", "1", LimitsWaits(MILLISECOND)).set_to("0"),
    setting("deadlock_timeout", "60000", Recorded),
    // Idle sessions.
    setting("idle_session_timeout", "2000", ClosesSessions(MILLISECOND)),
    setting("idle_in_transaction_session_timeout", "2000", ClosesSessions(MILLISECOND)),
    setting("transaction_timeout", "2000", ClosesSessions(MILLISECOND)),
    // Syntax and results.
    setting("standard_conforming_strings", "off", Harmless),
    setting("client_encoding", "GBK", Harmless),
    setting("TimeZone", "CST-8", Harmless),
    setting("DateStyle", "German", Harmless),
    setting("search_path", "nowhere", HidesSchemas),
    // Durability and replication.
    setting("fsync", "off", Recorded),
    setting("synchronous_commit", "remote_apply", Recorded),
    setting("synchronous_standby_names", "absent", DelaysCommits).unless(&[""]),
];

/// The one statement with which a MySQL session sets what it depends on.
#[cfg(feature = "mysql")]
pub(crate) fn mysql_assignments() -> String {
    let assignments = MYSQL.iter().filter_map(|setting| {
        let assignment = setting.assignment()?;
        Some(match setting.gate {
            Some(gate) => format!(" {gate} , {assignment} */"),
            None => format!(", {assignment}"),
        })
    });
    format!("SET NAMES utf8mb4{}", assignments.collect::<String>())
}
