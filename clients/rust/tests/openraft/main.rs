//! Tests the openraft adapter with real sidecars. RAFTHTTP is the path of the `rafthttp` executable.
#![cfg(all(unix, feature = "openraft"))]

mod calls;
mod member;
mod memory;
mod replication;
mod tools;

use std::time::Duration;

use openraft::impls::leader_id_std::LeaderId;
use openraft::{BasicNode, ChangeMembers, Membership};
use rafthttp_sidecar::openraft::{MemberId, TypeConfig};

openraft::declare_raft_types!(Advanced: NodeId = String);
openraft::declare_raft_types!(Standard: NodeId = String, LeaderId = LeaderId<u64, String>);

/// The configurations with openraft's two kinds of leader ID.
trait Types:
    TypeConfig<
        D = String,
        R = String,
        NodeId = String,
        Node = BasicNode,
        Term = u64,
        Entry: Clone,
        Membership = Membership<String, BasicNode>,
        MembershipEdit = ChangeMembers<String, BasicNode>,
    >
{
}

impl Types for Advanced {}
impl Types for Standard {}

/// A call with this timeout can only fail for another reason.
const FOREVER: Duration = Duration::from_secs(3600);

/// Fails a test that would otherwise hang.
#[track_caller]
fn soon<T>(future: impl Future<Output = T>) -> impl Future<Output = T> {
    let caller = std::panic::Location::caller();
    let result = tokio::time::timeout(Duration::from_secs(90), future);
    async move { result.await.unwrap_or_else(|_| panic!("timed out at {caller}")) }
}

#[track_caller]
fn until(mut condition: impl AsyncFnMut() -> bool) -> impl Future<Output = ()> {
    soon(async move {
        while !condition().await {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    })
}

#[test]
fn maps_node_ids_to_member_ids() {
    assert_eq!((10_u64.member_id(), "10".member_id(), "ffffffffffffffff".member_id()), (10, 16, u64::MAX));
    assert_eq!((0_u64.member_id(), "0".member_id()), (0x5feceb66ffc86f38, 0x5feceb66ffc86f38));
    assert!(["A", "0a", "+a"].iter().all(|id| id.member_id() != "a".member_id()));
}
