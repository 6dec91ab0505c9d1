//! Timers that are more precise than Tokio's, whose resolution is one millisecond.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::future::poll_fn;
use std::io;
use std::os::fd::{AsFd, AsRawFd, RawFd};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use nix::sys::time::TimeSpec;
use nix::sys::timerfd::{ClockId, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};
use strategies::clock::Moment;
use tokio::io::unix::AsyncFd;

/// A timerfd on `CLOCK_MONOTONIC`, accurate to tens of microseconds on an idle machine.
#[derive(Debug)]
pub struct Alarm {
    timer: AsyncFd<Descriptor>,
}

/// Wraps a timerfd so that Tokio can poll it.
#[derive(Debug)]
struct Descriptor(TimerFd);

impl AsRawFd for Descriptor {
    fn as_raw_fd(&self) -> RawFd {
        self.0.as_fd().as_raw_fd()
    }
}

impl Alarm {
    /// Creates an unarmed timer. Must be called within a Tokio runtime. Fails if the process has no
    /// file descriptor left.
    pub fn new() -> io::Result<Self> {
        let flags = TimerFlags::TFD_NONBLOCK | TimerFlags::TFD_CLOEXEC;
        let timer = TimerFd::new(ClockId::CLOCK_MONOTONIC, flags)?;
        // `AsyncFd::new` is deprecated, but its replacement, `AsyncFd::register`, is unsafe. The
        // call is sound because `Descriptor` owns its file descriptor for its whole lifetime.
        #[allow(deprecated, reason = "the successor is an unsafe function")]
        let timer = AsyncFd::new(Descriptor(timer))?;
        Ok(Self { timer })
    }

    /// Waits until `moment`, unless it has passed, and returns the current time. Fails only if the
    /// kernel rejects a deadline outside the clock's range.
    pub async fn until(&self, moment: Moment) -> io::Result<Moment> {
        loop {
            let now = Moment::now();
            if now >= moment {
                return Ok(now);
            }
            self.set(moment)?;
            poll_fn(|cx| self.poll_fired(cx)).await?;
        }
    }

    fn set(&self, moment: Moment) -> io::Result<()> {
        // Zero would disarm the timer.
        let at = Duration::from_nanos(moment.0.max(1));
        let flags = TimerSetTimeFlags::TFD_TIMER_ABSTIME;
        Ok(self.timer.get_ref().0.set(Expiration::OneShot(TimeSpec::from_duration(at)), flags)?)
    }

    /// Ready once the timer has fired since the last call. That may be for an earlier deadline, so
    /// check the clock.
    fn poll_fired(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // The expiration count need not be read: arming the timer resets it, so the next expiry is
        // a new readiness event.
        self.timer.poll_read_ready(cx).map_ok(|mut ready| ready.clear_ready())
    }
}

/// Shares one alarm among all sleeping tasks of a thread, so that 5,000 workers need one file
/// descriptor.
#[derive(Debug)]
pub struct Timer {
    alarm: Alarm,
    sleepers: RefCell<Sleepers>,
}

#[derive(Debug, Default)]
struct Sleepers {
    /// The deadline and slot of each sleeper, earliest first.
    due: BinaryHeap<Reverse<(Moment, usize)>>,
    /// The waker of each sleeper; `None` once it has been woken or dropped.
    slots: Vec<Option<Waker>>,
    /// The slots that neither a sleeper nor an entry of `due` refers to.
    free: Vec<usize>,
    /// Wakes the task that runs [`Timer::drive`].
    drive_task: Option<Waker>,
    /// The deadline to which the alarm is set.
    armed: Option<Moment>,
}

impl Timer {
    /// Creates a timer, which fires only while [`Timer::drive`] is polled. Must be called within a
    /// Tokio runtime. Fails if the process has no file descriptor left.
    pub fn new() -> io::Result<Rc<Self>> {
        Ok(Rc::new(Self { alarm: Alarm::new()?, sleepers: RefCell::default() }))
    }

