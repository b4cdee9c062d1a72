//! The client's configuration.

use std::path::PathBuf;
use std::sync::mpsc::SyncSender;

use raft::INVALID_ID;
use slog::Logger;

use crate::envelope::SeparateSnapshot;
use crate::progress::SnapshotProgress;

/// Connection settings and optional listeners for a client.
#[derive(Clone, Debug)]
pub struct Config {
    /// The sidecar's `--listen-node` address: `http(s)://HOST:PORT` or `unix:/PATH`.
    pub url: String,
    /// The local member ID. Must match the sidecar's.
    pub member: u64,
    /// The cluster ID. Must match the sidecar's.
    pub cluster: u64,
    /// The path of the sidecar's `--node-token-file`, if any. The file is read for each request.
    pub token_file: Option<PathBuf>,
    /// A PEM file containing the CA that issued the sidecar's certificate. Required for https URLs.
    /// The file is read for each connection.
    pub ca_file: Option<PathBuf>,
    /// Receives progress updates for inbound and outbound snapshot transfers, about once per
    /// second. Updates are dropped if the channel is full.
    pub snapshot_progress: Option<SyncSender<SnapshotProgress>>,
    /// Notified when the sidecar begins to shut down, unless the channel is full. The sidecar keeps
    /// forwarding messages until the client is dropped or the grace period expires, so a leader
    /// should transfer leadership at this point.
    pub draining: Option<SyncSender<()>>,
    /// Receives each MsgSnapshot whose data is stored at the sidecar. The snapshot is dropped if
    /// the channel is full. By default, the data is delivered to the node inside the message.
    pub separate_snapshots: Option<SyncSender<SeparateSnapshot>>,
    /// The logger for outages and dropped messages. Warnings are rate-limited.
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
