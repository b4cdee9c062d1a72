//! Queues reports of applied entries, and sends them from a thread.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{io, thread};

use serde_json::{Value, json};

const MAX_QUEUED: usize = 65_536;
/// Keeps a request below the test cluster's limit of 64 KiB, even if every character of the digests is escaped.
const MAX_PER_REQUEST: usize = 64;
/// Lets reports accumulate, so that each does not cost a request.
const INTERVAL: Duration = Duration::from_millis(50);

/// Reports applied entries from a task or thread that cannot borrow the [`Cluster`](super::Cluster).
#[derive(Clone, Debug)]
pub struct Reporter(Arc<Mutex<Queue>>);

#[derive(Debug, Default)]
struct Queue {
    reports: VecDeque<(String, u64, String)>,
    dropped: usize,
    is_closed: bool,
}

impl Reporter {
    pub(super) fn new() -> Reporter {
        Reporter(Arc::default())
    }

    /// See [`Cluster::report_applied`](super::Cluster::report_applied). Does nothing after the cluster is dropped.
    pub fn report_applied(&self, name: &str, index: u64, digest: &str) {
        let mut queue = self.lock();
        if queue.is_closed || queue.reports.len() == MAX_QUEUED {
            queue.dropped += 1;
        } else {
            queue.reports.push_back((name.to_owned(), index, digest.to_owned()));
        }
    }

    /// Sends batches, each with whether a report has been lost, until the queue is closed and empty.
    /// Returns the first error.
    pub(super) fn run(&self, mut send: impl FnMut(Vec<Value>, bool) -> io::Result<()>) -> io::Result<()> {
        let to_json = |(member, index, digest)| json!({"member": member, "index": index, "digest": digest});
        let mut result: io::Result<()> = Ok(());
        loop {
            let mut queue = self.lock();
            let (count, is_closed) = (queue.reports.len().min(MAX_PER_REQUEST), queue.is_closed);
            let batch = Vec::from_iter(queue.reports.drain(..count));
            let has_lost = queue.dropped > 0 || result.is_err();
            drop(queue);
            if count > 0 {
                result = result.and(send(batch.into_iter().map(to_json).collect(), has_lost));
            }
            if count < MAX_PER_REQUEST {
                if is_closed {
                    return result;
                }
                thread::sleep(INTERVAL);
            }
        }
    }

    /// Stops accepting reports, and returns how many were dropped.
    pub(super) fn close(&self) -> usize {
        let mut queue = self.lock();
        queue.is_closed = true;
        queue.dropped
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drops_when_full_and_flushes_in_batches() {
        let (reporter, mut sizes) = (Reporter::new(), Vec::new());
        (0..MAX_QUEUED + 3).for_each(|_| reporter.report_applied("a", 1, "x"));
        assert_eq!(reporter.close(), 3);

        let result = reporter.run(|batch, has_lost| {
            assert!(has_lost);
            reporter.report_applied("a", 1, "after close");
            sizes.push(batch.len());
            Ok(())
        });

        result.unwrap();
        assert_eq!(sizes, [MAX_PER_REQUEST; MAX_QUEUED / MAX_PER_REQUEST]);
    }
}
