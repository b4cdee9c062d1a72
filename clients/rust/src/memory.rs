//! The limit on the total size of the received snapshots that are in memory.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Holds several ordinary snapshots, and fits in a small container.
pub(crate) const DEFAULT_BYTES: u64 = 64 << 20;

/// The size of a permit. A semaphore grants at most `u32::MAX` permits at once.
const PERMIT_BYTES: u64 = 1 << 10;

/// Clones share the total, which outlives the sessions.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotMemory {
    permits: Arc<Semaphore>,
    total: u32,
}

impl SnapshotMemory {
    pub(crate) fn new(bytes: u64) -> SnapshotMemory {
        let most = u32::try_from(Semaphore::MAX_PERMITS).unwrap_or(u32::MAX);
        let total = (bytes / PERMIT_BYTES).clamp(1, most.into()) as u32;
        SnapshotMemory { permits: Arc::new(Semaphore::new(total as usize)), total }
    }

    /// Waits in order of arrival. A size above the total is granted when nothing else is reserved.
    pub(crate) async fn reserve(&self, bytes: u64) -> OwnedSemaphorePermit {
        let permits = bytes.div_ceil(PERMIT_BYTES).min(self.total.into()) as u32;
        self.permits.clone().acquire_many_owned(permits).await.expect("the semaphore is never closed")
    }
}
