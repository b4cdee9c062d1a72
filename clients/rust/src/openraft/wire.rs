//! Maps openraft's calls to `raftpb.Message`.
//!
//! The status, the tap, fault rules and the safety checker read the standard fields. Those cannot hold the
//! application's vote and log ID types, so the recipient reads a [`Header`] in `context` and each entry's `data`. Both
//! are MessagePack.

use std::io;

use bytes::Bytes;
use openraft::entry::RaftEntry;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, StreamAppendError, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, VoteOf};
use openraft::vote::{RaftLeaderId, RaftTerm, RaftVote};
use prost::Message as _;
use serde::{Deserialize, Serialize};

use super::{LogTerm, MemberId, TypeConfig};
use crate::{Error, Message, Priority, Result};

const MSG_PROP: i32 = 2;
const MSG_APP: i32 = 3;
const MSG_APP_RESP: i32 = 4;
const MSG_VOTE: i32 = 5;
const MSG_VOTE_RESP: i32 = 6;
const MSG_SNAP: i32 = 7;
const MSG_HEARTBEAT: i32 = 8;
const MSG_HEARTBEAT_RESP: i32 = 9;
const MSG_TRANSFER_LEADER: i32 = 13;
const MSG_TIMEOUT_NOW: i32 = 14;
/// The type of the responses for which Raft has none. The tools infer nothing from it.
const MSG_READ_INDEX_RESP: i32 = 16;
const MSG_PRE_VOTE: i32 = 17;
const MSG_PRE_VOTE_RESP: i32 = 18;

const ENTRY_NORMAL: i32 = 0;
const ENTRY_CONF_CHANGE: i32 = 1;

/// Precedes the header in the MsgVote of a leadership transfer, so that the status recognizes it.
const TRANSFER: &[u8] = b"CampaignTransfer";
/// The reason for rejecting the snapshot of a deposed leader.
pub(super) const HIGHER_VOTE: &str = "the recipient has a higher vote";

#[derive(prost::Message)]
struct Raftpb {
    #[prost(int32, tag = 1)]
    kind: i32,
    #[prost(uint64)]
    to: u64,
    #[prost(uint64)]
    from: u64,
    #[prost(uint64)]
    term: u64,
    #[prost(uint64)]
    log_term: u64,
    #[prost(uint64)]
    index: u64,
    #[prost(message, repeated)]
    entries: Vec<Entry>,
    #[prost(uint64)]
    commit: u64,
    #[prost(message, optional)]
    snapshot: Option<Snapshot>,
    #[prost(bool)]
    reject: bool,
    #[prost(uint64)]
    reject_hint: u64,
    #[prost(bytes)]
    context: Vec<u8>,
    #[prost(uint64)]
    vote: u64,
}

#[derive(prost::Message)]
pub(super) struct Entry {
    #[prost(int32, tag = 1)]
    pub(super) kind: i32,
    #[prost(uint64)]
    pub(super) term: u64,
    #[prost(uint64)]
    pub(super) index: u64,
    #[prost(bytes = "bytes")]
    pub(super) data: Bytes,
}

#[derive(prost::Message)]
struct Snapshot {
    #[prost(message, required, tag = 2)]
    metadata: Metadata,
}

#[derive(prost::Message)]
struct Metadata {
    #[prost(uint64, tag = 2)]
    index: u64,
    #[prost(uint64)]
    term: u64,
}

/// Identifies a request and its response.
#[derive(Clone, Copy, Debug)]
pub(super) struct Route {
    /// The other member.
    pub(super) member: u64,
    pub(super) call: u64,
    /// The position in a pipeline; 0 in other calls.
    pub(super) sequence: u64,
}

impl Route {
    /// Returns whether this call began after the other one, or in another process. Each process counts its calls from a
    /// random number, so an ID that is only slightly lower belongs to an earlier call.
    pub(super) fn supersedes(self, other: Route) -> bool {
        other.call.wrapping_sub(self.call) > u64::from(u32::MAX)
    }
}

/// The call ID, the sequence number and the body.
type Header<B> = (u64, u64, B);

