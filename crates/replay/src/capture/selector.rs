//! The `key` of a replay, which selects locks by their names.

use itertools::Itertools as _;
use wildmatch::WildMatch;

use crate::capture::shape::without_address;
use crate::error::Result;
use crate::pattern::Pattern;

pub(super) enum Selector {
    Name {
        wildcards: WildMatch,
        /// The colons of a matching name, unless a `*` allows any number.
        colons: Option<usize>,
    },
    Expression(Box<Pattern>),
}

impl Selector {
    /// Reads a name such as `lock:item:{id}`, or a regular expression with a group.
    pub(super) fn new(key: &str) -> Result<Self> {
        if key.contains('(') && !key.contains("{id}") {
            return Ok(Self::Expression(Box::new(Pattern::expression(key)?)));
        }
        Ok(Self::name(key))
    }

    fn name(pattern: &str) -> Self {
        let is_placeholder = |it: &str| !it.is_empty() && it.chars().all(char::is_alphabetic);
        let mut parts = pattern.split('{');
        let start = parts.next().unwrap_or_default();
        let mut rest = parts.map(|part| match part.split_once('}') {
            Some((name, after)) if is_placeholder(name) => format!("?*{after}"),
            _ => format!("{{{part}"),
        });

        let wildcards = WildMatch::new(&format!("{start}{}", rest.join("")));
        Self::Name { wildcards, colons: (!pattern.contains('*')).then(|| colons(pattern)) }
    }

    pub(super) fn matches(&mut self, name: &str) -> bool {
        match self {
            Self::Name { wildcards, colons: count } => {
                let matches = |name: &str| {
                    count.is_none_or(|it| it == colons(name)) && wildcards.matches(name)
                };
                matches(name) || matches(&without_address(name))
            }
            Self::Expression(pattern) => pattern.is_found_in(name.as_bytes()),
        }
    }
}

fn colons(name: &str) -> usize {
    name.bytes().filter(|byte| *byte == b':').count()
}
