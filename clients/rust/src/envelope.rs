//! Message addressing and delivery types.

use std::collections::BTreeSet;

use raft::SnapshotStatus;
use raft::eraftpb::Message;

/// A Raft message together with its group and remote member.
///
/// Within a group, the message's `from` and `to` are replica IDs, which may differ from member IDs.
#[derive(Clone, Debug, PartialEq)]
pub struct Envelope {
    /// The group ID, or 0 for an ungrouped message, in which case `member` is ignored.
    pub group: u64,
    /// The recipient when sending, or the authenticated sender when receiving.
    pub member: u64,
    /// The Raft message, which is delivered unmodified.
    pub message: Message,
}

/// The destination of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    /// The ID of the member that hosts the replica.
    pub member: u64,
    /// The group ID, or 0 for an ungrouped message.
    pub group: u64,
    /// The replica ID from the message's `to` field.
    pub replica: u64,
}

impl Address {
    /// Creates an address. If `group` or `member` is 0, the replica ID is used as the member ID.
    pub(crate) fn new(member: u64, group: u64, replica: u64) -> Address {
        Address { member: if group == 0 || member == 0 { replica } else { member }, group, replica }
    }
}

/// The received messages, delivery failures and snapshot results for a multi-group node.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Arrivals {
    /// The messages for all groups, including groups unknown to the node. Order is preserved within
    /// each group.
    pub messages: Vec<Envelope>,
    /// The members that are considered unreachable because messages to them were probably lost. The
    /// caller should notify every group that has a replica on one of these members.
    pub unreachable: BTreeSet<u64>,
    /// The (member, group) pairs for which messages were dropped although the member is reachable.
    pub dropped: BTreeSet<(u64, u64)>,
    /// The snapshot results, one for each snapshot sent.
    pub snapshots: Vec<(Address, SnapshotStatus)>,
}

/// A received MsgSnapshot whose data is stored at the sidecar.
///
/// Read the data with `Client::receive_group_snapshot`, then pass the message to Raft.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct SeparateSnapshot {
    /// The MsgSnapshot, together with its group and sender.
    pub envelope: Envelope,
    /// The size of the snapshot data in bytes.
    pub data_bytes: u64,
}
