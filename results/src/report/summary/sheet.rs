//! Lays a table of the summary out for the terminal.

use itertools::Itertools as _;
use textwrap::core::display_width;

use crate::text::grid::{WIDTH, grid, rule};

/// The text of a table, with the same fields as `summary::Table`.
pub(crate) struct Sheet {
    pub(in crate::report) head: Vec<String>,
    pub(in crate::report) words: usize,
    pub(in crate::report) blocks: Vec<usize>,
    /// A group with an empty title follows the head directly.
    pub(in crate::report) groups: Vec<(String, Vec<Vec<String>>)>,
}

impl Sheet {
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
            lines.extend((!title.is_empty()).then(|| rule(title, width)));
            lines.extend(body.by_ref().take(rows.len()));
        }
        lines
    }
}
