//! The adjustable wall clock of a child process. It shows the true time until a fault changes it.

use std::ffi::OsString;
use std::io;
use std::time::Duration;

use anyhow::Context as _;
use clock_shim::{Clock, Shim};
use nix::time::{ClockId, clock_gettime};
use strategies::clock::Moment;

/// The wall clock of one process.
#[derive(Debug)]
pub struct WallClock {
    clock: Clock,
    /// Its offset from the true time, nanoseconds.
    ahead: i64,
}

/// The direction of a clock jump.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Way {
    /// To a later time.
    Forward,
    /// To an earlier time.
    Backward,
}

impl WallClock {
    /// Creates a clock for the process `name`, with no offset.
    pub fn new(shim: &Shim, name: &str) -> io::Result<Self> {
        Ok(Self { clock: shim.clock(name)?, ahead: 0 })
    }

    /// The environment variables to start the process with.
    pub fn environment(&self) -> [(&'static str, OsString); 2] {
        self.clock.environment()
    }

    /// Steps the clock by `by`, relative to its current offset.
    pub fn jump(&mut self, by: Duration, way: Way) -> io::Result<()> {
        let by = i64::try_from(by.as_nanos()).unwrap_or(i64::MAX);
        let ahead = match way {
            Way::Forward => self.ahead.saturating_add(by),
            Way::Backward => self.ahead.saturating_sub(by),
        };
        self.clock.set(ahead)?;
        self.ahead = ahead;
        Ok(())
    }

    /// Resets the clock to the true time.
    pub fn set_right(&mut self) -> io::Result<()> {
        self.clock.set(0)?;
        self.ahead = 0;
        Ok(())
    }
}

/// The offset of this process's wall clock from its monotonic clock, in nanoseconds.
pub fn own_offset() -> anyhow::Result<i64> {
    let wall = clock_gettime(ClockId::CLOCK_REALTIME).context("the wall clock cannot be read")?;
    let wall = wall.tv_sec() * 1_000_000_000 + wall.tv_nsec();
    Ok(wall - i64::try_from(Moment::now().0)?)
}
