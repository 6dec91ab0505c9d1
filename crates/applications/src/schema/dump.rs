//! A SQL file, and what it assumes of the server that it was dumped from. Adapting a file to
//! another server never changes its rows or its line numbers.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::BufRead as _;
use std::ops::Range;
use std::path::Path;

use anyhow::Result;
use regex::bytes::{Captures, Regex};
use replay::encoding::decode;
use strategies::net::protocol::MYSQL;
use strategies::sql::dialect::Dialect;

use crate::files::{check_size, read};
use crate::schema::sections::remove_down_sections;

const BYTES_MAX: u64 = 2 << 30;

/// The number of bytes at the start of a dump in which its character set is looked for.
const HEADER: usize = 2048;

const SYSTEM_DATABASES: [&str; 3] = [MYSQL.product, "sys", "template1"];

/// What only the original server or its own client accepts.
const MYSQL_ORIGIN: &str = r"^/\*M?!999999\\-.*\*/|^SET @@GLOBAL.GTID_PURGED[^;]*;|\bDEFINER ?= ?`[^`]*`@`[^`]*`|NO_AUTO_CREATE_USER,|,NO_AUTO_CREATE_USER";
const POSTGRES_ORIGIN: &str =
    r"^\\(un)?restrict .*|^SET (transaction_timeout|default_table_access_method) .*";

pub(crate) struct Dump {
    pub(crate) path: String,
    pub(super) bytes: Vec<u8>,
    /// The runs of lines that have no rows.
    definitions: Vec<Range<usize>>,
}

/// Compiles `text` to match bytes, line by line and in any letter case.
fn pattern(text: &str) -> Regex {
    Regex::new(&format!("(?im-u){text}")).expect("the patterns are constants")
}

/// The runs of lines in `sql` that are not rows of an `INSERT` or a `COPY`.
fn find_definitions(sql: &[u8]) -> Vec<Range<usize>> {
    let mut definitions = Vec::<Range<usize>>::new();
    let mut rest = sql;
    let mut is_copying = false;
    while !rest.is_empty() {
        let start = sql.len() - rest.len();
        let end = start + rest.skip_until(b'\n').unwrap_or_default();
        let line = sql[start..end].trim_ascii();

        if is_copying {
            is_copying = line != b"\\.";
            continue;
        }
        if line.starts_with(b"(") || line.starts_with(b"INSERT") || line.starts_with(b"insert") {
            continue;
        }

        is_copying = line.starts_with(b"COPY ") && line.ends_with(b"FROM stdin;");
        match definitions.last_mut() {
            Some(last) if last.end == start => last.end = end,
            _ => definitions.push(start..end),
        }
    }
    definitions
}

