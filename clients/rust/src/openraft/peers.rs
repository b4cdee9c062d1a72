//! Keeps the sidecar's peers equal to Raft's membership.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use openraft::membership::RaftMembership;
use openraft::metrics::RaftServerMetrics;

use super::{MemberId, PeerUrl, TypeConfig};
use crate::{Client, Peer};

/// The members, and the targets of the open connections. Raft calls a node before its metrics list that node.
///
/// A former member is not marked as removed, so it can return under the same ID.
#[derive(Debug)]
pub(super) struct Peers {
    client: Client,
    local: u64,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Empty until Raft has a membership. The sidecar then keeps the peers in its options.
    members: BTreeMap<u64, Peer>,
    /// Each target with its number of connections.
    targets: BTreeMap<u64, (Peer, usize)>,
    stated: BTreeMap<u64, Peer>,
}

/// Keeps the target of a connection a peer.
#[derive(Debug)]
pub(super) struct Target(Arc<Peers>, u64);

/// Returns `None` if the node has no URL.
fn describe<C: TypeConfig>(id: &C::NodeId, node: &C::Node) -> Option<Peer> {
    let url = match node.peer_url() {
        "" => return None,
        url if url.contains("://") => url.to_owned(),
        address => format!("http://{address}"),
    };
    Some(Peer::new(id.member_id(), [url]).name(id.to_string()))
}

impl Peers {
    pub(super) fn new(client: Client, local: u64) -> Peers {
        Peers { client, local, state: Mutex::default() }
    }

    pub(super) fn connect<C: TypeConfig>(self: &Arc<Self>, id: &C::NodeId, node: &C::Node) -> Option<Target> {
        let (member, peer) = (id.member_id(), describe::<C>(id, node)?);
        self.update(|state| {
            let connections = state.targets.get(&member).map_or(0, |(_, count)| *count);
            state.targets.insert(member, (peer.learner(true), connections + 1));
        });
        Some(Target(self.clone(), member))
    }

    pub(super) fn follow<C: TypeConfig>(&self, metrics: &RaftServerMetrics<C>) {
        let (current, mut members) = (metrics.membership_config.membership(), BTreeMap::new());
        // The leader replicates to a departing node until its removal is committed.
        for membership in [metrics.committed_membership_config.membership(), current] {
            for id in membership.node_ids() {
                let Some(peer) = membership.get_node(&id).and_then(|node| describe::<C>(&id, node.node)) else {
                    return;
                };
                members
                    .insert(id.member_id(), peer.learner(current.get_node(&id).is_none_or(|node| node.is_learner())));
            }
        }
        if !members.is_empty() {
            // The sidecar would count an unlisted local member as a voter.
            let unlisted = Peer::new(self.local, None::<String>).name(metrics.id.to_string()).learner(true);
            members.entry(self.local).or_insert(unlisted);
            self.update(|state| state.members = members);
        }
    }

    fn update(&self, change: impl FnOnce(&mut State)) {
        let state = &mut *self.state.lock().unwrap();
        change(state);
        let targets = state.targets.iter().map(|(id, (peer, _))| (*id, peer.clone()));
        let peers: BTreeMap<_, _> = targets.chain(state.members.clone()).collect();
        if state.members.is_empty() {
            for (_, peer) in peers.iter().filter(|(id, peer)| state.stated.get(id) != Some(peer)) {
                self.client.add_peer(peer.clone());
            }
        } else if peers != state.stated {
            self.client.set_peers(peers.values().cloned(), []);
        }
        state.stated = peers;
    }
}

impl Drop for Target {
    fn drop(&mut self) {
        self.0.update(|state| {
            state.targets.entry(self.1).and_modify(|(_, connections)| *connections -= 1);
            state.targets.retain(|_, (_, connections)| *connections > 0);
        });
    }
}
