//! The progress of snapshot transfers.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;

/// How far a snapshot with data has come.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SnapshotProgress {
    /// Whether this member sends it.
    pub outbound: bool,
    /// The other end.
    pub peer: u64,
    /// The group, or 0 for none.
    pub group: u64,
    /// `PEER-TERM-INDEX`, or `PEER-GROUP-TERM-INDEX`.
    pub id: String,
    /// `queued`, `resuming`, `transferring` or `completing`; at the end of an outbound one, `finished` or `failed`.
    pub state: String,
    /// How many bytes the receiver has.
    pub bytes: u64,
    /// The size, if it is known.
    pub total_bytes: Option<u64>,
    /// The rate of the last seconds.
    pub bytes_per_second: u64,
    /// The estimated time until the end.
    pub remaining: Option<Duration>,
    /// How often the transfer was interrupted and went on, by reason.
    pub retries: BTreeMap<String, u64>,
    /// Why it has failed, or else the cause of the last retry.
    pub error: Option<String>,
}

impl SnapshotProgress {
    pub(crate) fn of(outbound: bool, peer: u64, group: u64, data: &Value) -> SnapshotProgress {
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
