//! The options that prepare the servers of an application.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One value, or a list of them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected one such value, or a list of them")]
#[schemars(inline)]
pub enum Several<T> {
    Many(Vec<T>),
    One(T),
}

impl<T> Several<T> {
    /// The values of `option`.
    pub fn of(option: Option<&Self>) -> &[T] {
        match option {
            None => &[],
            Some(Self::Many(all)) => all,
            Some(Self::One(one)) => std::slice::from_ref(one),
        }
    }
}

/// One entry of `schema`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, deny_unknown_fields)]
pub enum SchemaStep {
    /// A SQL file, or a directory of migrations.
    Path(String),
    /// A program, such as a migration tool.
    Command {
        /// The program and its arguments, with the variables and the environment of an instance.
        command: Vec<String>,
    },
    /// A Redis command.
    Redis {
        /// Its words.
        redis: String,
    },
}

/// The database and the account that an application has in its source.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Database {
    /// The name of the database. Default: that of the schema, or of the server.
    pub name: Option<String>,
    /// The user. Default: `root` on MySQL, and `lockbench` on PostgreSQL.
    pub user: Option<String>,
    /// The password, as `${NAME}`. Default: one that lockbench chooses if a variable asks for it, or else none.
    pub password: Option<String>,
}
