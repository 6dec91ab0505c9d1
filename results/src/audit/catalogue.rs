//! Finds a property, of a lock or of an application, by its id.

use crate::audit::application::APPLICATION_PROPERTIES;
use crate::audit::property::{PROPERTIES, Property};

/// Every property, in the order of reports.
pub fn all_properties() -> impl Iterator<Item = &'static Property> {
    PROPERTIES.iter().chain(APPLICATION_PROPERTIES)
}

/// The property `id` with its position; `None` if only a later version knows it.
pub fn find(id: &str) -> Option<(usize, &'static Property)> {
    all_properties().enumerate().find(|(_, property)| property.id == id)
}

#[cfg(test)]
mod tests {
    use itertools::Itertools as _;
    use text::escape::plain;

    use super::*;
    use crate::audit::property::{Text, area_and_name};

    #[test]
    fn ids_are_unique_and_each_area_is_contiguous() {
        assert!(all_properties().map(|it| it.id).all_unique());
        assert!(all_properties().map(|it| area_and_name(it.id).0).dedup().all_unique());
        assert!(find(crate::audit::LOAD).is_some());
    }

    #[test]
    fn texts_are_sentences_that_no_format_truncates() {
        let texts =
            all_properties().flat_map(|it| [Some(it.claim), Some(it.cause), it.fix, it.remedy]);
        for Text([en, zh]) in texts.flatten() {
            assert!(en.ends_with('.') && zh.ends_with('。'), "{en}");
            assert_eq!([plain(en), plain(zh)], [en, zh]);
        }
    }
}
