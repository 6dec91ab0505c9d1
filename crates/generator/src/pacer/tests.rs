use std::time::Duration;

use strategies::clock::Moment;
use workloads::timer::Alarm;

use super::pace;
use crate::assignment::load::Arrivals;
use crate::queue::{Due, Queue};
use crate::schedule::profile::Profile;
use crate::schedule::{Arrival, Rhythm, Schedule, Share};

async fn paced(schedule: Vec<Arrival>, start: Moment, capacity: usize) -> (Vec<Due>, Vec<Due>) {
    let queue = Queue::new(capacity);
    let mut rejected = Vec::new();
    let alarm = Alarm::new().expect("a timer");
    pace(schedule.into_iter(), (start, start), &alarm, &queue, |due| rejected.push(due))
        .await
        .expect("the timer works");
    let released = std::iter::from_fn(|| queue.pop()).collect();
    (released, rejected)
}

fn every_200_us(length: Duration) -> Vec<Arrival> {
    let rhythm = Rhythm {
        profile: Profile::even(5000.0),
        arrivals: Arrivals::Uniform,
        seed: 1,
        length: length.as_nanos().try_into().expect("a short time"),
    };
    Schedule::new(rhythm, Share { instance: 0, of: 1 }).collect()
}

#[tokio::test(flavor = "current_thread")]
async fn no_arrival_is_dispatched_early_or_skipped() {
    let start = Moment::now() + Duration::from_millis(5);
    let schedule = every_200_us(Duration::from_millis(200));
    let (released, rejected) = paced(schedule.clone(), start, 2000).await;
    assert_eq!((released.len(), rejected.len()), (1000, 0));
    for (due, arrival) in released.iter().zip(&schedule) {
        assert_eq!((due.arrival, due.intended), (arrival.number, start.0 + arrival.due));
        assert!(due.released >= due.intended, "{due:?}");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn late_arrivals_are_dispatched_at_once_and_keep_their_scheduled_start() {
    let start = Moment(Moment::now().0 - 1_000_000_000);
    let began = Moment::now();
    let (released, _) = paced(every_200_us(Duration::from_millis(200)), start, 2000).await;
    assert_eq!(released.len(), 1000);
    assert!(released.iter().all(|due| due.released >= began.0 && due.intended < began.0));
}

#[tokio::test(flavor = "current_thread")]
async fn arrivals_are_rejected_when_the_queue_is_full() {
    let start = Moment(Moment::now().0 - 1_000_000_000);
    let (released, rejected) = paced(every_200_us(Duration::from_millis(2)), start, 4).await;
    assert_eq!((released.len(), rejected.len()), (4, 6));
    assert_eq!(rejected[0].arrival, 4);
}
