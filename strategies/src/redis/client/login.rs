//! Authentication and database selection for a Redis connection.

use redis::{RedisConnectionInfo, RedisResult};

use crate::redis::client::connection::Connection;

/// Credentials and database number.
pub(crate) struct Login {
    user: Option<String>,
    pub(crate) password: Option<String>,
    database: i64,
}

impl Login {
    /// Reads the login from a parsed address.
    pub(crate) fn of(info: &RedisConnectionInfo) -> Self {
        Self {
            user: info.username().map(str::to_owned),
            password: info.password().map(str::to_owned),
            database: info.db(),
        }
    }

    /// Authenticates, selects the database and sends `PING`.
    pub(crate) async fn greet(&self, connection: &Connection) -> RedisResult<()> {
        if let Some(password) = &self.password {
            let mut auth = redis::cmd("AUTH");
            if let Some(user) = &self.user {
                auth.arg(user);
            }
            connection.query::<()>(auth.arg(password)).await?;
        }
        if self.database != 0 {
            connection.query::<()>(redis::cmd("SELECT").arg(self.database)).await?;
        }
        match connection.query(&redis::cmd("PING")).await {
            // An ACL may deny PING and still allow the lock's commands.
            Err(error) if error.code() == Some("NOPERM") => Ok(()),
            answer => answer,
        }
    }
}

impl std::fmt::Debug for Login {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Login").field("database", &self.database).finish_non_exhaustive()
    }
}
