//! The users who buy.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::cookies::{Jar, SECRET_MIN, secrets_in_cookies};

/// The variable, and the column, by which the application and its orders know a user.
pub const USER: &str = "user";

/// The variable that has a new random value in each request, unless it is a column.
pub const UUID: &str = "uuid";

/// What the login of a user has left.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct UserSession {
    pub(super) captured: BTreeMap<String, String>,
    pub(super) cookies: Jar,
}

impl UserSession {
    /// Its secret values. Of one such as `Bearer TOKEN`, the last word is also a secret by itself.
    pub fn secrets(&self) -> impl Iterator<Item = String> {
        let captured = self.captured.values();
        let words =
            captured.flat_map(|value| [value, value.rsplit(' ').next().unwrap_or_default()]);
        words.map(str::to_owned).chain(self.cookies.secrets())
    }

    /// Those that look like tokens. A step may also capture an id or an amount.
    pub fn tokens(&self) -> impl Iterator<Item = String> {
        self.secrets()
            .filter(|value| value.len() >= SECRET_MIN && value.contains(char::is_alphabetic))
    }
}

/// The rows of a users file. Without one there are no columns, and a user is a number.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Users {
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The values of each user. All but [`USER`] are secrets.
    pub rows: Vec<Vec<String>>,
    /// How many users take turns, if there is no file and each must log in.
    #[serde(default)]
    pub pool: Option<u64>,
    /// For each buyer who has logged in: one session for all instances, or one for each.
    #[serde(default)]
    pub sessions: BTreeMap<u32, Vec<UserSession>>,
}

impl std::fmt::Debug for Users {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} users with {:?}", self.rows.len(), self.columns)
    }
}

impl Users {
    /// How many different users there are.
    pub fn count(&self) -> u64 {
        if self.rows.is_empty() {
            self.pool.unwrap_or(i32::MAX as u64)
        } else {
            self.rows.len() as u64
        }
    }

    /// The position of the column `name`, which may be in another letter case.
    pub fn column(&self, name: &str) -> Option<usize> {
        let exact = self.columns.iter().position(|column| column == name);
        exact.or_else(|| self.columns.iter().position(|column| column.eq_ignore_ascii_case(name)))
    }

    /// The session of `buyer` with `instance`.
    pub(super) fn session(&self, buyer: u32, instance: u8) -> Option<&UserSession> {
        self.sessions.get(&buyer)?.iter().cycle().nth(instance.into())
    }

    /// The number of the buyer with this index, from 1. The users of a file are used again and
    /// again.
    pub fn buyer(&self, index: u64) -> u32 {
        u32::try_from(index % self.count() + 1).unwrap_or(u32::MAX)
    }

    /// The value of the variable `name` for `buyer`.
    pub fn value(&self, buyer: u32, name: &str) -> Cow<'_, str> {
        match self.column(name).and_then(|column| self.rows.get(buyer as usize - 1)?.get(column)) {
            Some(value) => value.into(),
            None if name == UUID => uuid::Uuid::new_v4().to_string().into(),
            None => buyer.to_string().into(),
        }
    }

    /// The value of `user` for each of `buyers`; none without a file.
    pub fn names(&self, buyers: impl Iterator<Item = u32>) -> BTreeMap<u32, String> {
        let mut names = BTreeMap::new();
        for buyer in buyers.take_while(|_| !self.rows.is_empty()) {
            names.entry(buyer).or_insert_with(|| self.value(buyer, USER).into_owned());
        }
        names
    }

    /// The secret values of all users.
    pub fn secrets(&self) -> impl Iterator<Item = String> {
        let cells = self.rows.iter().flat_map(|row| self.columns.iter().zip(row));
        let values = cells.filter(|(column, _)| *column != USER).map(|(_, value)| value);
        let of_rows = values.flat_map(|value| {
            // A cell may be a whole `Cookie` header.
            let cookies = if value.contains('=') { secrets_in_cookies(value) } else { Vec::new() };
            cookies.into_iter().chain([value.clone()])
        });
        of_rows.chain(self.sessions.values().flatten().flat_map(UserSession::secrets))
    }
}
