//! Lays a table of the summary out for the terminal.

use itertools::Itertools as _;
use textwrap::core::display_width;

use crate::report::summary::Table;
use crate::text::grid::{WIDTH, grid, rule};

/// The text of a [`Table`], whose fields it shares.
pub(in crate::report) struct Sheet {
    pub(super) head: Vec<String>,
    pub(super) words: usize,
    pub(super) blocks: Vec<usize>,
    pub(super) groups: Vec<(String, Vec<Vec<String>>)>,
}

impl Sheet {
    pub(in crate::report) fn of(table: &Table<'_>) -> Self {
        let groups = table.groups.iter().map(|(title, rows)| ((*title).to_owned(), rows.clone()));
        Self {
            head: table.head.iter().map(|name| (*name).to_owned()).collect(),
            words: table.words,
            blocks: table.blocks.clone(),
            groups: groups.collect(),
        }
    }

    /// The table, in as many parts as it takes to fit the terminal. Each begins with the strategy.
    pub(in crate::report) fn parts(&self) -> Vec<String> {
        let fits = |columns: &[usize]| display_width(&self.lines(columns)[0]) <= WIDTH;

        let mut parts: Vec<Vec<usize>> = Vec::new();
        let mut columns = 1..self.head.len();
        for length in &self.blocks {
            let block = columns.by_ref().take(*length).collect_vec();
            match parts.last_mut() {
                Some(part) if fits(&[&part[..], &block].concat()) => part.extend(block),
                _ => parts.push([vec![0], block].concat()),
            }
        }
        parts.iter().map(|columns| self.lines(columns).join("\n")).collect()
    }

    /// Like [`Self::parts`], but the title of a single group heads the strategies if it fits there.
    pub(in crate::report) fn compact_parts(&self) -> Vec<String> {
        if let [(title, rows)] = &self.groups[..] {
            let head = [title].into_iter().chain(&self.head[1..]).collect_vec();
            let text = grid(&head, rows, self.words);
            if text.lines().all(|line| display_width(line) <= WIDTH) {
                return vec![text];
            }
        }
        self.parts()
    }

    /// The lines of the table with only these `columns`.
    fn lines(&self, columns: &[usize]) -> Vec<String> {
        let names = columns.iter().filter(|at| **at < self.words).count();

        // Lay out all groups in one grid, so that their columns align, and then insert their titles.
        let rows = self.groups.iter().flat_map(|(_, rows)| rows);
        let rows = rows.map(|row| columns.iter().map(|at| row[*at].clone()).collect());
        let head = columns.iter().map(|at| &self.head[*at]).collect_vec();
        let text = grid(&head, &rows.collect_vec(), names);

        let mut body = text.lines().map(str::to_owned);
        let mut lines = body.next().into_iter().collect_vec();
        let width = lines.first().map_or(0, |head| display_width(head));
        for (title, rows) in &self.groups {
            lines.push(rule(title, width));
            lines.extend(body.by_ref().take(rows.len()));
        }
        lines
    }
}
