//! Removes the sections of a file that undo its migration. Some tools keep these in the same file,
//! after a marker comment.

use std::sync::LazyLock;

use regex::bytes::Regex;

/// The lines that begin such a section in goose, sql-migrate, dbmate, `MyBatis` Migrations, tern
/// and Play.
const DOWN: &str = r"(?i-u)^(--\s*(\+goose\s+down|\+migrate\s+down|migrate:down|//\s*@undo)\b|---- create above / drop below ----|(--|#).*!Downs)";

/// The lines that end such a section. sql-migrate takes its sections in any order, and dbmate takes
/// several pairs.
const UP: &str = r"(?i-u)^(--\s*(\+goose\s+up|\+migrate\s+up|migrate:up)\b|(--|#).*!Ups)";

static MARKS: LazyLock<[Regex; 2]> =
    LazyLock::new(|| [DOWN, UP].map(|mark| Regex::new(mark).expect("the patterns are constants")));

/// Empties the lines of `sql` that undo a migration, and those that mark a section. All lines keep
/// their numbers.
pub(super) fn remove_down_sections(sql: &mut Vec<u8>) {
    let [down, up] = &*MARKS;
    let mut is_down = false;
    let mut read = 0;
    let mut written = 0;

    // A dump may be large, so its lines move within the same buffer.
    while read < sql.len() {
        let length = std::io::BufRead::skip_until(&mut &sql[read..], b'\n').unwrap_or_default();
        let end = read + length;
        let line = sql[read..end].trim_ascii();
        let is_comment = line.starts_with(b"--") || line.starts_with(b"#");
        let ends_section = is_comment && up.is_match(line);
        if is_comment && down.is_match(line) {
            is_down = true;
        } else if ends_section {
            is_down = false;
        }

        // Of a removed line, only the line break is kept.
        let kept = if !is_down && !ends_section {
            read
        } else if sql[end - 1] == b'\n' {
            end - 1
        } else {
            end
        };
        sql.copy_within(kept..end, written);
        written += end - kept;
        read = end;
    }
    sql.truncate(written);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(text: &str) -> String {
        let mut sql = text.into();
        remove_down_sections(&mut sql);
        String::from_utf8(sql).unwrap()
    }

    #[test]
    fn the_down_section_of_each_tool_is_removed() {
        for mark in [
            "-- +goose Down",
            "--+goose down",
            "-- +migrate Down notransaction",
            "--migrate:down transaction:false",
            "-- //@UNDO",
            "---- create above / drop below ----",
            "# --- !Downs",
        ] {
            assert_eq!(kept(&format!("up;\r\n{mark}\r\ndown;")), "up;\r\n\n", "{mark}");
        }
    }

    #[test]
    fn a_later_up_section_stays_on_its_line() {
        assert_eq!(kept("-- +migrate Down\ndown;\n-- +migrate Up\nup;\n"), "\n\n\nup;\n");
        let others = "-- +goose downtime\n-- scale down\nINSERT INTO t VALUES ('-- migrate:down');";
        assert_eq!(kept(others), others);
    }
}
