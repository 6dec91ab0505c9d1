//! The users who buy.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The variable, and the column, by which the application and its orders know a user.
pub const USER: &str = "user";

/// The rows of a users file. Without one there are no columns, and a user is a number.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Users {
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The values of each user. All but [`USER`] are secrets.
    pub rows: Vec<Vec<String>>,
}

impl std::fmt::Debug for Users {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} users with {:?}", self.rows.len(), self.columns)
    }
}

impl Users {
    /// The number of the buyer with this index, from 1. The users of a file are used again and
    /// again.
    pub fn buyer(&self, index: u64) -> u32 {
        let count = if self.rows.is_empty() { i32::MAX as u64 } else { self.rows.len() as u64 };
        u32::try_from(index % count + 1).unwrap_or(u32::MAX)
    }

    /// The value of the variable `name` for `buyer`.
    pub fn value(&self, buyer: u32, name: &str) -> Cow<'_, str> {
        let (row, column) = (buyer as usize - 1, self.columns.iter().position(|it| it == name));
        let value = column.and_then(|column| self.rows.get(row)?.get(column));
        value.map_or_else(|| buyer.to_string().into(), |it| it.as_str().into())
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
    pub fn secrets(&self) -> impl Iterator<Item = &String> {
        let cells = self.rows.iter().flat_map(|row| self.columns.iter().zip(row));
        cells.filter(|(column, _)| *column != USER).map(|(_, value)| value)
    }
}
