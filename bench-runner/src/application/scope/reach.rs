//! What a statement reaches besides the current database, and where it is written.

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Target {
    /// The statement selects or changes this database. `*` stands for all, and for one that cannot
    /// be known.
    Database(String),
    /// psql runs this file, whose path may be relative to the including one.
    File { path: String, is_relative: bool },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Reach {
    /// The line of the statement, from 1.
    pub(super) line: usize,
    pub(super) target: Target,
}
