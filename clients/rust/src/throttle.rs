use std::time::{Duration, Instant};
use std::{fmt, mem};

use log::warn;

const INTERVAL: Duration = Duration::from_secs(5);

/// Limits the rate of a recurring warning.
#[derive(Debug, Default)]
pub(crate) struct Throttle {
    last: Option<Instant>,
    suppressed: u64,
}

impl Throttle {
    pub(crate) fn warn(&mut self, message: fmt::Arguments<'_>) {
        if self.last.is_some_and(|last| last.elapsed() < INTERVAL) {
            self.suppressed += 1;
            return;
        }
        self.last = Some(Instant::now());
        match mem::take(&mut self.suppressed) {
            0 => warn!("{message}"),
            1 => warn!("{message} (1 similar message suppressed)"),
            suppressed => warn!("{message} ({suppressed} similar messages suppressed)"),
        }
    }
}
