//! The client's configuration.

use std::path::PathBuf;
use std::sync::mpsc::SyncSender;

use raft::INVALID_ID;
use slog::Logger;

use crate::envelope::SeparateSnapshot;
use crate::progress::SnapshotProgress;

/// The sidecar to connect to, and the optional listeners.
#[derive(Clone, Debug)]
pub struct Config {
    /// Where the sidecar listens for its node (`--listen-node`): `http(s)://HOST:PORT` or `unix:/PATH`.
    pub url: String,
    /// The ID of the node. The sidecar must have the same.
    pub member: u64,
    /// The ID of the node's cluster. The sidecar must have the same.
    pub cluster: u64,
    /// The sidecar's `--node-token-file`, if it has one. The file is read for each request.
    pub token_file: Option<PathBuf>,
    /// The CA that has issued the sidecar's certificate, PEM. A URL that begins with https needs it. The file is read for each
    /// connection.
    pub ca_file: Option<PathBuf>,
    /// Gets the progress of each snapshot with data that is sent or received, about once per second, unless the channel is full.
    pub snapshot_progress: Option<SyncSender<SnapshotProgress>>,
    /// Gets a value when the sidecar begins to shut down, unless the channel is full. The sidecar carries messages until the
    /// client is dropped or its grace period ends, so a leader should transfer its leadership now.
    pub draining: Option<SyncSender<()>>,
    /// Opts in to separate snapshot data: a MsgSnapshot whose data is stored at the sidecar goes to this channel instead of to
    /// the node. If the channel is full, the snapshot is dropped. By default, such data arrives inside the message.
    pub separate_snapshots: Option<SyncSender<SeparateSnapshot>>,
    /// Receives outages and the reasons for dropped messages, rate-limited.
    pub log: Logger,
}

impl Default for Config {
    fn default() -> Self {
        Config {
            url: "http://127.0.0.1:2381".into(),
            member: INVALID_ID,
            cluster: 0,
            token_file: None,
            ca_file: None,
            snapshot_progress: None,
            draining: None,
            separate_snapshots: None,
            log: Logger::root(slog::Discard, slog::o!()),
        }
    }
}
