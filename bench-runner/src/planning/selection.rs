//! Restricts a plan to the cells that `--only` selects, and to the gates (pass/fail rules) that can
//! be evaluated on them.

use itertools::Itertools as _;
use plan::{Cell, Plan};
use results::gate::Gate;
use results::gate::versus::Base;
use results::run::cell::CellHead;
use results::run::left_out::LeftOut;
use text::message::Message;
use wildmatch::WildMatch;

use crate::planning::links;
use crate::planning::matrix::warnings::warnings_of;

/// Keeps only the cells whose ids match `pattern`, in which `*` matches any text and `?` one
/// character. Drops the gates that need the other cells. Fails if no applicable cell matches.
pub(crate) fn select(plan: &mut Plan, pattern: &str) -> Result<(), String> {
    let proxy_warnings =
        links::warning(plan).into_iter().chain(links::too_far(plan)).collect::<Vec<_>>();
    let selected = |cell: &Cell| matches(pattern, &cell.head.id);
    let (cells, others): (Vec<Cell>, Vec<Cell>) = plan.cells.drain(..).partition(selected);
    let stale_warnings: Vec<Message> =
        others.iter().flat_map(|cell| warnings_of(plan, cell)).chain(proxy_warnings).collect();
    let others: Vec<String> = others.into_iter().map(|cell| cell.head.id).collect();

    if !cells.iter().any(|cell| cell.head.applicable) {
        let all: Vec<String> = cells.into_iter().map(|cell| cell.head.id).chain(others).collect();
        return Err(format!(
            "no applicable cell matches `{pattern}`; available: {}",
            all.join(", ")
        ));
    }

    plan.cells = cells;
    if others.is_empty() {
        return Ok(());
    }

    // Drop the warnings that only the other cells caused. The remaining cells may share some of
    // them, or need a different one about proxies.
    let kept = plan.cells.iter().flat_map(|cell| warnings_of(plan, cell));
    let kept: Vec<Message> = kept.chain(links::warning(plan)).chain(links::too_far(plan)).collect();
    plan.warnings.retain(|warning| !stale_warnings.contains(warning) && !kept.contains(warning));
    plan.warnings.extend(kept.into_iter().unique());

    let (gates, dropped) = plan.gates.drain(..).partition(|rule| can_evaluate(rule, &plan.cells));
    plan.gates = gates;
    plan.left_out = Some(LeftOut { only: pattern.to_owned(), cells: others, gates: dropped });
    Ok(())
}

/// Whether `rule` matches any of `cells` and, if it compares variants, its base variant is among
/// them.
fn can_evaluate(rule: &str, cells: &[Cell]) -> bool {
    let Ok(gate) = Gate::parse(rule) else { return true };
    let heads = || cells.iter().map(|cell| &cell.head).filter(|head| head.applicable);
    let Some(Base::Variant(base)) = gate.base() else {
        return heads().any(|head| gate.matches(head));
    };

    let is_base = |head: &CellHead| head.variant.as_ref() == Some(base);
    heads().any(is_base) && heads().any(|head| !is_base(head) && gate.matches(head))
}

fn matches(pattern: &str, id: &str) -> bool {
    WildMatch::new(pattern).matches(id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planning;
    use crate::scenario::Scenario;

    /// The gates that remain after selecting `pattern` in a scenario with two variants.
    fn gates_of(pattern: &str) -> Vec<String> {
        let text = "name: x\nstrategies: [redis-lua, redis-set-nx]\nworkloads: [lock-only]
variants: { old: {}, new: { lock: { lease: 3s } } }
gates:
  - throughput > 1/s where strategy == redis-lua
  - throughput > 1/s
  - throughput -5% versus variant old\n";
        let scenario = Scenario::parse("s.yaml", text, &|_| None);
        let mut plan = planning::plan(&scenario).expect("a plan");
        let all = plan.gates.clone();
        select(&mut plan, pattern).expect("a part of it");
        let left_out = plan.left_out.map_or_else(Vec::new, |left_out| left_out.gates);
        assert!(all.iter().all(|gate| plan.gates.contains(gate) != left_out.contains(gate)));
        plan.gates
    }

    #[test]
    fn gates_without_selected_cells_are_dropped() {
        let [of_lua, of_all, versus] = [
            "throughput > 1/s where strategy == redis-lua",
            "throughput > 1/s",
            "throughput -5% versus variant old",
        ];
        assert_eq!(gates_of("*"), [of_lua, of_all, versus]);
        assert_eq!(gates_of("redis-lua.*"), [of_lua, of_all, versus]);
        assert_eq!(gates_of("redis-set-nx.*"), [of_all, versus]);
        assert_eq!(gates_of("*.new"), [of_lua, of_all]);
        assert_eq!(gates_of("redis-set-nx.*.old"), [of_all]);
    }

    #[test]
    fn warnings_and_proxies_leave_with_their_cells() {
        let text = "name: x\nstrategies: [redlock]\nworkloads: [lock-only]\nmeasure: 20s\nvariants: { plain: {}, cut: { faults: [isolate-leader], lock: { acquire-timeout: 1m } } }";
        let whole = planning::plan(&Scenario::parse("s.yaml", text, &|_| None)).unwrap();
        let parts = whole.parts().into_iter().map(|(prefix, part)| (prefix, part.networks().len()));
        assert_eq!(parts.collect_vec(), [(String::new(), 1), ("direct/".to_owned(), 0)]);
        for (pattern, warnings) in [("*", 2), ("*.cut", 2), ("*.plain", 0)] {
            let mut plan = whole.clone();
            select(&mut plan, pattern).unwrap();
            assert_eq!(plan.warnings.len(), warnings, "{:?}", plan.warnings);
        }
    }

    #[test]
    fn a_pattern_matches_whole_ids() {
        assert!(matches("redis-lua.*", "redis-lua.seckill.closed"));
        assert!(matches("*.closed", "redis-lua.seckill.closed"));
        assert!(matches("redis-l?a.*.*", "redis-lua.seckill.closed"));
        assert!(!matches("redis-lua", "redis-lua.seckill"));
        assert!(!matches("?", ""));
    }
}
