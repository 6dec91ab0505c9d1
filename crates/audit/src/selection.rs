//! Which properties an audit tests.

use results::run::scenario::audit::AuditSettings;
use wildmatch::WildMatch;

pub(super) fn selects(settings: &AuditSettings, property: &str) -> bool {
    settings.only.is_none() || settings.patterns().any(|pattern| matches(pattern, property))
}

pub(super) fn matches(pattern: &str, property: &str) -> bool {
    WildMatch::new(pattern).matches(property)
}