#[derive(Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub(super) enum Body<C: TypeConfig> {
    /// Without its entries, which are in the message. If `continues` is set, the message has only a fragment of
    /// an entry, which the next message continues.
    Append {
        request: AppendEntriesRequest<C>,
        continues: bool,
    },
    /// Asks again for the responses from the sequence number `oldest` on. Raft does not see it.
    Probe {
        oldest: u64,
        /// How often the sender has repeated its appends.
        round: u64,
    },
    Heartbeat(AppendEntriesRequest<C>),
    Vote(VoteRequest<C>),
    PreVote(VoteRequest<C>),
    Transfer(TransferLeaderRequest<C>),
    Snapshot(VoteOf<C>, SnapshotMetaOf<C>),
    /// The data is the message's only entry, also in the response.
    Forward,
    Response(Response<C>),
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub(super) enum Response<C: TypeConfig> {
    Append {
        is_heartbeat: bool,
        vote: VoteOf<C>,
        result: StreamAppendResult<C>,
        hint: Option<Vec<LogIdOf<C>>>,
    },
    /// The append with this response's sequence number had not arrived before a probe of this round.
    Missing {
        round: u64,
    },
    Vote(VoteResponse<C>),
    PreVote(VoteResponse<C>),
    Transfer(TransferLeaderResponse<C>),
    Forward(#[serde(skip)] Bytes),
    Failed(String),
}

impl Entry {
    pub(super) fn encode<C: TypeConfig>(entry: &C::Entry) -> Result<Entry> {
        let (term, index) = position::<C>(Some(&entry.log_id()));
        let data = rmp_serde::to_vec_named(entry).map_err(io::Error::other)?.into();
        Ok(Entry { kind: Entry::kind_of::<C>(entry), term, index, data })
    }

    // WIRE: the safety checker recognizes a membership change by the entry's type.
    pub(super) fn kind_of<C: TypeConfig>(entry: &C::Entry) -> i32 {
        if entry.get_membership().is_some() { ENTRY_CONF_CHANGE } else { ENTRY_NORMAL }
    }

    pub(super) fn decode<C: TypeConfig>(&self) -> Result<C::Entry> {
        Ok(rmp_serde::from_slice(&self.data).map_err(io::Error::other)?)
    }
}

/// Returns the term and the index.
fn position<C: TypeConfig>(id: Option<&LogIdOf<C>>) -> (u64, u64) {
    id.map_or((0, 0), |id| (id.committed_leader_id().log_term().unwrap_or(0), id.index()))
}

impl Raftpb {
    fn new<C: TypeConfig>(kind: i32, vote: &VoteOf<C>, log_id: Option<&LogIdOf<C>>) -> Raftpb {
        let (leader, (log_term, index)) = (vote.leader_id(), position::<C>(log_id));
        // WIRE: `vote` tells the safety checker that a term can have several leaders.
        let vote = if C::LeaderId::TOTALLY_ORDERED { leader.node_id().member_id() } else { 0 };
        Raftpb { kind, term: leader.term().as_u64().unwrap_or(0), vote, log_term, index, ..Raftpb::default() }
    }

    fn without_term(kind: i32, reject: bool) -> Raftpb {
        Raftpb { kind, reject, ..Raftpb::default() }
    }

    fn from_body<C: TypeConfig>(body: &Body<C>, to: u64) -> Raftpb {
        let new = Raftpb::new::<C>;
        let append = |kind, request: &AppendEntriesRequest<C>| Raftpb {
            commit: position::<C>(request.leader_commit.as_ref()).1,
            ..new(kind, &request.vote, request.prev_log_id.as_ref())
        };
        match body {
            Body::Append { request, .. } => append(MSG_APP, request),
            Body::Probe { .. } => Raftpb::without_term(MSG_APP, false),
            Body::Heartbeat(request) => {
                let message = append(MSG_HEARTBEAT, request);
                // WIRE: a heartbeat's commit index is capped at the follower's match index.
                Raftpb { commit: message.commit.min(message.index), ..message }
            }
            Body::Vote(request) => Raftpb {
                context: if request.leadership_transfer_from.is_some() { TRANSFER.to_vec() } else { Vec::new() },
                ..new(MSG_VOTE, &request.vote, request.last_log_id.as_ref())
            },
            Body::PreVote(request) => new(MSG_PRE_VOTE, &request.vote, request.last_log_id.as_ref()),
            Body::Transfer(request) => {
                // openraft notifies every voter, but only the successor campaigns.
                let kind = if request.to_node_id().member_id() == to { MSG_TIMEOUT_NOW } else { MSG_TRANSFER_LEADER };
                new(kind, request.from_leader(), request.last_log_id())
            }
            Body::Snapshot(vote, meta) => {
                let (term, index) = position::<C>(meta.last_log_id());
                Raftpb { snapshot: Some(Snapshot { metadata: Metadata { index, term } }), ..new(MSG_SNAP, vote, None) }
            }
            Body::Forward => Raftpb::without_term(MSG_PROP, false),
            Body::Response(response) => Raftpb::from_response(response),
        }
    }

    fn from_response<C: TypeConfig>(response: &Response<C>) -> Raftpb {
        let new = |kind, vote, log_id, reject| Raftpb { reject, ..Raftpb::new::<C>(kind, vote, log_id) };
        match response {
            Response::Append { is_heartbeat, vote, result, hint } => {
                let kind = if *is_heartbeat { MSG_HEARTBEAT_RESP } else { MSG_APP_RESP };
                match result {
                    Ok(matched) => new(kind, vote, matched.as_ref(), false),
                    Err(StreamAppendError::HigherVote(higher)) => new(kind, higher, None, true),
                    Err(StreamAppendError::Conflict(rejected)) => Raftpb {
                        reject_hint: position::<C>(hint.iter().flatten().last()).1,
                        ..new(kind, vote, Some(rejected), true)
                    },
                }
            }
            Response::Missing { .. } => Raftpb::without_term(MSG_APP_RESP, true),
            Response::Vote(response) => new(MSG_VOTE_RESP, &response.vote, None, !response.vote_granted),
            Response::PreVote(response) => new(MSG_PRE_VOTE_RESP, &response.vote, None, !response.vote_granted),
            Response::Transfer(result) => Raftpb::without_term(MSG_READ_INDEX_RESP, result.is_err()),
            Response::Forward(data) => Raftpb {
                entries: vec![Entry { data: data.clone(), ..Entry::default() }],
                ..Raftpb::without_term(MSG_READ_INDEX_RESP, false)
            },
            Response::Failed(_) => Raftpb::without_term(MSG_READ_INDEX_RESP, true),
        }
    }
}

impl<C: TypeConfig> Body<C> {
    pub(super) fn priority(&self) -> Priority {
        if matches!(self, Body::Append { .. } | Body::Probe { .. } | Body::Forward) {
            Priority::Bulk
        } else {
            Priority::Urgent
        }
    }

    pub(super) fn encode(&self, from: u64, route: Route, entries: Vec<Entry>) -> Result<Message> {
        let mut raftpb = Raftpb { from, to: route.member, ..Raftpb::from_body(self, route.member) };
        raftpb.entries.extend(entries);
        let header: Header<_> = (route.call, route.sequence, self);
        rmp_serde::encode::write_named(&mut raftpb.context, &header).map_err(io::Error::other)?;
        Ok(Message { member: route.member, group: 0, raftpb: raftpb.encode_to_vec().into() })
    }

    pub(super) fn decode(message: &Message) -> Result<(Route, Body<C>, Vec<Entry>)> {
        if message.group != 0 {
            return Err(io::Error::other(format!("unknown group {}", message.group)).into());
        }
        let Raftpb { context, mut entries, .. } = Raftpb::decode(message.raftpb.clone()).map_err(io::Error::other)?;
        let header = context.strip_prefix(TRANSFER).unwrap_or(&context);
        let (call, sequence, mut body): Header<_> = rmp_serde::from_slice(header).map_err(io::Error::other)?;
        if let Body::Response(Response::Forward(data)) = &mut body {
            *data = entries.pop().unwrap_or_default().data;
        }
        Ok((Route { member: message.member, call, sequence }, body, entries))
    }
}

impl<C: TypeConfig> Response<C> {
    pub(super) fn from_append(is_heartbeat: bool, vote: VoteOf<C>, result: AppendResult<C>) -> Response<C> {
        let hint = match &result {
            Err(AppendError::Conflict { hint: Some(hint), .. }) => Some(hint.log_ids.clone()),
            _ => None,
        };
        Response::Append { is_heartbeat, vote, result: result.map_err(Into::into), hint }
    }

    pub(super) fn into_append(self) -> Result<AppendResult<C>> {
        let Response::Append { result, hint, .. } = self else { return Err(self.unexpected()) };
        Ok(result.map_err(|error| match error {
            StreamAppendError::Conflict(log_id) => AppendError::Conflict { log_id, hint: hint.map(ConflictHint::new) },
            StreamAppendError::HigherVote(vote) => AppendError::HigherVote(vote),
        }))
    }

    pub(super) fn unexpected(&self) -> Error {
        io::Error::other(format!("unexpected response: {self:?}")).into()
    }
}

#[cfg(test)]
mod tests {
    use openraft::testing::{blank_ent, membership_ent};

    use super::*;

    openraft::declare_raft_types!(Types);

    #[test]
    fn marks_only_membership_entries_as_conf_changes() {
        let encode = |entry| Entry::encode::<Types>(&entry).unwrap().encode_to_vec();
        // The type is field 1, the term field 2, and the index field 3.
        assert_eq!(encode(membership_ent::<Types>(5, 1, 7, vec![[1].into()]))[..6], [0x08, 1, 0x10, 5, 0x18, 7]);
        assert_eq!(encode(blank_ent::<Types>(5, 1, 7))[..4], [0x10, 5, 0x18, 7]);
    }
}
