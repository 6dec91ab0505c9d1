//! The request that writes a version of a cached item, and the field in which readers get it.

use std::num::NonZeroU32;
use std::time::Duration;

use strategies::internal::application::Reply;
use strategies::strategy::OptionError;

use super::rules::steps;
use super::settings::{Common, WrittenStep};
use super::steps::{Step, text_at};
use crate::range::invalid;

/// The variable of an update.
pub(super) const VERSION: &str = "version";

/// The options `update`, `value` and `stale-for`.
#[derive(Clone)]
pub struct Versioning {
    pub(super) update: Step,
    value: Vec<String>,
    pub(super) stale_for: Duration,
}

impl Versioning {
    /// The `update` also gets the headers in `common`.
    pub(crate) fn new(
        update: WrittenStep,
        common: &Common,
        value: Option<&str>,
        stale_for: Duration,
    ) -> Result<Self, OptionError> {
        let Some(value) = value.and_then(steps) else {
            return invalid(
                "value",
                "name the field that `update` writes, as in value: $.data.price",
            );
        };
        if !update.capture.is_empty() {
            return invalid("update.capture", "only a login can capture values; remove it");
        }
        let update =
            Step::at("update", &WrittenStep { is_update: true, ..common.add_headers(update) })?;
        if !["item", VERSION]
            .iter()
            .all(|wanted| update.template.variables().any(|name| name == *wanted))
        {
            return invalid(
                "update",
                "an update must write {{version}} to {{item}}; put both in it",
            );
        }
        Ok(Self { update, value, stale_for })
    }

    /// The last number in the value in `reply`, without decimals; 1 for any other value.
    pub(super) fn version(&self, reply: &Reply) -> Option<NonZeroU32> {
        let text = text_at(reply, &self.value)?;
        let whole = text.trim_end_matches('0').strip_suffix('.').unwrap_or(&text);
        let digits = whole.rsplit(|sign: char| !sign.is_ascii_digit()).find(|run| !run.is_empty());
        digits.and_then(|digits| digits.parse().ok()).or(Some(NonZeroU32::MIN))
    }
}

#[cfg(test)]
mod tests {
    use strategies::internal::application::HeaderMap;

    use super::*;

    #[test]
    fn a_version_may_be_a_number_a_price_or_a_part_of_a_name() {
        let update = WrittenStep::from("PUT /{{item}}?a={{version}}");
        let versioning =
            Versioning::new(update, &Common::default(), Some("$"), Duration::ZERO).unwrap();
        let version = |body: &'static str| {
            versioning
                .version(&Reply { status: 200, headers: HeaderMap::new(), body: body.into() })
                .map(NonZeroU32::get)
        };
        assert_eq!(
            ["7010", "7010.0", "\"7010.00\"", "2号店 v7010!"].map(version),
            [Some(7_010); 4]
        );
        assert_eq!(["0", "tea", "null"].map(version), [Some(1), Some(1), None]);
    }
}
