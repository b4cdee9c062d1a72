use std::io;
use std::time::Duration;

use bytes::Bytes;

use crate::proto::RaftMessage;
use crate::snapshot::Offer;

/// An encoded Raft message with its route.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    /// The recipient, or the sender.
    pub member: u64,
    /// The Raft group, or 0 if the node has only one.
    pub group: u64,
    /// An encoded `raftpb.Message`.
    pub raftpb: Bytes,
}

impl Message {
    pub(crate) fn from_proto(RaftMessage { member, group, raftpb }: RaftMessage) -> io::Result<Message> {
        match member {
            0 => Err(io::Error::new(io::ErrorKind::InvalidData, "the sidecar sent a message without a sender")),
            _ => Ok(Message { member, group, raftpb }),
        }
    }

    pub(crate) fn into_proto(self) -> RaftMessage {
        RaftMessage { member: self.member, group: self.group, raftpb: self.raftpb }
    }
}

/// Selects the send queue. Messages of the same priority stay in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Priority {
    /// Heartbeats, votes and responses, which overtake bulk messages.
    Urgent,
    /// Entries and proposals.
    Bulk,
}

/// An item of [`Events`](crate::Events).
#[derive(Debug)]
#[non_exhaustive]
pub enum Event {
    /// A session started.
    Connected,
    /// The session ended, and its queues were discarded. The client reconnects.
    Disconnected,
    /// A message arrived. It is never a MsgSnap.
    Message(Message),
    /// A snapshot arrived. Fetch it on another task, so that it does not delay the messages.
    Snapshot(Offer),
    /// Messages may have been lost. Report the member to Raft as unreachable.
    Loss(Loss),
    /// A hint that this member's node is gone, has restarted or is silent. It comes at most once for each outage,
    /// after the member's messages.
    Down(u64),
    /// The sidecar stops after this grace period, so a leader should transfer its leadership.
    Draining(Duration),
}

/// Reports that one or more messages to a member were dropped or may not have arrived.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Loss {
    /// The recipient, or 0 if the message had none.
    pub member: u64,
    /// The affected groups. Empty means all of them.
    pub groups: Vec<u64>,
    /// One of the sidecar's drop reasons, such as `too_large`, or the client's `queue_full` or `no_session`.
    pub reason: String,
    /// What was wrong. Empty if the node cannot correct it.
    pub detail: String,
}

impl Loss {
    /// Returns whether messages of this group may have been lost.
    pub fn affects(&self, group: u64) -> bool {
        self.groups.is_empty() || self.groups.contains(&group)
    }
}
