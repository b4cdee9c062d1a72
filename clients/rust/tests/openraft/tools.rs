//! What the sidecar's tools infer from the messages.

use openraft::RaftNetworkV2;
use openraft::network::RPCOption;
use openraft::raft::VoteRequest;
use rafthttp_sidecar::openraft::MemberId;
use serde_json::{Value, json};

use crate::member::{Member, cluster, rafthttp, start};
use crate::{Advanced, FOREVER, Standard, Types, soon, until};

fn number(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.parse().ok())
}

async fn request_vote<C: Types>(candidate: &Member<C>, voter: &Member<C>) -> bool {
    let request = VoteRequest::new(candidate.vote(5, false), None);
    soon(candidate.connect(voter).await.vote(request, RPCOption::new(FOREVER))).await.unwrap().vote_granted
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn agrees_with_member_id_command() {
    for id in ["node-1", "0", "1f", "1F", "10000000000000000"] {
        let output = rafthttp().args(["member-id", "--server-id", id]).output().await.unwrap();
        assert_eq!(String::from_utf8(output.stdout).unwrap().trim(), format!("member {:x}", id.member_id()));
    }
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn shows_leader_term_lag_and_transfer() {
    let [a, b, c] = cluster::<Advanced>().await;
    a.sidecar.set_faults(json!([{"action": "drop", "to": c.hex(), "types": ["MsgApp"]}])).await;
    let index = a.write(7, 1).await;
    let lag = async || {
        let status = a.sidecar.status().await;
        number(&status["followers"].as_array()?.iter().find(|follower| follower["member"] == c.hex())?["lagEntries"])
    };
    let mut tap = a.sidecar.tap().await;
    for _ in 0..3 {
        tap.expect(&["MsgHeartbeatResp", &c.hex()]).await;
    }
    until(async || lag().await == Some(7)).await;
    assert_eq!(number(&a.sidecar.status().await["commit"]), Some(index));
    a.sidecar.set_faults(json!([])).await;
    until(async || lag().await == Some(0)).await;

    a.raft.trigger().transfer_leader(b.id.clone()).await.unwrap();
    tap.expect(&["MsgTimeoutNow", &b.hex()]).await;
    let mut elections = Vec::new();
    for member in [&a, &b, &c] {
        until(async || member.sidecar.status().await["leader"] == b.hex()).await;
        let status = member.sidecar.status().await;
        assert_eq!(number(&status["term"]), Some(b.metrics().current_term));
        elections.extend(status["elections"].as_array().unwrap().clone());
    }
    // One vote suffices, and the other voter may receive the new leader's entries before its vote request.
    assert!(elections.iter().filter(|election| election["transfer"] == true).count() >= 2, "{elections:?}");
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn finds_double_vote() {
    let [a, b, mut c] = start::<Standard, 3>().await;
    let mut tap = c.sidecar.tap().await;
    assert!(request_vote(&a, &c).await);
    assert!(!request_vote(&b, &c).await);
    tap.expect(&["MsgVoteResp", "term 5", "rejected"]).await;
    assert!(c.sidecar.violations().await.is_empty());

    c.restart_without_data().await;
    assert!(request_vote(&b, &c).await);
    assert_eq!(c.sidecar.violations().await, ["single-vote"]);
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn permits_second_vote_with_advanced_leader_id() {
    let [a, b, c] = start::<Advanced, 3>().await;
    assert!(request_vote(&a, &c).await && request_vote(&b, &c).await);
    assert!(c.sidecar.violations().await.is_empty());
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn raises_no_alarm_until_entry_is_lost() {
    check_elections_and_lost_entry::<Standard>().await;
    check_elections_and_lost_entry::<Advanced>().await;
}

async fn check_elections_and_lost_entry<C: Types>() {
    let mut members = cluster::<C>().await;
    for _ in 0..3 {
        // Isolate the leader with an uncommitted entry, and let the followers campaign in the same term.
        let [a, b, c] = &members;
        a.sidecar.set_faults(json!([{"action": "drop"}])).await;
        a.raft.write("uncommitted".to_owned()).await.unwrap();
        for follower in [b, c] {
            follower.raft.trigger().elect(false).await.unwrap();
        }
        until(async || b.can_read().await || c.can_read().await).await;
        a.sidecar.set_faults(json!([])).await;
        let leader = if b.raft.is_leader() { 1 } else { 2 };
        members.swap(0, leader);
        let index = members[0].write(3, 1).await;
        for member in &members {
            member.await_applied(index).await;
            assert_eq!(member.sidecar.violations().await, [""; 0]);
        }
    }

    let [a, mut b, mut c] = members;
    c.stop().await;
    b.await_applied(a.write(3, 1).await).await;
    a.stop().await;
    b.restart_without_data().await;
    c.restart().await;
    c.write(1, 1).await;
    assert_eq!(b.sidecar.violations().await, ["leader-completeness"]);
}
