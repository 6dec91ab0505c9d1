//! How fast the locks are against each other, and why they are not faster.

mod causes;
mod deficits;
mod limits;
mod sales;
mod standing;
mod variants;

use itertools::Itertools as _;
use text::lang::{Lang, tr};

use self::standing::Standing;
use crate::ranking::{Basis, eligible};
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};
use crate::sweep::Sweep;

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let mut all = Vec::new();
    if !scope.run.partial {
        all.extend(variants::statements(scope));
        all.extend(sales::statements(scope));
        all.extend(rankings(scope));
    }

    // The rate of a single cell is a result only where it is the only one that counts.
    let kind = if all.is_empty() && scope.only(eligible).cells.len() == 1 {
        Kind::Speed
    } else {
        Kind::Detail
    };
    all.extend(scope.each(|cell| causes::statement(scope, cell, kind)));
    all.extend(limits::statements(scope));
    all
}

/// A statement for each sweep and each group of locks. With a sweep, the groups are details.
fn rankings<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let lang = scope.lang;
    let sweeps = Sweep::all(scope.groups);
    let sentences = sweeps.iter().filter_map(|sweep| along(sweep, lang));
    let mut all = sentences.map(|it| Statement::new(Kind::Speed, it)).collect_vec();
    let kind = if all.is_empty() { Kind::Speed } else { Kind::Detail };

    // A sale in a database is compared with those of other groups instead.
    for group in scope.groups.iter().filter(|group| !group.has_database()) {
        let Some(standing) = Standing::of(&group.cells, group.headline()) else { continue };
        if standing.is_contest() {
            let titled = |text: String| [&group.title, lang.colon(), &text].concat();
            let sentence = titled(standing.clause(lang) + lang.stop());
            all.push(Statement::new(kind, with_host_caveat(sentence, [&standing], lang)));
            let reasons = deficits::sentences(&group.cells, lang).into_iter();
            all.extend(reasons.map(|it| Statement::new(Kind::Detail, titled(it))));
        }
    }
    all
}

/// The standing at both ends of `sweep`, and at its highest rate if that lies between them.
fn along(sweep: &Sweep<'_>, lang: Lang) -> Option<String> {
    let standings = sweep.points.iter().filter_map(|point| {
        Some((point.value, Standing::of(&point.cells, point.group.headline())?))
    });
    let standings = standings.collect_vec();
    let rate = |it: &Standing<'_>| if it.basis == Basis::Throughput { it.best() } else { 0.0 };
    let peak =
        standings.iter().position_max_by(|one, other| rate(&one.1).total_cmp(&rate(&other.1)))?;

    let title = &sweep.title;
    let setting = sweep.setting();
    let told = [0, peak, standings.len() - 1].into_iter().dedup();
    let mut sentences = told.clone().map(|at| {
        let (value, standing) = &standings[at];
        let clause = standing.clause(lang);
        match at {
            0 => tr!(
                lang,
                "In {title} with `{setting}: {value}`, {clause}.",
                "{title} 在 `{setting}: {value}` 时，{clause}。"
            ),
            _ => tr!(lang, "With {value}, {clause}.", "{value} 时，{clause}。"),
        }
    });
    Some(with_host_caveat(sentences.join(lang.space()), told.map(|at| &standings[at].1), lang))
}

/// The `sentences` on some `standings`, and a further one if the host may have set their ratios. They are one
/// statement, so that no answer has the ratios alone.
fn with_host_caveat<'s, 'r: 's>(
    sentences: String,
    standings: impl IntoIterator<Item = &'s Standing<'r>>,
    lang: Lang,
) -> String {
    if !standings.into_iter().any(Standing::depends_on_host) {
        return sentences;
    }
    let caveat = lang.pick(
        "This host was short of CPU time, so the ratios may differ elsewhere.",
        "本机 CPU 不足，这些比例在其他机器上可能不同。",
    );
    [&sentences, lang.space(), caveat].concat()
}
