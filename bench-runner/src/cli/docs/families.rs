//! Groups of strategies that share one table of options in the strategy reference.

use itertools::Itertools;

use crate::cli::docs::option_lines::{OptionLine, options};

/// Strategies that have most of their options in common.
pub(super) struct Family {
    /// The heading of its table.
    pub(super) heading: &'static str,
    /// The member whose options make up the table.
    model: &'static str,
    /// A strategy is a member if its name starts with one of these.
    prefixes: &'static [&'static str],
}

pub(super) const FAMILIES: &[Family] = &[
    Family {
        heading: "Redis options",
        model: "redis-set-nx",
        prefixes: &["redis-", "control-witness"],
    },
    Family { heading: "Redlock options", model: "redlock", prefixes: &["redlock"] },
    Family { heading: "Redisson options", model: "redisson-lock", prefixes: &["redisson-"] },
    Family { heading: "ZooKeeper options", model: "zookeeper-mutex", prefixes: &["zookeeper-"] },
];

impl Family {
    /// The family of the strategy `name`, if it has one.
    pub(super) fn of(name: &str) -> Option<&'static Self> {
        FAMILIES.iter().find(|family| family.prefixes.iter().any(|it| name.starts_with(it)))
    }

    /// The shared options.
    pub(super) fn options(&self) -> Vec<OptionLine> {
        let model = strategies::catalog::find(self.model).expect("a model is in the catalogue");
        options(&(model.schema)())
    }

    /// Splits the options of one member. Returns a sentence that refers to the shared table, and
    /// the options that the table lacks or states differently.
    pub(super) fn split(&self, mut member_options: Vec<OptionLine>) -> (String, Vec<OptionLine>) {
        let shared = self.options();
        let missing = shared
            .iter()
            .filter(|it| {
                !it.path.contains('.') && member_options.iter().all(|option| option.path != it.path)
            })
            .map(|it| format!("`{}`", it.path))
            .join(", ");
        member_options.retain(|option| !shared.contains(option));

        let anchor = self.heading.to_lowercase().replace(' ', "-");
        let except = if missing.is_empty() { "" } else { " except " };
        let end =
            if member_options.is_empty() { "." } else { ", with these additions or changes:" };
        (
            format!("**Options.** The [{}](#{anchor}){except}{missing}{end}", self.heading),
            member_options,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_lists_only_its_differences() {
        let family = Family::of("redis-lua").unwrap();
        let (sentence, own) = family.split(family.options());
        assert_eq!(sentence, "**Options.** The [Redis options](#redis-options).");
        assert_eq!(own, []);

        let mut all = family.options();
        all.retain(|option| option.path != "nodelay");
        all[0].default = "another".to_owned();
        all.push(OptionLine { path: "extra".to_owned(), ..all[1].clone() });
        let (sentence, own) = family.split(all);
        assert!(sentence.ends_with(" except `nodelay`, with these additions or changes:"));
        assert_eq!(own.iter().map(|option| &option.path).collect_vec(), ["retry", "extra"]);
    }
}
