//! The option `families`, and what it makes of the requests of a capture.

use std::collections::BTreeMap;
use std::time::Duration;

use history::arrivals::service::{Family, HOTTEST_MAX, Step};
use history::arrivals::visits::Visits;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strategies::retry::Retry;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::action::{Action, Locking};
use crate::keys::random_fraction;
use crate::range::{invalid, within};

/// The most segments of one key.
const SEGMENTS_MAX: u64 = 1_000;
/// A seed salt, which makes the segment of an arrival independent of its key and its work.
const SEGMENT_SALT: u64 = 0x7370_6c69_7473;

/// The settings of the families of a capture, by their names.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub(super) struct Families(BTreeMap<String, Settings>);

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Settings {
    /// A fixed lease, in place of that of the scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    lease: Option<Period>,
    /// In place of the acquire timeout of the scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    acquire_timeout: Option<Period>,
    /// The pauses of clients that poll, in place of the way in which the strategy waits.
    #[serde(skip_serializing_if = "Option::is_none")]
    retry: Option<Retry>,
    /// The number of locks that each of the hottest keys is split into, in that order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    segments: Vec<u32>,
}

/// One arrival among those of a trial.
pub(super) struct Arrival<'a> {
    pub(super) visits: &'a Visits,
    pub(super) number: u64,
    pub(super) seed: u64,
    /// The keys of the workload. Those of further segments follow them.
    pub(super) keys: u32,
}

impl Families {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn validate(&self) -> Result<(), OptionError> {
        for (name, Settings { lease, retry, segments, .. }) in &self.0 {
            let path = |key| format!("families.{name}.{key}");
            if lease.is_some_and(|lease| lease.0 < Duration::from_millis(1)) {
                return invalid(&path("lease"), "a lease must be at least 1ms");
            }
            retry.map_or(Ok(()), |retry| retry.validate(&path("retry")))?;
            within(&path("segments"), segments.len() as u64, 0..=HOTTEST_MAX as u64)?;
            for count in segments {
                within(&path("segments"), u64::from(*count), 1..=SEGMENTS_MAX)?;
            }
        }
        Ok(())
    }

    /// The keys that segments add.
    pub(super) fn added_keys(&self) -> u32 {
        self.0.values().flat_map(|it| &it.segments).map(|count| count - 1).sum()
    }

    pub(super) fn longest_pause(&self) -> Duration {
        self.0.values().filter_map(|it| Some(it.retry?.longest())).max().unwrap_or_default()
    }

    pub(super) fn has_own_timeout(&self) -> bool {
        self.0.values().any(|it| it.acquire_timeout.is_some())
    }

    /// The actions of `arrival`, which has this much `work`. `None` unless they are more than to hold one lock
    /// under the settings of the cell.
    pub(super) fn actions(&self, arrival: &Arrival<'_>, work: Duration) -> Option<Vec<Action>> {
        let families = &arrival.visits.families;
        let only = [Step::acquire(arrival.visits.numbered(arrival.number)?.key()?, 0, 0)];
        let steps = match arrival.visits.steps_of(arrival.number) {
            [] if self.is_empty() && !families.first()?.is_optional => return None,
            [] => &only,
            steps => steps,
        };

        let mut actions = Vec::new();
        let mut left = work;
        for step in steps {
            left = left.saturating_sub(step.work());
            actions.extend((!step.work().is_zero()).then_some(Action::Work(step.work())));
            actions.push(match step.key() {
                Some(key) => {
                    let family = (step.family(), families.get(step.family())?);
                    Action::Acquire(self.locking(arrival, key, family))
                }
                None => Action::Release,
            });
        }
        actions.extend([Action::Work(left), Action::Release]);
        Some(actions)
    }

    fn locking(
        &self,
        arrival: &Arrival<'_>,
        key: u32,
        (index, family): (usize, &Family),
    ) -> Locking {
        let settings = self.0.get(&family.name);
        let patience = settings.and_then(|it| it.acquire_timeout).map(|it| it.0);
        Locking {
            key: self.segment(arrival, key, family).unwrap_or(key % arrival.keys),
            family: index,
            lease: settings.and_then(|it| it.lease).map(|it| it.0),
            patience: if family.is_optional { Some(Duration::ZERO) } else { patience },
            retry: settings.and_then(|it| it.retry),
            is_optional: family.is_optional,
        }
    }

    /// The key that `arrival` takes in place of `key`; `None` for its first or only segment.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "below the count")]
    fn segment(&self, arrival: &Arrival<'_>, key: u32, family: &Family) -> Option<u32> {
        let own = &self.0.get(&family.name)?.segments;
        let rank = family.hottest.iter().position(|(hot, _)| *hot == key)?;
        let share = random_fraction(arrival.seed ^ SEGMENT_SALT ^ u64::from(key), arrival.number);
        let further = ((share * f64::from(*own.get(rank)?)) as u32).checked_sub(1)?;

        let others = self.0.iter().take_while(|(name, _)| **name != family.name);
        let earlier = others.flat_map(|(_, it)| &it.segments).chain(&own[..rank]);
        Some(arrival.keys + earlier.map(|count| count - 1).sum::<u32>() + further)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use history::arrivals::visits::{Request, Visit};
    use serde_json::json;

    use super::*;

    const MILLISECOND: Duration = Duration::from_millis(1);

    /// The actions of an order that takes the key 1 inside the key 0, with this `seed`.
    fn order(settings: serde_json::Value, seed: u64) -> Vec<Action> {
        let family = |name: &str, key| Family {
            name: name.into(),
            hottest: vec![(key, 1)],
            ..Family::default()
        };
        let steps = vec![Step::acquire(0, 0, 0), Step::acquire(1, 1, 2_000), Step::release(3_000)];
        let visits =
            Visits::of_requests(vec![Request { visit: Visit::new(0, Some(0), None), steps }]);
        let visits = visits.of_families(vec![family("item", 0), family("shop", 1)]);
        let families: Families = serde_json::from_value(settings).unwrap();
        families
            .actions(&Arrival { visits: &visits, number: 0, seed, keys: 2 }, 9 * MILLISECOND)
            .unwrap()
    }

    #[test]
    fn each_lock_of_a_request_has_the_settings_of_its_family() {
        let shown = order(json!({ "shop": { "lease": "5s" } }), 1).into_iter().map(|it| match it {
            Action::Acquire(Locking { key, lease, .. }) => format!("{key} {lease:?}"),
            other => format!("{other:?}"),
        });
        assert_eq!(
            shown.collect::<Vec<_>>().join(", "),
            "0 None, Work(2ms), 1 Some(5s), Work(3ms), Release, Work(4ms), Release"
        );
    }

    #[test]
    fn segments_have_keys_of_their_own() {
        let settings = json!({ "item": { "segments": [2] }, "shop": { "segments": [3] } });
        let actions = (0..100).flat_map(|seed| order(settings.clone(), seed));
        let keys = actions.filter_map(|action| match action {
            Action::Acquire(locking) => Some((locking.family, locking.key)),
            _ => None,
        });
        assert_eq!(keys.collect::<BTreeSet<_>>(), [(0, 0), (0, 2), (1, 1), (1, 3), (1, 4)].into());
    }
}
