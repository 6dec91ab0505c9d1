//! Clients that waited for the lock, and did not get it.

use results::metrics::cell_metrics::Starvation;
use results::run::CellResult;
use text::lang::tr;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statement<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let lang = scope.lang;
    let starvation = cell.fairness?.starvation?;
    let Starvation { starved, workers, most_acquisitions } = starvation;

    let name = scope.who(&[cell]);
    let full = tr!(
        lang,
        "With {name}, {starved} of {workers} clients waited for most of the window without getting the lock, \
         while one got it {most_acquisitions} times.",
        "使用 {name} 时，{workers} 个客户端中有 {starved} 个在测量窗口的大部分时间里一直等待而拿不到锁，\
         而另一个拿到了 {most_acquisitions} 次。"
    );
    let brief = tr!(
        lang,
        "{starved} of {workers} clients were starved.",
        "{workers} 个客户端中有 {starved} 个发生了饥饿。"
    );
    let statement = Statement::new(Kind::Starvation, full).or(brief).about(cell);
    Some(statement.with_severity(starvation.share()))
}
