//! The groups of a run that differ only in the value of one swept setting.
//!
//! The conclusion has a sentence for each sweep, and the page a chart.

#[cfg(test)]
pub(super) mod sample;
#[cfg(test)]
mod tests;

use itertools::Itertools as _;
use results::run::CellResult;

use crate::group::Group;
use crate::ranking::{Basis, eligible};

pub(super) struct Sweep<'g> {
    /// The family of its groups, and the values of the other swept settings.
    pub(super) title: String,
    /// The path of the setting.
    pub(super) path: &'g str,
    /// At least two, in the order of the scenario.
    pub(super) points: Vec<Point<'g>>,
}

/// The cells at one value of the setting.
pub(super) struct Point<'g> {
    pub(super) value: &'g str,
    pub(super) group: &'g Group<'g>,
    /// The cells of `group`. If the setting is an option of one lock, the other locks follow.
    pub(super) cells: Vec<&'g CellResult>,
}

impl<'g> Sweep<'g> {
    /// The sweeps along the first setting that has several values: one for each combination of the
    /// other settings.
    pub(super) fn all(groups: &'g [Group<'g>]) -> Vec<Self> {
        let mut sweeps: Vec<Self> = Vec::new();
        for Self { title, path, points } in groups.iter().filter_map(|it| Self::at(it, groups)) {
            match sweeps.iter_mut().find(|sweep| sweep.title == title && sweep.path == path) {
                Some(sweep) => sweep.points.extend(points),
                None => sweeps.push(Self { title, path, points }),
            }
        }
        sweeps.retain(|sweep| sweep.points.len() > 1);
        sweeps
    }

    /// The sweep that `group` belongs to, with only that point.
    fn at(group: &'g Group<'g>, groups: &'g [Group<'g>]) -> Option<Self> {
        let settings = group.cells[0].head.options.sweep.as_object()?;
        let family = || groups.iter().filter(|other| other.family == group.family);
        let varies = |path: &str| {
            let values = family().map(|other| &other.cells[0].head.options.sweep[path]);
            !values.filter_map(serde_json::Value::as_str).all_equal()
        };
        let mut settings = settings
            .iter()
            .filter(|(path, _)| varies(path))
            .filter_map(|(path, value)| Some((path.as_str(), value.as_str()?)));

        let (path, value) = settings.next()?;
        let others = settings.map(|(path, value)| format!("{} {value}", last_key(path)));
        let title = [group.family.clone()].into_iter().chain(others).join(", ");

        let mut cells = group.cells.clone();
        if path.starts_with("strategies.") {
            let unswept = family().flat_map(|other| &other.cells).filter(|cell| {
                cell.head.swept.is_none() && group.cell_of(cell.head.strategy_label()).is_none()
            });
            cells.extend(unswept);
        }
        Some(Self { title, path, points: vec![Point { value, group, cells }] })
    }

    /// The short name of the setting, such as `work`.
    pub(super) fn setting(&self) -> &'g str {
        last_key(self.path)
    }

    /// The names of its locks.
    pub(super) fn strategies(&self) -> Vec<&'g str> {
        let cells = self.points.iter().flat_map(|point| point.cells.iter().copied());
        cells.map(|cell| cell.head.strategy_label()).unique().collect()
    }
}

impl<'g> Point<'g> {
    pub(super) fn cell_of(&self, strategy: &str) -> Option<&'g CellResult> {
        self.cells.iter().copied().find(|cell| cell.head.strategy_label() == strategy)
    }

    /// The cells whose speed counts.
    pub(super) fn eligible(&self) -> Vec<&'g CellResult> {
        self.cells.iter().copied().filter(|cell| eligible(cell)).collect()
    }

    pub(super) fn basis(&self) -> Basis {
        Basis::of(&self.eligible())
    }
}

fn last_key(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}
