//! Reads a line of MySQL's `SHOW GRANTS`.

use itertools::Itertools as _;
use strategies::net::sql::lexer::Lexer;
use wildmatch::WildMatchPattern;

/// The privileges that change no stored data. Any other does, also one that a later server adds.
const HARMLESS: [&str; 15] = [
    "BINLOG MONITOR",
    "CREATE TEMPORARY TABLES",
    "LOCK TABLES",
    "PROCESS",
    "REPLICA MONITOR",
    "REPLICATION CLIENT",
    "REPLICATION SLAVE",
    "SELECT",
    "SESSION_VARIABLES_ADMIN",
    "SHOW CREATE ROUTINE",
    "SHOW DATABASES",
    "SHOW VIEW",
    "SHOW_ROUTINE",
    "SLAVE MONITOR",
    "USAGE",
];

/// `LIKE`, with signs that no name has in place of `%` and `_`, so that those can be literal.
type Like = WildMatchPattern<'\u{1}', '\u{2}'>;

/// Privileges on something. It has no part of the line's end, where a password hash may be.
#[derive(Debug, PartialEq)]
pub(super) struct Grant {
    /// Without their columns.
    pub(super) privileges: Vec<String>,
    /// What they are on, as it is written.
    pub(super) target: String,
    pub(super) scope: Scope,
    /// Whether every account has them.
    pub(super) is_public: bool,
}

#[derive(Debug, PartialEq)]
pub(super) enum Scope {
    /// The server, or another account.
    Global,
    /// The databases that match this pattern of `LIKE`.
    Databases(String),
    /// A table or a routine of this database.
    Object(String),
}

impl Grant {
    /// `None` for a line that grants no privilege, such as the grant of a role.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let tokens = Lexer::MySql.tokens(line.strip_prefix("GRANT ")?.as_bytes());
        let tokens = tokens.filter(|token| token.is_code);
        let tokens = tokens.map(|token| String::from_utf8_lossy(token.text)).collect_vec();
        let tokens = tokens.iter().map(|token| &**token).collect_vec();
        let (listed, rest) = tokens.split_at(tokens.iter().position(|token| *token == "ON")?);
        let (target, grantee) =
            rest[1..].split_at(rest[1..].iter().take_while(|it| **it != "TO").count());

        let mut is_column = false;
        let words = listed.iter().filter(|token| {
            let was_column = is_column;
            is_column = **token == "(" || is_column && **token != ")";
            !was_column && !is_column
        });
        let listed = words.copied().collect_vec().join(" ");
        let mut privileges = listed.split(" , ").map(str::to_owned).collect_vec();
        if grantee.windows(2).any(|words| words == ["GRANT", "OPTION"]) {
            privileges.push("GRANT OPTION".to_owned());
        }

        let scope = match target {
            [database, ".", "*"] if *database != "*" => Scope::Databases(unquoted(database)),
            [.., database, ".", _] if *database != "*" => Scope::Object(unquoted(database)),
            _ => Scope::Global,
        };
        let is_keyword = |token: &str| token.starts_with(|sign: char| sign.is_ascii_uppercase());
        let target = target.iter().flat_map(|it| [*it, if is_keyword(it) { " " } else { "" }]);
        let is_public = grantee.get(1) == Some(&"PUBLIC");
        Some(Self { privileges, target: target.collect(), scope, is_public })
    }

    /// Those of its privileges with which something can be changed.
    pub(super) fn changing(&self) -> impl Iterator<Item = &str> {
        self.privileges.iter().map(String::as_str).filter(|name| !HARMLESS.contains(name))
    }

    /// Whether it is on the database `name`, or on something in it.
    pub(super) fn covers(&self, name: &str) -> bool {
        match &self.scope {
            Scope::Global => true,
            // A server may ignore the case of names.
            Scope::Databases(like) => {
                Like::new_case_insensitive(&unescaped(like, '\u{1}', '\u{2}')).matches(name)
            }
            Scope::Object(database) => database.eq_ignore_ascii_case(name),
        }
    }

    /// What it is on, as an entry of `other-databases`. A `_` is taken for itself, because few
    /// administrators escape it.
    pub(super) fn entry(&self) -> String {
        match &self.scope {
            Scope::Global => "*".to_owned(),
            Scope::Databases(like) => unescaped(like, '*', '_'),
            Scope::Object(database) => database.clone(),
        }
    }
}

fn unquoted(token: &str) -> String {
    match token.split_at_checked(1) {
        Some((mark @ ("`" | "\"" | "'"), rest)) => {
            rest.strip_suffix(mark).unwrap_or(rest).replace(&mark.repeat(2), mark)
        }
        _ => token.to_owned(),
    }
}

/// The pattern `like` without its escapes, and with these wildcards for `many` signs and for `one`.
fn unescaped(like: &str, many: char, one: char) -> String {
    let mut signs = like.chars();
    let next = || {
        Some(match signs.next()? {
            '%' => many,
            '_' => one,
            '\\' => signs.next().unwrap_or('\\'),
            sign => sign,
        })
    };
    std::iter::from_fn(next).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grant_has_its_changing_privileges_and_its_databases() {
        for (written, expected) in [
            ("ALL PRIVILEGES ON *.* TO `me`@`%`", "ALL PRIVILEGES; *; a_b axb c"),
            ("SELECT, SHOW VIEW ON *.* TO `me`@`%`", "; *; a_b axb c"),
            ("SHOW_ROUTINE,SET_USER_ID ON *.* TO `me`@`%`", "SET_USER_ID; *; a_b axb c"),
            ("SELECT, DELETE ON `a_b`.* TO `me`@`%`", "DELETE; a_b; a_b axb"),
            (r#"INSERT ON "a\_%".* TO PUBLIC"#, "INSERT; a_*; a_b"),
            ("SELECT (`a`, `b`), UPDATE (`ON`) ON `a_b`.`t` TO r", "UPDATE; a_b; a_b"),
            ("EXECUTE ON PROCEDURE `c`.`p` TO `me`@`%`", "EXECUTE; c; c"),
            ("SELECT ON `c`.* TO `me`@`%` WITH GRANT OPTION", "GRANT OPTION; c; c"),
            ("PROXY ON ''@'%' TO 'me'@'%'", "PROXY; *; a_b axb c"),
        ] {
            let grant = Grant::parse(&format!("GRANT {written}")).unwrap();
            let covered =
                ["a_b", "axb", "c"].into_iter().filter(|name| grant.covers(name)).join(" ");
            let changing = grant.changing().join(", ");
            assert_eq!(format!("{changing}; {}; {covered}", grant.entry()), expected);
        }
        assert_eq!(Grant::parse("GRANT `ON` TO `me`@`%`"), None);
    }
}
