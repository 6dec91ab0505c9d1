//! Which properties an audit tests.

use results::internal::extension::AuditSettings;
use wildmatch::WildMatch;

pub(super) fn selects(settings: &AuditSettings, property: &str) -> bool {
    settings.only.as_ref().is_none_or(|only| WildMatch::new(only).matches(property))
}
