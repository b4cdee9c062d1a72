//! Rate-limited warnings.

use std::fmt::Arguments;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use slog::{Logger, warn};

/// The minimum interval between warnings. It matches the sidecar's log rate limit.
const INTERVAL: Duration = Duration::from_secs(5);

/// Logs one kind of warning, at most once per interval.
pub(crate) struct ThrottledLog {
    log: Logger,
    /// The time of the last logged warning and the number suppressed since then.
    last: Mutex<Option<(Instant, u64)>>,
}

impl ThrottledLog {
    pub fn new(log: &Logger) -> ThrottledLog {
        ThrottledLog { log: log.clone(), last: Mutex::new(None) }
    }

    pub fn warn(&self, text: Arguments) {
        let mut last = self.last.lock().unwrap();
        if let Some((_, suppressed)) = last.as_mut().filter(|(time, _)| time.elapsed() < INTERVAL) {
            *suppressed += 1;
            return;
        }
        let previous = last.replace((Instant::now(), 0));
        drop(last);
        match previous {
            None | Some((_, 0)) => warn!(self.log, "{text}"),
            Some((_, suppressed)) => warn!(self.log, "{text} ({suppressed} similar messages suppressed)"),
        }
    }
}
