//! Which cells a threshold applies to, beyond its `where` clause.
//!
//! `lockbench choose` writes its cells itself, so the author of a gate cannot select among them.
//! There, a gate on safety is decided by the cells that keep a key held, and a gate on speed by the
//! user's own traffic.

use serde_json::Value;

use crate::cause::diagnose;
use crate::gate::rule::{Condition, Field, Threshold};
use crate::history::injection::property::Property;
use crate::metrics::bottleneck::Bottleneck;
use crate::run::CellResult;
use crate::run::cell::CellHead;
use crate::run::extension::choice::ChoiceTest;
use crate::run::measure::Measure;
use crate::run::metric::{Latency, Metric, Unit};

/// From this utilisation on, processes wait for a core long enough to lengthen the slowest requests,
/// although the host is not saturated on average.
const BUSY_HOST_PERCENT: u64 = 80;

const DOUBLE_GRANTS: Measure = Measure::Released(Metric::DoubleGrants);
const OUTAGE: Measure = Measure::Released(Metric::Outage);

/// Whether the metric of `rule` means anything in the cell `head`.
pub(super) fn concerns(rule: &Threshold, head: &CellHead) -> bool {
    if rule.metric == OUTAGE && !has_server_fault(head) {
        return false;
    }
    ChoiceTest::of_cell(head).is_none_or(|test| concerns_test(rule, test))
}

/// Whether a fault of the cell affects its servers, or the links of all its clients.
fn has_server_fault(head: &CellHead) -> bool {
    let saved = &head.options["fault"];
    let blocks = saved.as_array().map_or(std::slice::from_ref(saved), Vec::as_slice);
    let options_of =
        |index: usize, name: &str| blocks.get(index).map_or(&Value::Null, |it| &it[name]);

    let mut faults = head.fault.split('+').enumerate();
    faults.any(|(index, name)| name != "none" && !is_client_fault(name, options_of(index, name)))
}

fn is_client_fault(name: &str, options: &Value) -> bool {
    Property::SignalsClient.holds_for(name)
        || Property::EndsSessions.holds_for(name)
        || options["agents"] == "one"
        || options["of"] == "client"
}

fn concerns_test(rule: &Threshold, test: ChoiceTest) -> bool {
    if rule.metric.unit() == Unit::Count {
        return true;
    }

    let has = |conditions: &[Condition], field| conditions.iter().any(|it| it.field == field);
    let names_variant = has(&rule.clause.conditions, Field::Variant);
    let names_fault =
        has(&rule.clause.conditions, Field::Fault) || has(&rule.clause.exceptions, Field::Fault);
    let needs_fault = rule.metric == OUTAGE
        || matches!(rule.metric.latency(), Some((Latency::Recovery | Latency::LossNotice, _)));

    match test {
        ChoiceTest::Load => !needs_fault,
        ChoiceTest::TwiceTheLoad => !needs_fault && names_variant,
        ChoiceTest::Traffic(_) => needs_fault || names_fault || names_variant,
        ChoiceTest::Held(_) | ChoiceTest::Fenced => false,
    }
}

/// Whether `cell` belongs to a choice, and may leave the value of `metric` in doubt, because other
/// cells or trials decide it, or because the answer states that doubt.
pub(super) fn excuses_doubt(metric: Measure, cell: &CellResult) -> bool {
    let Some(test) = ChoiceTest::of_cell(&cell.head) else { return false };
    if metric == OUTAGE {
        // A key may not be acquired again only because the user's traffic seldom asks for it.
        return cell.impact.and_then(|it| it.outage).is_some_and(|outage| !outage.at_least);
    }

    let has_unexplained_overlap = cell.causes().is_some_and(|it| it.unattributed.count > 0);
    if metric.unit() != Unit::Count || cell.trials == 0 || has_unexplained_overlap {
        return false;
    }

    let is_checked = metric.measure(cell).is_some();
    match test {
        ChoiceTest::Load => is_checked && cell.uncontended,
        // A short hold seldom meets a fault.
        ChoiceTest::TwiceTheLoad | ChoiceTest::Traffic(_) => true,
        // That hold never gets to its write, so only its overlaps can be checked.
        _ if test.has_single_hold() => DOUBLE_GRANTS.was_decided_once(cell),
        // The answer counts only the injections that tested the lock.
        ChoiceTest::Held(_) | ChoiceTest::Fenced => !is_checked || metric.was_decided_once(cell),
    }
}

/// Whether `cell` belongs to a choice, and its value of `metric` may be due to the test set-up.
pub(super) fn blames_setup(metric: Measure, cell: &CellResult) -> bool {
    metric.unit() != Unit::Count
        && ChoiceTest::of_cell(&cell.head).is_some()
        && setup_limit(cell).is_some()
}

/// The part of the test set-up that slowed `cell`, if any did.
pub(crate) fn setup_limit(cell: &CellResult) -> Option<Bottleneck> {
    if cell.host_cpu_percent >= Some(BUSY_HOST_PERCENT) {
        return Some(Bottleneck::HostCpu);
    }

    // Under a fault, requests queue for their workers whatever the set-up is.
    if cell.head.fault != "none" {
        return None;
    }
    Some(diagnose(cell.account()?).cause.bottleneck()).filter(|limit| limit.is_setup())
}
