//! Sentences about the violations that an application's users notice: lock-outs, stale reads and
//! broken invariants.

use crate::http::invariants::BROKEN_INVARIANT;
use crate::http::limiter::shortfall::LOCK_OUT;
use crate::http::staleness::STALE_READ;
use crate::report::conclusion::names::first_few;
use crate::report::group::Group;
use crate::run::CellResult;
use crate::text::lang::{Lang, tr};

pub(super) fn sentences(groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let all = groups
        .iter()
        .flat_map(|group| group.cells.iter().filter_map(move |cell| sentence(group, cell, lang)));
    first_few(all, |more| {
        tr!(
            lang,
            "Further cells with such a violation: {more}.",
            "另有 {more} 个单元出现此类违规。"
        )
    })
}

fn sentence(group: &Group<'_>, cell: &CellResult, lang: Lang) -> Option<String> {
    cell.findings().find_map(|(kind, found)| {
        let name = &group.title;
        let count = found.count;
        let example = lang.show(found.examples.first()?);
        match kind.name() {
            LOCK_OUT => Some(tr!(
                lang,
                "{name}: the limiter locked users out ({count} rejected): {example}. `lockbench audit` measures its quota, and who shares it.",
                "{name} 把用户拒之门外（误拒 {count} 次）：{example}。`lockbench audit` 可测出其实际限额及共用范围。"
            )),
            STALE_READ => Some(tr!(
                lang,
                "{name}: the cache was stale after {count} of its updates: {example}.",
                "{name} 在 {count} 次更新之后返回了旧值：{example}。"
            )),
            BROKEN_INVARIANT => Some(tr!(
                lang,
                "{name}: broken invariants ({count}), such as: {example}. `lockbench audit` names the cause.",
                "{name} 有 {count} 处违反不变式，例如：{example}。`lockbench audit` 可指出原因。"
            )),
            _ => None,
        }
    })
}