/// Matches what must be removed from a dump: whatever ties it to its original server, and the
/// statements that create or drop the database that lockbench has `created`.
fn unwanted_pattern(dialect: Dialect, created: Option<&str>) -> Regex {
    let (origin, kind) = if dialect == Dialect::MySql {
        (MYSQL_ORIGIN, "DATABASE|SCHEMA")
    } else {
        (POSTGRES_ORIGIN, "DATABASE")
    };
    let creation = created.map(|name| format!(r#"|(?:/\*!\d+ )?\b(?:CREATE|DROP) (?:{kind}) +(?:/\*.*?\*/ |IF (?:NOT )?EXISTS +)?[`"]?(?u:{})(?:[`"\s][^;]*)?;"#, regex::escape(name)));
    pattern(&format!("{origin}{}", creation.unwrap_or_default()))
}

impl Dump {
    /// Fails if the file at `path` is too large, without reading it.
    pub(crate) fn check_size(path: &Path) -> Result<()> {
        check_size(&path.display().to_string(), BYTES_MAX)
    }

    pub(crate) fn read(path: &Path) -> Result<Self> {
        let path = path.display().to_string();
        Ok(Self::new(read(&path, "schema", BYTES_MAX)?, path))
    }

    fn new(mut bytes: Vec<u8>, path: String) -> Self {
        // A dump that declares its character set may have binary values, which no decoding would
        // keep.
        if bytes.starts_with("\u{feff}".as_bytes()) {
            bytes.drain(..3);
        } else if !pattern("SET (NAMES|client_encoding)")
            .is_match(&bytes[..HEADER.min(bytes.len())])
            && let Cow::Owned(text) = decode(&bytes)
        {
            bytes = text.into();
        }
        remove_down_sections(&mut bytes);

        let definitions = find_definitions(&bytes);
        Self { path, bytes, definitions }
    }

    /// The first group of each match of `text` among its definitions.
    fn find(&self, text: &str) -> Vec<String> {
        let pattern = pattern(text);
        let matches = self
            .definitions
            .iter()
            .flat_map(|lines| pattern.captures_iter(&self.bytes[lines.clone()]));
        matches.map(|groups| String::from_utf8_lossy(&groups[1]).into()).collect()
    }

    /// The last database that the file switches to, other than a system database.
    pub(super) fn used_database(&self) -> Option<String> {
        let names = self.find(r#"(?:(?:^|;)[ \t]*USE\b|^\\c(?:onnect)? (?:.*dbname=')?)[ `"]*([^\s`"';]+)[`"' ]*(?:;|\r?$)"#);
        names.into_iter().rfind(|name| !SYSTEM_DATABASES.contains(&&**name))
    }

    /// The database that its header names.
    pub(super) fn source_database(&self, dialect: Dialect) -> Option<String> {
        let navicat = if dialect == Dialect::MySql { "Schema" } else { "Catalog" };
        self.find(&format!(
            r"^(?:-- Host: .* Database| ?Source (?:Database|{navicat}) *): ([\w-]+)\r?$"
        ))
        .pop()
    }

    /// The PostgreSQL roles that own something or get privileges, as they are written.
    pub(super) fn named_roles(&self) -> Vec<String> {
        self.find(r#"(?:\bOWNER TO|\bGRANT .* TO|\bREVOKE .* FROM) ("[^"]+"|\w+)"#)
    }

    pub(super) fn created_roles(&self) -> Vec<String> {
        self.find(r#"\bCREATE (?:ROLE|USER) ("[^"]+"|\w+)"#)
    }

    /// The MySQL users that it creates, without their hosts.
    pub(super) fn created_users(&self) -> Vec<String> {
        self.find(r#"\bCREATE USER\s+['"`]?([\w-]+)"#)
    }

    /// Whether the file has a MySQL routine without `DELIMITER`. A server accepts that, but the
    /// command-line client would split the routine at its semicolons.
    pub(super) fn has_bare_routine(&self) -> bool {
        !self
            .find(r"\bCREATE\b[^;]*\b(PROCEDURE|FUNCTION|TRIGGER|EVENT)\b[^;]*\bBEGIN\b")
            .is_empty()
            && self.find(r"^\s*(DELIMITER)\s").is_empty()
    }

    /// The text for a server with these `collations`, on which lockbench may have `created` a
    /// database.
    pub(super) fn adapted(
        &self,
        dialect: Dialect,
        collations: &BTreeSet<String>,
        created: Option<&str>,
    ) -> Vec<u8> {
        let is_mysql = dialect == Dialect::MySql;
        let unwanted = unwanted_pattern(dialect, created);
        let collation = pattern(r"\b(utf8(?:mb4)?)(?:mb3)?_(?:\w+_)?(ci|cs|bin)\b");

        // What is removed leaves its line breaks, so that errors name the right line.
        let only_line_breaks = |found: &Captures<'_>| {
            found[0].iter().copied().filter(|byte| *byte == b'\n').collect::<Vec<_>>()
        };
        // A collation that the server lacks is replaced with a basic one of the same character set.
        let known_collation = |found: &Captures<'_>| {
            let name = String::from_utf8_lossy(&found[0]).to_lowercase();
            if !is_mysql
                || collations.contains(&name)
                || collations.contains(&name.replace("utf8_", "utf8mb3_"))
            {
                return found[0].to_vec();
            }
            [&found[1], if name.ends_with("ci") { b"_general_ci" } else { b"_bin" }].concat()
        };

        let mut adapted = Vec::with_capacity(self.bytes.len());
        let mut copied = 0;
        for lines in &self.definitions {
            let kept = unwanted.replace_all(&self.bytes[lines.clone()], only_line_breaks);
            adapted.extend_from_slice(&self.bytes[copied..lines.start]);
            adapted.extend_from_slice(&collation.replace_all(&kept, known_collation));
            copied = lines.end;
        }
        adapted.extend_from_slice(&self.bytes[copied..]);
        adapted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dump(text: &str) -> Dump {
        Dump::new(text.into(), String::new())
    }

    #[test]
    fn a_dump_may_be_in_utf16() {
        let bytes = "\u{feff}USE shop;".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(Dump::new(bytes, String::new()).bytes, b"USE shop;");
    }

    #[test]
    fn the_database_is_found_in_statements_and_headers() {
        for text in [
            "USE `a-b`;\r\nUSE mysql;",
            "CREATE DATABASE x; use a-b;\nSELECT 1 FROM t\nUSE INDEX (i);",
            "\\connect -reuse-previous=on \"dbname='a-b'\"",
            "\\c a-b\nCOPY t FROM stdin;\nUSE c;\n\\.\n",
        ] {
            assert_eq!(dump(text).used_database().unwrap(), "a-b", "{text}");
        }
        for text in ["-- Host: db    Database: shop\n", "/*\r\n Source Schema         : shop\r\n*/"]
        {
            assert_eq!(dump(text).source_database(Dialect::MySql).unwrap(), "shop");
        }
    }

    #[test]
    fn only_what_ties_a_dump_to_its_server_changes() {
        let rows = "INSERT INTO t VALUES ('utf8mb4_0900_ai_ci'),\n('DEFINER=`a`@`b`');\nCREATE DATABASE shop2;\n";
        let text = format!(
            "SET @@GLOBAL.GTID_PURGED='a,\nb';\nCREATE DATABASE `shop`;\nutf8mb4_0900_as_cs utf8mb4_uca1400_ai_ci utf8_unicode_ci\n{rows}-- +goose Down\nDROP TABLE t;"
        );
        let adapted = dump(&text).adapted(
            Dialect::MySql,
            &["utf8mb3_unicode_ci".to_owned()].into(),
            Some("shop"),
        );
        assert_eq!(
            String::from_utf8(adapted).unwrap(),
            format!("\n\n\nutf8mb4_bin utf8mb4_general_ci utf8_unicode_ci\n{rows}\n")
        );
    }
}
