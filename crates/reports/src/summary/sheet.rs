//! Lays a table of the summary out for the terminal.

use itertools::Itertools as _;
use text::grid::{WIDTH, grid, rule};
use textwrap::core::display_width;

/// The text of a table.
pub(crate) struct Sheet {
    pub(crate) head: Vec<String>,
    /// How many columns at its start have words instead of numbers.
    pub(crate) words: usize,
    /// A group with an empty title follows the head directly.
    pub(crate) groups: Vec<(String, Vec<Vec<String>>)>,
}

impl Sheet {
    /// The table, in as many parts as it takes to fit the terminal. Each begins with the strategy.
    pub(crate) fn parts(&self) -> Vec<String> {
        let fits =
            |columns: &[usize]| self.grid(columns).lines().all(|it| display_width(it) <= WIDTH);

        let mut parts: Vec<Vec<usize>> = Vec::new();
        for column in 1..self.head.len() {
            match parts.last_mut() {
                Some(part) if fits(&[&part[..], &[column]].concat()) => part.push(column),
                _ => parts.push(vec![0, column]),
            }
        }
        parts.iter().map(|columns| self.lines(columns).join("\n")).collect()
    }

    /// All groups in one grid with only these `columns`, so that they align.
    fn grid(&self, columns: &[usize]) -> String {
        let names = columns.iter().filter(|at| **at < self.words).count();
        let rows = self.groups.iter().flat_map(|(_, rows)| rows);
        let rows = rows.map(|row| columns.iter().map(|at| row[*at].clone()).collect());
        let head = columns.iter().map(|at| &self.head[*at]).collect_vec();
        grid(&head, &rows.collect_vec(), names)
    }

    /// The lines of that grid, with the titles of the groups.
    fn lines(&self, columns: &[usize]) -> Vec<String> {
        let text = self.grid(columns);
        let mut body = text.lines().map(str::to_owned);
        let mut lines = body.next().into_iter().collect_vec();
        let width = lines.first().map_or(0, |head| display_width(head));
        for (title, rows) in &self.groups {
            lines.extend((!title.is_empty()).then(|| rule(title, width)));
            lines.extend(body.by_ref().take(rows.len()));
        }
        lines
    }
}
