//! Error types.

use std::io;

/// An error returned by the client.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The configuration is invalid.
    #[error("{0}")]
    Config(String),
    /// The sidecar rejected the request.
    #[error("the sidecar responded with {status}: {text}")]
    Status {
        /// The HTTP status code.
        status: u16,
        /// The sidecar's error message.
        text: String,
    },
    /// An I/O error occurred, such as a failed or lost connection.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The node must stop.
    #[error("{0}")]
    Stop(#[from] Stop),
}

/// The reason why the node must stop. The client no longer sends or receives messages.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Stop {
    /// The member was removed from the cluster. Its ID must not be reused.
    #[error("this member was removed from the cluster, as reported by member {reported_by:x}: {reason}")]
    Removed {
        /// The member that reported the removal.
        reported_by: u64,
        /// The reason given by the reporting member.
        reason: String,
    },
    /// The sidecar belongs to another member.
    #[error("the sidecar at {url} belongs to member {member:x} in cluster {cluster:x}, not to {expected}")]
    WrongSidecar {
        /// The sidecar's URL.
        url: String,
        /// The sidecar's member ID.
        member: u64,
        /// The sidecar's cluster ID.
        cluster: u64,
        /// A description of the configured member and cluster.
        expected: String,
    },
}
