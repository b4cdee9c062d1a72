use std::collections::BTreeMap;

use crate::proto::member::{self, Status};
use crate::proto::{self, Member};

/// A member of the cluster. The local member may be listed too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer(Member);

/// The variant of the peer protocol that a peer speaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dialect {
    /// A sidecar, a relay's uplink or the Java library.
    Push,
    /// An etcd member.
    Etcd,
}

impl Peer {
    /// Creates a voter. Its URLs have the form `http(s)://HOST:PORT`, and are tried in order.
    pub fn new(id: u64, urls: impl IntoIterator<Item = impl Into<String>>) -> Peer {
        Peer(Member { id, urls: urls.into_iter().map(Into::into).collect(), ..Member::default() })
    }

    /// Sets whether the peer is a learner, which does not count toward the quorum.
    #[must_use]
    pub fn learner(mut self, learner: bool) -> Peer {
        self.0.set_status(if learner { Status::Learner } else { Status::Voter });
        self
    }

    /// Sets the name that the sidecar's tools show in place of the ID.
    #[must_use]
    pub fn name(mut self, name: impl Into<String>) -> Peer {
        self.0.name = name.into();
        self
    }

    /// Overrides the sidecar's `--peer-dialect` for this peer.
    #[must_use]
    pub fn dialect(mut self, dialect: Dialect) -> Peer {
        self.0.set_dialect(match dialect {
            Dialect::Push => member::Dialect::Push,
            Dialect::Etcd => member::Dialect::Etcd,
        });
        self
    }
}

/// The members according to the node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Membership {
    members: BTreeMap<u64, Member>,
    complete: bool,
}

impl Membership {
    pub(crate) fn complete(peers: impl IntoIterator<Item = Peer>, removed: impl IntoIterator<Item = u64>) -> Self {
        let mut membership = Membership { complete: true, ..Membership::default() };
        peers.into_iter().for_each(|peer| membership.add(peer));
        removed.into_iter().for_each(|id| membership.remove(id, Status::Removed));
        membership
    }

    pub(crate) fn add(&mut self, Peer(member): Peer) {
        self.members.insert(member.id, member);
    }

    pub(crate) fn remove(&mut self, id: u64, status: Status) {
        self.members.insert(id, Member { id, status: status.into(), ..Member::default() });
    }

    pub(crate) fn to_proto(&self) -> proto::Membership {
        proto::Membership { members: self.members.values().cloned().collect(), complete: self.complete }
    }
}
