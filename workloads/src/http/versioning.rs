//! Detects stale reads of a cache by versions: the controller writes increasing numbers to an item
//! with the `update` request, and each reply to a reader shows which number the cache served.

use std::num::NonZeroU32;
use std::time::Duration;

use strategies::application::message::Reply;
use strategies::strategy::OptionError;

use super::json_path::JsonPath;
use super::request::{ITEM, VERSION};
use super::settings::{Common, WrittenStep};
use super::steps::Step;
use crate::range::invalid;

/// The version that stands for a value which no update can have written, such as the initial one.
const UNVERSIONED: NonZeroU32 = NonZeroU32::MIN;

/// The options `update`, `value` and `stale-for` of `http-cache`.
#[derive(Clone)]
pub struct Versioning {
    /// The request that writes a version.
    pub(super) update: Step,
    /// The field of a reader's reply that shows the version.
    pub(super) value: JsonPath,
    /// For how long after an update the cache may serve an older version.
    pub(super) stale_for: Duration,
}

impl Versioning {
    /// Validates the three options. The `update` inherits the headers in `common`.
    pub(crate) fn new(
        update: WrittenStep,
        common: &Common,
        value: Option<&str>,
        stale_for: Duration,
    ) -> Result<Self, OptionError> {
        let Some(value) = value.and_then(JsonPath::parse) else {
            return invalid(
                "value",
                "name the field that `update` writes, as in value: $.data.price",
            );
        };
        if !update.capture.is_empty() {
            return invalid("update.capture", "only a login can capture values; remove it");
        }

        let written = WrittenStep { is_update: true, ..common.add_headers(update) };
        let update = Step::new("update", &written)?;
        if !update.template.uses(ITEM) || !update.template.uses(VERSION) {
            return invalid(
                "update",
                "an update must write {{version}} to {{item}}; put both in it",
            );
        }
        Ok(Self { update, value, stale_for })
    }

    /// The version that `reply` shows; `None` if its field is missing or null.
    ///
    /// The application may store a version as a price or within a name, so this takes the last
    /// number in the field, ignoring a fraction of zeros.
    pub(super) fn version(&self, reply: &Reply) -> Option<NonZeroU32> {
        let text = self.value.find_text(&reply.body)?;

        let without_fraction = text.trim_end_matches('0').strip_suffix('.').unwrap_or(&text);
        let last_number =
            without_fraction.rsplit(|c: char| !c.is_ascii_digit()).find(|run| !run.is_empty());

        Some(last_number.and_then(|digits| digits.parse().ok()).unwrap_or(UNVERSIONED))
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;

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
