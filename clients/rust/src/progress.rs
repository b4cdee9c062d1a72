//! Snapshot progress reporting.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;

/// The progress of a snapshot transfer.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SnapshotProgress {
    /// Whether the local member is the sender.
    pub outbound: bool,
    /// The remote member's ID.
    pub peer: u64,
    /// The group ID, or 0 for an ungrouped snapshot.
    pub group: u64,
    /// The transfer ID: `PEER-TERM-INDEX` or `PEER-GROUP-TERM-INDEX`.
    pub id: String,
    /// One of `queued`, `resuming`, `transferring` or `completing`. In the last update of an
    /// outbound transfer, the state is `finished` or `failed`.
    pub state: String,
    /// The number of bytes received so far.
    pub bytes: u64,
    /// The total size in bytes, if known.
    pub total_bytes: Option<u64>,
    /// The transfer rate over the last few seconds.
    pub bytes_per_second: u64,
    /// The estimated time remaining.
    pub remaining: Option<Duration>,
    /// The number of retries, keyed by reason.
    pub retries: BTreeMap<String, u64>,
    /// The error that caused the transfer to fail or triggered the most recent retry.
    pub error: Option<String>,
}

impl SnapshotProgress {
    pub(crate) fn from_event(outbound: bool, peer: u64, group: u64, data: &Value) -> SnapshotProgress {
        let text = |name: &str| data[name].as_str().map(String::from);
        let retries = data["retries"].as_object().into_iter().flatten();
        SnapshotProgress {
            outbound,
            peer,
            group,
            id: text("id").unwrap_or_default(),
            state: text("phase").or_else(|| text("state")).unwrap_or_default(),
            bytes: data["bytes"].as_u64().unwrap_or_default(),
            total_bytes: data["totalBytes"].as_u64(),
            bytes_per_second: data["bytesPerSecond"].as_u64().unwrap_or_default(),
            remaining: data["remainingSeconds"].as_f64().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()),
            retries: retries.map(|(reason, count)| (reason.clone(), count.as_u64().unwrap_or_default())).collect(),
            error: text("error").or_else(|| text("lastError")),
        }
    }
}
