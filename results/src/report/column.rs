//! A column of the matrix: what it is called, what it means, and what it shows of a cell.

use crate::history::verdict::ViolationKind;
use crate::run::CellResult;
use crate::run::wording::NO_DATA;

/// One place of the table, line by line.
pub(crate) type Lines = Vec<String>;

/// A column of the matrix.
#[derive(Clone, Copy)]
pub(crate) struct Column {
    /// Its head, which may have several lines. A soft hyphen ends a line within a word.
    pub(crate) head: &'static str,
    /// What it shows, for the legend and for `lockbench explain`.
    pub(crate) meaning: &'static str,
    /// What it shows of a cell.
    pub(crate) show: fn(&CellResult) -> Lines,
}

impl Column {
    pub(crate) const fn new(
        head: &'static str,
        meaning: &'static str,
        show: fn(&CellResult) -> Lines,
    ) -> Self {
        Self { head, meaning, show }
    }

    /// Its name: the head without the points of a latency that stand below each other.
    pub(crate) fn name(&self) -> String {
        let points = ["p50", "p99", "max"];
        let lines: Vec<&str> = self.head.lines().filter(|line| !points.contains(line)).collect();
        on_one_line(&lines.join("\n"))
    }
}

/// A head of several lines as one.
pub(crate) fn on_one_line(head: &str) -> String {
    let joined = head.replace("\u{ad}\n", "").replace("-\n", "-").replace("p50\np99", "p50, p99");
    joined.replace("/\n", "/").replace("\n/", "/").replace('\n', " ")
}

/// A figure, or that there is none.
pub(crate) fn shown(figure: Option<String>) -> Lines {
    vec![figure.unwrap_or_else(|| NO_DATA.to_owned())]
}

/// A number of things.
pub(crate) fn count(number: Option<u64>) -> Lines {
    shown(number.map(|number| number.to_string()))
}

/// How many breaches of `kind` the register shows; if it says nothing of the `business`, nobody could count them.
pub(crate) fn breaches<T>(cell: &CellResult, business: Option<T>, kind: ViolationKind) -> Lines {
    count(business.and_then(|_| Some(cell.finding(kind)?.count)))
}
