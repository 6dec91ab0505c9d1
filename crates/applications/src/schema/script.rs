//! The files of a unit as one text, whose lines can be traced back to them.

use strategies::net::sql::lexer::Lexer;

#[derive(Default)]
pub(super) struct Script<'a> {
    pub(super) sql: Vec<u8>,
    /// The path of each file, and the number of lines before it.
    files: Vec<(&'a str, usize)>,
}

impl<'a> Script<'a> {
    /// Appends `sql`, which is the file at `path`.
    pub(super) fn push(&mut self, lexer: Lexer, path: &'a str, sql: Vec<u8>) {
        if self.files.is_empty() {
            self.files.push((path, 0));
            self.sql = sql;
            return;
        }

        // A file may end in a comment, and its last statement may lack a semicolon.
        let last = lexer.tokens(&self.sql).filter(|token| token.is_code).last();
        let is_open = last.is_some_and(|token| token.text != b";");
        self.sql.extend(if is_open { "\n;\n" } else { "\n" }.as_bytes());

        self.files.push((path, self.sql.split(|byte| *byte == b'\n').count() - 1));
        self.sql.extend(sql);
    }

    /// The paths of all its files.
    pub(super) fn paths(&self) -> String {
        self.files.iter().map(|(path, _)| *path).collect::<Vec<_>>().join(", ")
    }

    /// The `line` with this number, as `PATH:LINE` of its file.
    pub(super) fn place(&self, line: usize) -> String {
        match self.files.iter().rfind(|(_, before)| *before < line) {
            Some((path, before)) => format!("{path}:{}", line - before),
            None => self.paths(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_stay_apart_and_keep_their_lines() {
        let mut script = Script::default();
        for (path, sql) in [("a", "DO 1 -- open"), ("b", "DO 2;\nDO 3;"), ("c", "DO 4")] {
            script.push(Lexer::MySql, path, sql.into());
        }
        assert_eq!(script.sql, b"DO 1 -- open\n;\nDO 2;\nDO 3;\nDO 4");
        assert_eq!([1, 4, 5].map(|line| script.place(line)), ["a:1", "b:2", "c:1"]);
    }
}
