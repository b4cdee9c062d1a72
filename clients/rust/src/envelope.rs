//! Messages with their addresses, as the node sees them.

use std::collections::BTreeSet;

use raft::SnapshotStatus;
use raft::eraftpb::Message;

/// A message of one of many Raft groups, with the member at the other end.
///
/// Inside a group, the message's `from` and `to` are replica IDs, which need not be member IDs.
#[derive(Clone, Debug, PartialEq)]
pub struct Envelope {
    /// 1 or more. With 0 the message belongs to no group, as one of `Client::send`, and `member` is not used.
    pub group: u64,
    /// The addressee when sending, and the authenticated sender when receiving.
    pub member: u64,
    /// Arrives unchanged.
    pub message: Message,
}

/// Where a message goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    /// The process.
    pub member: u64,
    /// The group, or 0 for none.
    pub group: u64,
    /// The message's `to`.
    pub replica: u64,
}

impl Address {
    /// Without a group or a member, the replica is the member.
    pub(crate) fn new(member: u64, group: u64, replica: u64) -> Address {
        Address { member: if group == 0 || member == 0 { replica } else { member }, group, replica }
    }
}

/// What has arrived for a node with many groups.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Arrivals {
    /// The messages of all groups, also of those that the node has never heard of. Those of one group are in their order.
    pub messages: Vec<Envelope>,
    /// The members to which messages were probably lost. That concerns all groups with a replica there.
    pub unreachable: BTreeSet<u64>,
    /// Member and group of messages that were dropped, although the member can be reached.
    pub dropped: BTreeSet<(u64, u64)>,
    /// How snapshots have ended, once for each that was sent.
    pub snapshots: Vec<(Address, SnapshotStatus)>,
}

/// A received MsgSnapshot whose data is stored at the sidecar.
///
/// Read the data with `Client::receive_group_snapshot`, then step the message.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct SeparateSnapshot {
    /// The MsgSnapshot.
    pub envelope: Envelope,
    /// The size of the data.
    pub data_bytes: u64,
}