    /// Wakes sleepers at their deadlines. Run it as a task on the sleepers' thread. It returns only
    /// if the kernel timer fails.
    pub async fn drive(self: Rc<Self>) -> io::Result<()> {
        poll_fn(|cx| self.poll_drive(cx)).await
    }

    fn poll_drive(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.sleepers.borrow_mut().drive_task = Some(cx.waker().clone());
        loop {
            let Some(next) = self.sleepers.borrow_mut().wake_due(Moment::now()) else {
                self.sleepers.borrow_mut().armed = None;
                return Poll::Pending;
            };

            if self.sleepers.borrow().armed != Some(next) {
                self.alarm.set(next)?;
                self.sleepers.borrow_mut().armed = Some(next);
            }
            match self.alarm.poll_fired(cx) {
                Poll::Ready(Ok(())) => self.sleepers.borrow_mut().armed = None,
                Poll::Ready(Err(error)) => return Poll::Ready(Err(error)),
                Poll::Pending => return Poll::Pending,
            }
        }
    }

    /// Sleeps for `duration`; a zero duration does not sleep at all.
    pub async fn sleep(&self, duration: Duration) {
        if !duration.is_zero() {
            self.sleep_until(Moment::now() + duration).await;
        }
    }

    /// Sleeps until `moment`. Dropping the future cancels the sleep.
    pub async fn sleep_until(&self, moment: Moment) {
        let mut sleeper = Sleeper { timer: self, slot: None };
        poll_fn(|cx| {
            if Moment::now() >= moment {
                return Poll::Ready(());
            }
            sleeper.register(moment, cx);
            Poll::Pending
        })
        .await;
    }
}

impl Sleepers {
    /// Wakes all sleepers that are due, and returns the next deadline.
    fn wake_due(&mut self, now: Moment) -> Option<Moment> {
        while let Some(Reverse((due, slot))) = self.due.peek().copied() {
            if due > now {
                return Some(due);
            }
            self.due.pop();
            match self.slots[slot].take() {
                Some(waker) => waker.wake(),
                // The sleeper was dropped. Its slot can be reused now that no heap entry refers to
                // it.
                None => self.free.push(slot),
            }
        }
        None
    }
}

/// One sleep. Frees its slot when dropped.
struct Sleeper<'a> {
    timer: &'a Timer,
    slot: Option<usize>,
}

impl Sleeper<'_> {
    /// Arranges for the task of `cx` to be woken at `moment`.
    fn register(&mut self, moment: Moment, cx: &Context<'_>) {
        let mut sleepers = self.timer.sleepers.borrow_mut();
        // A sleeper that is polled again before it is woken only replaces its waker.
        if let Some(slot) = self.slot.filter(|slot| sleepers.slots[*slot].is_some()) {
            sleepers.slots[slot] = Some(cx.waker().clone());
            return;
        }

        let slot = self.slot.or_else(|| sleepers.free.pop()).unwrap_or_else(|| {
            sleepers.slots.push(None);
            sleepers.slots.len() - 1
        });
        self.slot = Some(slot);
        sleepers.slots[slot] = Some(cx.waker().clone());
        sleepers.due.push(Reverse((moment, slot)));

        // The driving task must set the alarm again if this deadline is the earliest.
        if sleepers.armed.is_none_or(|armed| moment < armed)
            && let Some(drive_task) = &sleepers.drive_task
        {
            drive_task.wake_by_ref();
        }
    }
}

impl Drop for Sleeper<'_> {
    fn drop(&mut self) {
        let Some(slot) = self.slot else { return };
        let mut sleepers = self.timer.sleepers.borrow_mut();
        if sleepers.slots[slot].take().is_none() {
            // The sleeper was woken, so no heap entry refers to the slot and it can be reused.
            sleepers.free.push(slot);
        }
    }
}
