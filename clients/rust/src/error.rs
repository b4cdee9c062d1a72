//! The errors of the client.

use std::io;

/// Why a request to the sidecar has failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The configuration cannot be used.
    #[error("{0}")]
    Config(String),
    /// The sidecar rejected the request.
    #[error("the sidecar responded with {status}: {text}")]
    Refused {
        /// The status of HTTP.
        status: u16,
        /// What the sidecar says is wrong.
        text: String,
    },
    /// There is no connection, or it has ended.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The node has to stop.
    #[error("{0}")]
    Stop(#[from] Stop),
}

/// Why the node has to stop. Nothing is sent or received any more.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Stop {
    /// The member has been removed from its cluster. It must not come back with the same ID.
    #[error("this member has been removed from the cluster, as member {reported_by:x} says: {reason}")]
    Removed {
        /// The member that says so.
        reported_by: u64,
        /// What that member says.
        reason: String,
    },
    /// The sidecar is that of another member.
    #[error("the sidecar at {url} is that of member {member:x} in cluster {cluster:x}: expected {expected}")]
    WrongSidecar {
        /// The URL of the sidecar.
        url: String,
        /// Whose sidecar it is.
        member: u64,
        /// The cluster of that member.
        cluster: u64,
        /// The member and the cluster of the configuration.
        expected: String,
    },
}
