//! The wall clock of one process of ours, which a fault can set; where it does not, it shows the true time.

use std::ffi::OsString;
use std::io;
use std::time::Duration;

use clock_shim::{Clock, Shim};

/// The wall clock of one process.
#[derive(Debug)]
pub struct WallClock {
    clock: Clock,
    /// What it is ahead of the true time, nanoseconds.
    ahead: i64,
}

/// Which way a clock jumps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// It shows a later time.
    Forward,
    /// It shows an earlier one.
    Backward,
}

impl WallClock {
    /// A new one for the process `name`, which shows the true time.
    ///
    /// # Errors
    ///
    /// What the file system says.
    pub fn new(shim: &Shim, name: &str) -> io::Result<Self> {
        Ok(Self { clock: shim.clock(name)?, ahead: 0 })
    }

    /// What the process is started with.
    pub fn environment(&self) -> [(&'static str, OsString); 2] {
        self.clock.environment()
    }

    /// It jumps by so much, from wherever it stands.
    ///
    /// # Errors
    ///
    /// What the file system says.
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

    /// It shows the true time again.
    ///
    /// # Errors
    ///
    /// What the file system says.
    pub fn set_right(&mut self) -> io::Result<()> {
        self.clock.set(0)?;
        self.ahead = 0;
        Ok(())
    }
}
