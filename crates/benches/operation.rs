//! Measures a worker's overhead per operation, from its start to its recorded end. Runs `lock-only`
//! under `control-none`, which needs no network, so that the cost of the lock is excluded.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use criterion::{Criterion, criterion_group, criterion_main};
use history::event::OpId;
use history::writer::HistoryWriter;
use history::{Header, Origin};
use serde_json::Value;
use strategies::clock::Moment;
use strategies::lock::LeasePolicy;
use strategies::strategy::{Endpoints, InstanceSetup};
use tokio::runtime::Builder;
use workloads::caller::Caller;
use workloads::op::{Attempt, Op};
use workloads::perform::{Cancel, perform};
use workloads::register::guard::Guard;
use workloads::session::Session;
use workloads::session::listener::Listener;
use workloads::session::recorder::Recorder;
use workloads::stop::Stop;
use workloads::surroundings::{Surroundings, Terms};
use workloads::timer::Timer;

fn recorder(folder: &Path) -> Rc<Recorder> {
    let origin =
        Origin { run: "bench", cell: "bench", trial: 1, agent: 0, instance: 0, strategy: "none" };
    let header = Header::of_this_process(&origin).expect("/proc tells the boot");
    let writer = HistoryWriter::create(&folder.join("history-0.lbh"), &header);
    Rc::new(Recorder::new(Box::new(writer.expect("the temporary directory takes a history"))))
}

async fn session(recorder: Rc<Recorder>) -> Session {
    let probe = Rc::new(Listener::new(Rc::clone(&recorder), Arc::default()));
    let terms = Terms {
        caller: Caller::Naive,
        guard: Guard::None,
        patience: Duration::from_secs(1),
        lease: LeasePolicy::Fixed(Duration::from_secs(10)),
        readers: false,
        locks: "lockbench:bench:lock".into(),
    };
    let around = Surroundings {
        terms: Rc::new(terms),
        recorder,
        register: None,
        probe: Rc::clone(&probe) as _,
        timer: Timer::new().expect("a timer"),
    };
    let setup = InstanceSetup {
        endpoints: Endpoints::default(),
        identity: "bench".into(),
        workers: 1,
        seed: 1,
    };
    let entry = strategies::catalog::find("control-none").expect("it is in the catalogue");
    let strategy = (entry.build)(&Value::Null).expect("it has no options");
    let lock = strategy.open(&setup, probe).await.expect("it needs no server");
    Session::new(lock.client(0).await.expect("anybody may"), around)
}

/// The time to run `operations` sequential operations with a fresh history.
async fn time_operations(operations: u64) -> Duration {
    let folder = tempfile::tempdir().expect("there is a temporary directory");
    let recorder = recorder(folder.path());
    let mut session = session(Rc::clone(&recorder)).await;
    let entry = workloads::catalog::find("lock-only").expect("it is in the catalogue");
    let workload = (entry.build)(&Value::Null).expect("its defaults are good");
    let stop = Stop::new(1);
    let begin = Moment::now();
    for sequence in 0..operations {
        let Moment(now) = Moment::now();
        let id = OpId::new(0, sequence);
        let attempt = Attempt::First;
        let arrival = sequence;
        let key = 0;
        let intended = now;
        let released = now;
        let taken = now;
        let op = Op { id, arrival, attempt, key, intended, released, taken };
        perform(&*workload, &op, &mut session, Cancel { stop: &stop, slot: 0 }).await;
    }
    let length = Moment::now().since(begin);
    assert_eq!(recorder.finish(), None, "everything was recorded");
    length
}

fn one_operation(criterion: &mut Criterion) {
    let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
    criterion.bench_function("carry out and record one operation", |bencher| {
        bencher.iter_custom(|operations| runtime.block_on(time_operations(operations)));
    });
}

criterion_group! {
    name = benches;
    // Each warm-up batch records one history; this limit keeps it below half a gigabyte.
    config = Criterion::default().warm_up_time(Duration::from_millis(500));
    targets = one_operation
}
criterion_main!(benches);
