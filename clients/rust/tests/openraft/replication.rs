//! Clusters of three members.

use openraft::ChangeMembers;
use serde_json::json;
use tokio::select;

use crate::member::cluster;
use crate::{Advanced, soon, until};

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn catches_up_without_election_when_batch_exceeds_size_limit() {
    let [a, b, mut c] = cluster::<Advanced>().await;
    let vote = a.metrics().vote;
    c.stop().await;
    let index = a.write(70, 640 << 10).await;
    c.restart().await;
    c.await_applied(index).await;

    // One entry that exceeds the limit of 16 MiB.
    c.await_applied(a.write(1, 17 << 20).await).await;

    // The leader does not know this limit.
    c.stop().await;
    c.sidecar.command.arg("--max-message-bytes=64KiB");
    c.sidecar.restart().await;
    a.write(2, 200 << 10).await;
    let index = a.write(70, 10 << 10).await;
    c.restart().await;
    c.await_applied(index).await;

    assert!(a.sidecar.violations().await.is_empty());
    assert!([&a, &b, &c].iter().all(|member| member.metrics().vote == vote && member.metrics().snapshot.is_none()));
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn fails_reads_on_isolated_leader_across_sidecar_restarts() {
    let [mut a, b, c] = cluster::<Advanced>().await;
    until(async || a.can_read().await).await;
    // Responses to earlier heartbeats keep arriving during the isolation.
    let late = json!({"action": "delay", "to": a.hex(), "types": ["MsgHeartbeatResp"], "delay": "2s", "jitter": "6s"});
    for follower in [&b, &c] {
        follower.sidecar.set_faults(json!([late, {"action": "drop", "to": a.hex()}])).await;
    }
    assert!(!a.can_read().await);
    for follower in [&b, &c] {
        follower
            .sidecar
            .set_faults(json!([{"action": "drop", "from": a.hex()}, {"action": "drop", "to": a.hex()}]))
            .await;
    }

    let (raft, client) = (a.raft.clone(), a.network.client().clone());
    let restarts = async {
        until(async || b.can_read().await || c.can_read().await).await;
        for _ in 0..2 {
            a.sidecar.restart().await;
            soon(client.connected()).await.unwrap();
            assert!(!a.can_read().await);
        }
    };
    select! {
        () = until(async || raft.ensure_linearizable(openraft::ReadPolicy::ReadIndex).await.is_ok()) => {
            panic!("stale read")
        }
        () = restarts => assert!(raft.is_leader()),
    }
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn answers_heartbeats_while_state_machines_are_stalled() {
    let [a, b, c] = cluster::<Advanced>().await;
    let (vote, stalls) = (a.metrics().vote, (b.memory.stall.lock().await, c.memory.stall.lock().await));
    // More than the client's receive queue holds.
    let index = a.write(100, 128 << 10).await;
    let mut tap = a.sidecar.tap().await;
    // These span more than an election timeout.
    for _ in 0..100 {
        tap.expect(&["MsgHeartbeatResp"]).await;
    }
    until(async || a.can_read().await).await;
    drop(stalls);
    b.await_applied(index).await;
    assert_eq!(b.metrics().vote, vote);
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn readmits_removed_node_under_same_id() {
    let [a, b, mut c] = cluster::<Advanced>().await;
    let await_voters = async |count: u64| {
        for member in [&a, &b] {
            until(async || member.sidecar.status().await["quorum"]["voters"] == count).await;
        }
    };
    soon(a.raft.change_membership(ChangeMembers::RemoveVoters([c.id.clone()].into()), false)).await.unwrap();
    await_voters(2).await;

    c.restart_without_data().await;
    soon(a.raft.add_learner(c.id.clone(), c.address.clone(), false)).await.unwrap();
    c.await_applied(a.write(1, 1).await).await;
    await_voters(2).await;
    soon(a.raft.change_membership(ChangeMembers::AddVoterIds([c.id.clone()].into()), false)).await.unwrap();
    await_voters(3).await;

    b.stop().await;
    c.await_applied(a.write(1, 1).await).await;
}
