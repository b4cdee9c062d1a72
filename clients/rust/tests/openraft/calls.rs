//! Single calls, which the tests make in place of a leader.

use std::future::pending;

use futures_util::{StreamExt, TryStreamExt, stream};
use openraft::entry::RaftEntry;
use openraft::errors::{ReplicationClosed, StreamingError};
use openraft::network::RPCOption;
use openraft::raft::{AppendEntriesRequest, AppendError, VoteRequest};
use openraft::type_config::alias::LogIdOf;
use openraft::{BasicNode, Entry, LogId, RaftNetworkFactory, RaftNetworkV2, Snapshot, SnapshotMeta};
use serde_json::json;
use tokio::{join, select};

use crate::member::{Member, start};
use crate::memory::Data;
use crate::{Advanced, FOREVER, soon, until};

fn log_id(leader: &Member<Advanced>, index: u64) -> LogIdOf<Advanced> {
    LogId::new(leader.vote(1, true).leader_id, index)
}

fn append(leader: &Member<Advanced>, index: u64) -> AppendEntriesRequest<Advanced> {
    let prev_log_id = index.checked_sub(1).map(|index| log_id(leader, index));
    let entries = vec![Entry::new_blank(log_id(leader, index))];
    AppendEntriesRequest { vote: leader.vote(1, true), prev_log_id, entries, leader_commit: None }
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn pipelines_appends_despite_loss_and_reordering() {
    let [a, b] = start().await;
    let mut connection = a.connect(&b).await;
    let mut send = async |count| {
        let requests: Vec<_> = (0..count).map(|index| append(&a, index)).collect();
        let results = connection.stream_append(stream::iter(requests), RPCOption::new(FOREVER)).await.unwrap();
        soon(results.map_ok(|result| result.unwrap().unwrap().index).try_collect::<Vec<_>>()).await
    };

    a.sidecar.set_faults(json!([{"action": "drop", "types": ["MsgAppResp"]}])).await;
    select! {
        result = send(5) => panic!("ended without responses: {result:?}"),
        () = until(async || b.metrics().last_log_index == Some(4)) => {}
    }
    a.sidecar.set_faults(json!([{"action": "duplicate"}])).await;
    assert_eq!(send(600).await.unwrap(), Vec::from_iter(0..600));

    for kind in ["MsgApp", "MsgAppResp"] {
        for mut rule in [
            json!({"action": "drop", "limit": 1}),
            json!({"action": "drop", "probability": 0.3}),
            json!({"action": "reorder", "delay": "400ms"}),
            json!({"action": "delay", "delay": "1ms", "jitter": "700ms"}),
        ] {
            rule["types"] = json!([kind]);
            for count in [1, 20] {
                a.sidecar.set_faults(json!([rule])).await;
                assert_eq!(send(count).await, Ok(Vec::from_iter(0..count)), "{rule}");
            }
        }
    }

    a.sidecar.set_faults(json!([])).await;
    let mut tap = a.sidecar.tap().await;
    let requests = stream::iter([append(&a, 701), append(&a, 702)]);
    let results: Vec<_> = connection.stream_append(requests, RPCOption::new(FOREVER)).await.unwrap().collect().await;
    assert!(matches!(results[..], [Ok(Err(AppendError::Conflict { hint: Some(_), .. }))]), "{results:?}");
    tap.expect(&["MsgAppResp", "index 700", "rejected"]).await;
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn repeats_window_once_when_several_probes_report_the_same_loss() {
    const APPENDS: u64 = 250;
    let [a, b] = start().await;
    let mut connection = a.connect(&b).await;
    let loss = json!({"action": "drop", "types": ["MsgApp"], "limit": 1});
    a.sidecar.set_faults(json!([loss, {"action": "delay", "types": ["MsgApp"], "delay": "2s"}])).await;

    let requests: Vec<_> = (0..APPENDS).map(|index| append(&a, index)).collect();
    let results = connection.stream_append(stream::iter(requests), RPCOption::new(FOREVER)).await.unwrap();
    assert_eq!(soon(results.try_collect::<Vec<_>>()).await.unwrap().len() as u64, APPENDS);

    // The count includes the probes.
    let faults = a.sidecar.get("/v1/faults").await;
    let sent: u64 = faults["rules"][1]["matched"].to_string().trim_matches('"').parse().unwrap();
    assert!((APPENDS..3 * APPENDS).contains(&sent), "{faults}");
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn states_and_names_peer_before_first_call() {
    let [a] = start::<Advanced, 1>().await;

    let mut connection = a.network.clone().new_client("new".into(), &BasicNode::new("127.0.0.1:9")).await;
    let result = soon(connection.vote(VoteRequest::new(a.vote(1, false), None), RPCOption::new(FOREVER))).await;

    let error = result.unwrap_err().to_string();
    assert!(error.contains("node new") && !error.contains("unknown_peer"), "{error}");
    assert_eq!(a.sidecar.get("/v1/status").await["peers"][0]["name"], "new");
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn fails_on_loss_and_ignores_responses_to_earlier_process_or_session() {
    let [mut a, mut b] = start::<Advanced, 2>().await;
    let to = b.id.clone();
    for restarts_node in [true, false] {
        // Connect from the other side, so that both of the node's processes make their first call below.
        b.connect(&a).await;
        let network = a.network.clone();
        let (result, stale) = soon(async {
            join!(network.forward(&to, "old", FOREVER), async {
                let request = b.forwarded().await;
                if restarts_node {
                    a.restart().await
                } else {
                    a.sidecar.restart().await
                }
                request
            })
        })
        .await;
        assert!(result.is_err());
        b.connect(&a).await;
        let (result, ()) = join!(soon(a.network.forward(&to, "new", FOREVER)), async {
            let request = b.forwarded().await;
            assert_eq!(request.data(), "new");
            stale.respond("stale");
            request.respond("current");
        });
        assert_eq!(result.unwrap(), "current");
    }

    let mut connection = a.connect(&b).await;
    b.stop().await;
    let result = soon(connection.vote(VoteRequest::new(a.vote(1, false), None), RPCOption::new(FOREVER))).await;
    assert!(result.unwrap_err().to_string().contains("messages were dropped"));
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn installs_cancels_and_rejects_snapshots() {
    let [a, b] = start().await;
    let (mut connection, mut tap) = (a.connect(&b).await, a.sidecar.tap().await);
    let snapshot = |index, data: &[u8]| Snapshot {
        meta: SnapshotMeta { last_log_id: Some(log_id(&a, index)), ..SnapshotMeta::default() },
        snapshot: Data::new(data.to_vec()),
    };
    let (vote, option) = (|| a.vote(1, true), || RPCOption::new(FOREVER));

    let (stall, raft) = (b.memory.stall.lock().await, b.raft.clone());
    let cancel = async move {
        raft.wait(None).metrics(|metrics| metrics.current_term == 1, "snapshot").await.unwrap();
        ReplicationClosed::new("canceled")
    };
    let result = soon(connection.full_snapshot(vote(), snapshot(5, &[]), cancel, option())).await;
    assert!(matches!(result, Err(StreamingError::Closed(_))), "{result:?}");
    drop(stall);

    // Larger than the size limit for messages.
    let data = Vec::from_iter(0..251).repeat(100_000);
    let response = soon(connection.full_snapshot(vote(), snapshot(77, &data), pending(), option())).await;
    assert_eq!(response.unwrap().vote, vote());
    assert!(b.memory.state().snapshot.clone().unwrap().snapshot == Data::new(data));
    tap.expect(&["MsgSnap", "index 77"]).await;

    let higher = AppendEntriesRequest { vote: a.vote(2, true), ..append(&a, 78) };
    soon(connection.append_entries(higher, option())).await.unwrap().unwrap();
    let response = soon(connection.full_snapshot(vote(), snapshot(99, &[]), pending(), option())).await;
    assert_eq!(response.unwrap().vote, a.vote(2, true));
}
