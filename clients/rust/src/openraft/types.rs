//! What the adapter needs to know about the application's types.

use openraft::impls::{BasicNode, EmptyNode, NodeInfo};
use openraft::vote::{RaftLeaderId, RaftTerm, leader_id_adv, leader_id_std};
use openraft::{NodeId, RaftTypeConfig};
use sha2::{Digest, Sha256};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite};

/// A type configuration that the adapter supports. Implemented automatically.
pub trait TypeConfig:
    RaftTypeConfig<NodeId: MemberId, Node: PeerUrl, LeaderId: RaftLeaderId<Committed: LogTerm>>
{
}

impl<C> TypeConfig for C where
    C: RaftTypeConfig<NodeId: MemberId, Node: PeerUrl, LeaderId: RaftLeaderId<Committed: LogTerm>>
{
}

/// The data of a snapshot, such as a `tokio::fs::File` or a `Cursor<Vec<u8>>`. Implemented automatically.
pub trait SnapshotData: AsyncRead + AsyncWrite + AsyncSeek + Unpin + Send + 'static {}

impl<S: AsyncRead + AsyncWrite + AsyncSeek + Unpin + Send + 'static> SnapshotData for S {}

/// A node ID.
pub trait MemberId {
    /// Returns the `--member-id` of the node's sidecar. It must be unique in the cluster, and not 0.
    fn member_id(&self) -> u64;
}

/// A number is its own member ID, except that 0 is mapped like the string `"0"`.
impl MemberId for u64 {
    fn member_id(&self) -> u64 {
        if *self == 0 { "0".member_id() } else { *self }
    }
}

impl MemberId for u32 {
    fn member_id(&self) -> u64 {
        u64::from(*self).member_id()
    }
}

/// The rule of `rafthttp member-id --server-id`: 1 to 16 lowercase hexadecimal digits without a leading zero are that
/// number. Any other string maps to the first 8 bytes of its SHA-256 hash.
impl MemberId for str {
    fn member_id(&self) -> u64 {
        match u64::from_str_radix(self, 16) {
            Ok(id) if id != 0 && format!("{id:x}") == self => id,
            _ => Sha256::digest(self)[..8].iter().fold(0, |id, byte| id << 8 | u64::from(*byte)),
        }
    }
}

impl MemberId for String {
    fn member_id(&self) -> u64 {
        self.as_str().member_id()
    }
}

/// The description of a node in the membership.
pub trait PeerUrl {
    /// Returns the peer URL of the node's sidecar; `HOST:PORT` means HTTP. If it is empty for any node, the adapter
    /// does not update the sidecar's peers.
    fn peer_url(&self) -> &str;
}

impl PeerUrl for BasicNode {
    fn peer_url(&self) -> &str {
        &self.addr
    }
}

impl PeerUrl for NodeInfo {
    fn peer_url(&self) -> &str {
        &self.raft_addr
    }
}

impl PeerUrl for EmptyNode {
    fn peer_url(&self) -> &str {
        ""
    }
}

impl PeerUrl for () {
    fn peer_url(&self) -> &str {
        ""
    }
}

/// The leader ID in a log ID.
pub trait LogTerm {
    /// Returns the term, or `None` if it is not a number.
    fn log_term(&self) -> Option<u64>;
}

impl<T: RaftTerm> LogTerm for leader_id_std::CommittedLeaderId<T> {
    fn log_term(&self) -> Option<u64> {
        self.term.as_u64()
    }
}

impl<T: RaftTerm, N: NodeId> LogTerm for leader_id_adv::LeaderId<T, N> {
    fn log_term(&self) -> Option<u64> {
        self.term.as_u64()
    }
}

impl LogTerm for u64 {
    fn log_term(&self) -> Option<u64> {
        Some(*self)
    }
}
