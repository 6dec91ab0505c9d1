//! Watches the just-in-time compilers of JVMs.

use std::time::Duration;

use procfs::process::{Process, Task};
use strategies::clock::Moment;
use tokio::time::sleep;

const POLL: Duration = Duration::from_millis(2);

/// The compiler threads of some processes.
pub(super) struct Compilers(Vec<Task>);

impl Compilers {
    pub(super) fn of(pids: impl IntoIterator<Item = u32>) -> Self {
        let threads = pids.into_iter().flat_map(|pid| Process::new(pid.cast_signed())?.tasks());
        // `C2 CompilerThre` in HotSpot, `JIT Compilation` in OpenJ9.
        let compiles = |thread: &Task| thread.stat().is_ok_and(|stat| stat.comm.contains("Compil"));
        Self(threads.flatten().flatten().filter(compiles).collect())
    }

    /// Waits until no compiler thread is running, for at most `allowance`, and deducts the wait
    /// from it.
    pub(super) async fn wait(&self, allowance: &mut Duration) {
        while !allowance.is_zero()
            && self.0.iter().flat_map(Task::stat).any(|stat| stat.state == 'R')
        {
            let began = Moment::now();
            sleep(POLL).await;
            *allowance = allowance.saturating_sub(Moment::now().since(began));
        }
    }
}

/// CPU time of the compiler threads of process `pid`; `None` if it has none.
pub(crate) fn compile_time(pid: u32) -> Option<Duration> {
    let Compilers(threads) = Compilers::of([pid]);
    let ticks = threads.iter().flat_map(Task::stat).map(|stat| stat.utime + stat.stime);
    Some(Duration::from_millis(
        ticks.reduce(u64::saturating_add)? * 1000 / procfs::ticks_per_second(),
    ))
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;
    use std::thread::Builder;

    use super::*;

    #[tokio::test]
    async fn only_a_running_compiler_uses_up_the_allowance() {
        let (started, start) = channel();
        let (order, orders) = channel();
        let compile = move || {
            started.send(()).unwrap();
            while orders.try_recv().is_err() {}
            orders.recv()
        };
        Builder::new().name("C2 CompilerThre".into()).spawn(compile).unwrap();
        start.recv().unwrap();
        let compilers = Compilers::of([std::process::id()]);
        let mut short = POLL;
        let mut long = Duration::from_mins(5);
        compilers.wait(&mut short).await;
        order.send(()).unwrap();
        compilers.wait(&mut long).await;
        assert!(short.is_zero() && !long.is_zero());
    }
}
