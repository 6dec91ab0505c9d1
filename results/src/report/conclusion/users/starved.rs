//! Clients that waited for the lock, and never got it.

use crate::metrics::cell_metrics::Starvation;
use crate::report::statement::scope::Scope;
use crate::report::statement::{Kind, Statement};
use crate::run::CellResult;
use crate::text::lang::tr;

pub(super) fn statement<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let lang = scope.lang;
    let starvation = cell.fairness?.starvation?;
    let Starvation { starved, workers, most_acquisitions } = starvation;

    let name = scope.who(&[cell]);
    let full = tr!(
        lang,
        "With {name}, {starved} of {workers} clients waited and never got the lock within the window, \
         while one got it {most_acquisitions} times.",
        "使用 {name} 时，{workers} 个客户端中有 {starved} 个一直等待，在测量窗口内从未拿到锁，\
         而另一个拿到了 {most_acquisitions} 次。"
    );
    let brief = tr!(
        lang,
        "{starved} of {workers} clients never got the lock.",
        "{workers} 个客户端中有 {starved} 个从未拿到锁。"
    );
    let statement = Statement::new(Kind::Starvation, full).or(brief).about(cell);
    Some(statement.with_severity(starvation.share()))
}
