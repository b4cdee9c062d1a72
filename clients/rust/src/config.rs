use std::path::PathBuf;

use crate::peer::{Membership, Peer};

/// Identifies the node, and says how to reach its sidecar.
#[derive(Clone, Debug)]
#[must_use]
pub struct Config {
    pub(crate) url: String,
    pub(crate) member: u64,
    pub(crate) cluster: u64,
    pub(crate) membership: Option<Membership>,
    /// `None` leaves the choice to the adapter.
    pub(crate) merge: Option<bool>,
    pub(crate) snapshot_memory_bytes: u64,
    pub(crate) token_file: Option<PathBuf>,
    #[cfg(feature = "tls")]
    pub(crate) tls: Option<crate::tls::Tls>,
}

impl Config {
    /// Creates a configuration. The IDs must match the sidecar's, and `url` is its `--listen-node` address:
    /// `http(s)://HOST:PORT` or `unix:/PATH`.
    pub fn new(url: impl Into<String>, member: u64, cluster: u64) -> Config {
        Config {
            url: url.into(),
            member,
            cluster,
            membership: None,
            merge: None,
            snapshot_memory_bytes: crate::memory::DEFAULT_BYTES,
            token_file: None,
            #[cfg(feature = "tls")]
            tls: None,
        }
    }

    /// Sets the initial peers, like [`Client::set_peers`](crate::Client::set_peers). By default, the sidecar keeps
    /// the peers that it has.
    pub fn peers(mut self, peers: impl IntoIterator<Item = Peer>, removed: impl IntoIterator<Item = u64>) -> Config {
        self.membership = Some(Membership::complete(peers, removed));
        self
    }

    /// Sets whether the sidecar may merge consecutive MsgApp and MsgAppResp messages, which must then mean what they
    /// do in raft-rs. By default, only the raft-rs adapter enables this.
    pub fn merge(mut self, enabled: bool) -> Config {
        self.merge = Some(enabled);
        self
    }

    /// Limits the total size of the received snapshots that [`Download::read_to_end`](crate::Download::read_to_end)
    /// and the raft-rs adapter hold in memory. Further ones wait in order of arrival, and a larger one is read alone.
    /// The default is 64 MiB.
    pub fn snapshot_memory_bytes(mut self, bytes: u64) -> Config {
        self.snapshot_memory_bytes = bytes;
        self
    }

    /// Sets the file that contains the sidecar's token. It is read for each connection.
    pub fn token_file(mut self, path: impl Into<PathBuf>) -> Config {
        self.token_file = Some(path.into());
        self
    }

    /// Sets the PEM file that contains the sidecar's CA or self-signed certificate. It is read for each connection.
    #[cfg(feature = "tls")]
    pub fn ca_file(mut self, path: impl Into<PathBuf>) -> Config {
        self.tls = Some(crate::tls::Tls::CaFile(path.into()));
        self
    }

    /// Sets the complete TLS configuration, instead of a [CA file](Config::ca_file).
    #[cfg(feature = "tls")]
    pub fn tls(mut self, config: std::sync::Arc<crate::rustls::ClientConfig>) -> Config {
        self.tls = Some(crate::tls::Tls::Custom(config));
        self
    }
}
