//! A metric of the reports: its name, its definition, and how to read it from a cell.

use results::run::CellResult;
use text::lang::Lang;

use crate::value::Value;

/// `name` and `meaning` each hold the English text, followed by the Chinese one.
pub(crate) struct Column {
    pub(super) name: [&'static str; 2],
    pub(super) meaning: [&'static str; 2],
    pub(super) read: fn(&CellResult) -> Value,
}

impl Column {
    pub(crate) const fn name(&self, lang: Lang) -> &'static str {
        lang.pick(self.name[0], self.name[1])
    }

    /// The abbreviated name, for narrow tables.
    pub(crate) fn short_name(&self, lang: Lang) -> &'static str {
        match self.name(lang) {
            "SLO attainment" => "in SLO",
            "duplicate rebuilds" => "duplicates",
            "stale writes accepted" => "stale writes",
            name => name,
        }
    }

    pub(crate) const fn meaning(&self, lang: Lang) -> &'static str {
        lang.pick(self.meaning[0], self.meaning[1])
    }

    pub(crate) fn value(&self, cell: &CellResult) -> Value {
        (self.read)(cell)
    }
}
