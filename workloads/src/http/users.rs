//! The users who send requests, their variables, and the sessions of their logins.
//!
//! A user has a *number*, counted from 1, which is also their row in the users file if there is
//! one. The load counts users by an *index* without an upper limit, and `Users::number` wraps an
//! index around to a number.

use std::borrow::Cow;
use std::collections::BTreeMap;

use history::http::request::HttpRequest;
use serde::{Deserialize, Serialize};
use strategies::net::pseudonyms::pseudonym;

use super::cookies::{Jar, SECRET_LENGTH_MIN, secrets_in_cookies};

/// The variable, and the column of a users file, by which the application knows a user.
pub const USER: &str = "user";

/// The variable that has a new random value in each request, unless a column has this name.
pub const UUID: &str = "uuid";

/// What a user has received from a login or from steps, and sends with later requests.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct UserSession {
    /// The values of `capture`, by the name of their variable.
    pub(super) captured: BTreeMap<String, String>,
    pub(super) cookies: Jar,
}

impl UserSession {
    /// All captured values, and the secrets in the cookies. The last word of a value such as
    /// `Bearer TOKEN` is also a secret by itself.
    pub fn secrets(&self) -> impl Iterator<Item = String> {
        let captured = self.captured.values().flat_map(|value| {
            let last_word = value.rsplit(' ').next().unwrap_or_default();
            [value.as_str(), last_word]
        });
        captured.map(str::to_owned).chain(self.cookies.secrets())
    }

    /// The secrets that look like tokens. A step may also capture an id or an amount, which should
    /// stay readable.
    pub fn tokens(&self) -> impl Iterator<Item = String> {
        self.secrets()
            .filter(|value| value.len() >= SECRET_LENGTH_MIN && value.contains(char::is_alphabetic))
    }
}

/// The users of a trial. Without a users file there are no columns or rows, and a user is just a
/// number.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Users {
    /// The names of the columns.
    pub columns: Vec<String>,
    /// One row for each user. Reports show no value: see [`Self::shown`] and [`Self::secrets`].
    pub rows: Vec<Vec<String>>,
    /// How many users take turns if there is no file and each must log in; `None` for no limit.
    #[serde(default)]
    pub pool: Option<u64>,
    /// The sessions of each user who has logged in, by the user's number: either one for all
    /// instances, or one for each instance.
    #[serde(default)]
    pub sessions: BTreeMap<u32, Vec<UserSession>>,
}

// The rows and the sessions are secrets, and must not be printed.
impl std::fmt::Debug for Users {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} users with {:?}", self.rows.len(), self.columns)
    }
}

impl Users {
    /// The number of different users.
    pub fn count(&self) -> u64 {
        if self.rows.is_empty() {
            self.pool.unwrap_or(i32::MAX as u64)
        } else {
            self.rows.len() as u64
        }
    }

    /// The position of the column `name`. An exact match takes precedence over one in another
    /// letter case.
    pub fn column(&self, name: &str) -> Option<usize> {
        let exact = self.columns.iter().position(|column| column == name);
        exact.or_else(|| self.columns.iter().position(|column| column.eq_ignore_ascii_case(name)))
    }

    /// The session with which the user of `request` is logged in at its instance.
    pub(super) fn session_for(&self, request: &HttpRequest) -> Option<&UserSession> {
        let sessions = self.sessions.get(&request.user)?;
        // A single session serves all instances.
        sessions.iter().cycle().nth(request.instance.into())
    }

    /// The number of the user with this `index`. After the last user, the first comes again.
    pub fn number(&self, index: u64) -> u32 {
        u32::try_from(index % self.count() + 1).unwrap_or(u32::MAX)
    }

    /// The value of the variable `name` for `user`. If no column has that name, `uuid` is a new
    /// random value, and any other variable is the user's number.
    pub fn value(&self, user: u32, name: &str) -> Cow<'_, str> {
        match self.cell(user, name) {
            Some(value) => value.into(),
            None if name == UUID => uuid::Uuid::new_v4().to_string().into(),
            None => user.to_string().into(),
        }
    }

    fn cell(&self, user: u32, column_name: &str) -> Option<&String> {
        let column = self.column(column_name)?;
        self.rows.get(user as usize - 1)?.get(column)
    }

    /// What reports show in place of the variable `user`.
    pub fn shown(&self, user: u32) -> String {
        let value = self.value(user, USER);
        pseudonym(user, &value).unwrap_or_else(|| value.into_owned())
    }

    /// The values in the column `user`, in the order of the rows.
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        let column = self.column(USER);
        self.rows.iter().filter_map(move |row| Some(row.get(column?)?.as_str()))
    }

    /// Maps each of `users` to [`Self::shown`]. Empty without a users file.
    pub fn names(&self, users: impl Iterator<Item = u32>) -> BTreeMap<u32, String> {
        let mut names = BTreeMap::new();
        if self.rows.is_empty() {
            return names;
        }

        for user in users {
            names.entry(user).or_insert_with(|| self.shown(user));
        }
        names
    }

    /// The secrets of all users: every column but `user`, and the contents of their sessions.
    pub fn secrets(&self) -> impl Iterator<Item = String> {
        let in_rows = self
            .rows
            .iter()
            .flat_map(|row| self.columns.iter().zip(row))
            .filter(|(column, _)| *column != USER)
            .flat_map(|(_, cell)| secrets_in_cell(cell));
        let in_sessions = self.sessions.values().flatten().flat_map(UserSession::secrets);
        in_rows.chain(in_sessions)
    }
}

/// The `cell` itself and, because it may be a whole `Cookie` header, the secrets in its cookies.
fn secrets_in_cell(cell: &str) -> Vec<String> {
    let mut secrets = if cell.contains('=') { secrets_in_cookies(cell) } else { Vec::new() };
    secrets.push(cell.to_owned());
    secrets
}
