//! What kind of lease the lock of a cell has.

use plan::resolved::ResolvedCell;
use results::run::scenario::search::{Lease, LeaseTerms};
use servers::backends::capability::Capability;
use servers::backends::catalog::lock_supports;
use strategies::strategy::Role;

/// The lease that a paused holder of `cell` can lose; `None` if no known time limit ends a hold.
pub(crate) fn kind(cell: &ResolvedCell) -> Option<Lease> {
    let strategy = &*cell.strategy;
    let is_lock = cell.entry.role == Role::Lock && cell.application().is_none();
    if !is_lock || strategy.is_local() || strategy.ignores_lease() {
        return None;
    }

    // A session ignores the policy of the scenario. That of a database has no time limit, and the
    // heartbeats of a user's driver are unknown.
    if lock_supports(strategy, &cell.needs, Capability::Sessions) {
        return strategy.renewal().and(Some(Lease::Renewed));
    }

    let expires = strategy.lapses() || cell.entry.refined(strategy).claims.no_leak;
    expires.then_some(if cell.lock.renewed { Lease::Renewed } else { Lease::Fixed })
}

/// What decides the length that the lease of `cell` needs.
pub(crate) fn terms(cell: &ResolvedCell) -> Option<LeaseTerms> {
    let strategy = &*cell.strategy;
    let unit_us = strategy.driver().map_or(0.0, |driver| driver.lease_unit.as_secs_f64() * 1e6);
    if kind(cell)? == Lease::Fixed {
        return Some(LeaseTerms { unit_us, ..LeaseTerms::default() });
    }

    let renewal = strategy.renewal();
    Some(LeaseTerms {
        share_left: renewal.map(|it| it.share_left),
        delay_us: renewal.map_or(0.0, |it| it.delay.as_secs_f64() * 1e6),
        unit_us,
        option: strategy.session_option().map(str::to_owned),
    })
}

/// The share of the holds of `cell`, from 0 to 1, whose work alone outlasts its lease. `None` unless
/// that is a fixed lease that expires under its holder.
pub(super) fn share_outlasting(cell: &ResolvedCell) -> Option<f64> {
    let expires = kind(cell) == Some(Lease::Fixed) && !cell.workload.lapses();
    expires.then(|| cell.holds().share_above(cell.lock.lease))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planning;
    use crate::scenario::Scenario;

    /// The lease in milliseconds that `strategy` needs for a hold of 3 s and a pause of 1 s.
    fn advice(strategy: &str, lease: &str) -> Option<f64> {
        let text = format!(
            "name: x\nstrategies: [{strategy}]\nworkloads: [lock-only]\nlock: {{ lease: {lease} }}"
        );
        let plan = planning::plan(&Scenario::parse("s.yaml", &text, &|_| None)).unwrap();
        terms(&plan.cells[0].resolve().unwrap()).map(|terms| terms.lease_us(3e6, 1e6) / 1e3)
    }

    #[test]
    fn a_fixed_lease_covers_the_hold_unless_the_lock_lives_in_a_session() {
        for (strategy, expected) in [
            ("java-redisson", Some(4_100.0)),
            ("java-spring", Some(4_100.0)),
            ("external: { command: [x] }", Some(4_100.0)),
            ("external: { command: [x], whole-seconds: true }", Some(5_000.0)),
            ("external: { command: [x], backend: zookeeper }", None),
            ("java-curator", Some(3_700.0)),
            ("local-mutex", None),
        ] {
            assert_eq!(advice(strategy, "10s"), expected, "{strategy}");
        }
    }

    #[test]
    fn a_renewed_lease_depends_on_when_the_client_renews() {
        for (strategy, expected) in [
            ("redisson-lock", 1_700.0),
            ("node-redis-semaphore", 5_500.0),
            ("node-redlock: { version: 4.2.0 }", 1_700.0),
            ("node-redlock", 4_100.0),
            ("external: { command: [x], renews: true }", 4_100.0),
        ] {
            assert_eq!(advice(strategy, "{ renewed: 10s }"), Some(expected), "{strategy}");
        }
    }
}
