//! Tests against two real sidecars with 128 MiB heaps, which RustClientIT starts. They must run one at a time.
//!
//! Member 1 has TLS with a self-signed certificate, and a token. Member 2 listens on a Unix socket.

use std::env;
use std::process::Command;
use std::time::Duration;

use raft::SnapshotStatus;
use raft::eraftpb::{Entry, Message, MessageType};
use rafthttp_sidecar::raft_rs::{Envelope, Event};
use rafthttp_sidecar::{Client, Config, Error, Snapshot};
use tokio::io::{self, AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use crate::raft_rs::Node;
use crate::soon;

fn var(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("{name} is not set"))
}

fn first_member() -> Config {
    Config::new(var("SIDECAR_1"), 1, 1).token_file(var("TOKEN_FILE")).ca_file(var("CA_FILE"))
}

/// Returns a message with every field set, including those that etcd's format lacks or interprets differently.
fn full_message(kind: MessageType, index: u64) -> Message {
    let mut message = Message { from: 1, to: 2, context: "context".into(), ..Message::default() };
    message.set_msg_type(kind);
    (message.term, message.log_term, message.index, message.commit) = (7, 7, index, index);
    (message.commit_term, message.request_snapshot, message.reject_hint) = (6, 1, 2);
    (message.reject, message.deprecated_priority, message.priority) = (true, 3, -4);
    let (data, context) = ("data".into(), "context of an entry".into());
    message.mut_entries().push(Entry { index: index + 1, term: 7, sync_log: true, data, context, ..Entry::default() });
    let snapshot = message.mut_snapshot();
    snapshot.data = "state".into();
    (snapshot.mut_metadata().index, snapshot.mut_metadata().term) = (index, 7);
    snapshot.mut_metadata().mut_conf_state().voters = vec![1, 2];
    message
}

/// Returns the next event that is not about the heartbeats of [`connect`].
async fn next(node: &mut Node) -> Event {
    loop {
        match node.next().await {
            Event::Connected | Event::Loss(_) => {}
            Event::Message(envelope) if envelope.message.index == 0 => {}
            event => return event,
        }
    }
}

/// Starts both nodes, and waits until messages of both priorities get through.
async fn connect() -> (Node, Node) {
    let (sender, mut receiver) = (Node::start(first_member()), Node::start(Config::new(var("SIDECAR_2"), 2, 1)));
    receiver.transport.stream_snapshots(true);
    for kind in [MessageType::MsgHeartbeat, MessageType::MsgAppend] {
        soon(async {
            loop {
                sender.transport.send([full_message(kind, 0)]);
                let event = timeout(Duration::from_millis(200), receiver.next()).await;
                if matches!(event, Ok(Event::Message(envelope)) if envelope.message.get_msg_type() == kind) {
                    break;
                }
            }
        })
        .await;
    }
    (sender, receiver)
}

async fn expect_status(node: &mut Node, expected: (u64, u64, SnapshotStatus)) {
    match next(node).await {
        Event::SnapshotStatus { group, to, status } => assert_eq!((group, to, status), expected),
        event => panic!("unexpected {event:?}"),
    }
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn carries_messages_and_snapshots_unchanged() {
    let (mut sender, mut receiver) = connect().await;
    for (group, kind) in [(0, MessageType::MsgAppend), (0, MessageType::MsgHeartbeat), (!0, MessageType::MsgHeartbeat)]
    {
        let sent = Envelope { member: 2, group, message: full_message(kind, 1) };
        sender.transport.send([sent.clone()]);
        let Event::Message(received) = next(&mut receiver).await else { panic!("expected a message") };
        assert_eq!(received, Envelope { member: 1, ..sent });
    }

    let sent = Envelope { member: 2, group: 7, message: full_message(MessageType::MsgSnapshot, 9) };
    sender.transport.send_snapshot(sent.clone(), io::repeat(7).take(3 << 20));
    let Event::SnapshotOffer(received, offer) = next(&mut receiver).await else { panic!("expected an offer") };
    assert_eq!((received, offer.size()), (Envelope { member: 1, ..sent }, 3 << 20));
    let (mut download, mut data) = (offer.fetch().await.unwrap(), Vec::new());
    while let Some(chunk) = download.chunk().await.unwrap() {
        data.extend_from_slice(&chunk);
    }
    assert!(data == vec![7; 3 << 20]);
    download.accept().await.unwrap();
    expect_status(&mut sender, (7, 2, SnapshotStatus::Finish)).await;

    // Twice the size of either sidecar's heap.
    let mut large = full_message(MessageType::MsgSnapshot, 10);
    large.mut_snapshot().data = (0..251).collect::<Vec<u8>>().repeat((256 << 20) / 251 + 1).into();
    sender.transport.send([large.clone()]);
    let Event::Snapshot(received, responder) = next(&mut receiver).await else { panic!("expected a snapshot") };
    assert!(received.message == large);
    responder.respond(Ok(()));
    expect_status(&mut sender, (0, 2, SnapshotStatus::Finish)).await;
    // A second report of that snapshot would arrive before this one.
    sender.transport.send([Message { to: 9, ..full_message(MessageType::MsgSnapshot, 11) }]);
    expect_status(&mut sender, (0, 9, SnapshotStatus::Failure)).await;
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn connects_only_with_right_token_certificate_name_and_member() {
    let (client, _events) = Client::start(first_member()).unwrap();
    soon(client.connected()).await.unwrap();
    client.close().await;

    let wrong_name = Config::new(var("SIDECAR_1").replace("127.0.0.1", "localhost"), 1, 1);
    for config in [
        first_member().token_file("/dev/null"),
        first_member().ca_file(var("OTHER_CA_FILE")),
        wrong_name.token_file(var("TOKEN_FILE")).ca_file(var("CA_FILE")),
    ] {
        let (client, _events) = Client::start(config).unwrap();
        assert!(timeout(Duration::from_secs(2), client.connected()).await.is_err());
    }
    let (client, _events) = Client::start(Config::new(var("SIDECAR_2"), 3, 1)).unwrap();
    assert!(matches!(soon(client.connected()).await, Err(Error::WrongMember(_))));
}

/// Keeps the second sidecar suspended until it is dropped.
struct Frozen;

impl Frozen {
    fn start() -> Frozen {
        Frozen::signal("STOP");
        Frozen
    }

    fn signal(name: &str) {
        let kill = format!("kill -{name} {}", var("SIDECAR_2_PID"));
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        Frozen::signal("CONT");
    }
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn ends_transfers_and_shuts_down_when_sidecar_freezes() {
    for shuts_down in [false, true] {
        let (sender, mut node) = connect().await;
        sender.transport.send_snapshot(full_message(MessageType::MsgSnapshot, 20), io::repeat(7).take(8 << 20));
        let Event::SnapshotOffer(_, offer) = next(&mut node).await else { panic!("expected an offer") };
        let mut download = offer.fetch().await.unwrap();
        download.chunk().await.unwrap();

        let message = Message { from: 2, to: 1, ..full_message(MessageType::MsgSnapshot, 21) };
        let raftpb = protobuf::Message::write_to_bytes(&message).unwrap().into();
        let message = rafthttp_sidecar::Message { member: 1, group: 0, raftpb };
        let (client, (mut source, data)) = (node.transport.client().clone(), io::duplex(1 << 16));
        let upload =
            tokio::spawn(async move { client.send_snapshot(Snapshot { message, ..Snapshot::default() }, data).await });
        source.write_all(&vec![7; 2 << 20]).await.unwrap();

        let _frozen = Frozen::start();
        let _node = (!shuts_down).then_some(node);
        while soon(download.chunk()).await.is_ok_and(|chunk| chunk.is_some()) {}
        assert!(matches!(download.chunk().await, Err(Error::Disconnected)));
        assert!(matches!(soon(upload).await.unwrap(), Err(Error::Disconnected)));
    }
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn finds_double_vote() {
    let (sender, mut receiver) = connect().await;
    // For the peer, then for itself.
    for kind in [MessageType::MsgRequestVoteResponse, MessageType::MsgRequestVote] {
        let mut vote = Message { from: 1, to: 2, term: 55, index: 1, priority: 3, ..Message::default() };
        vote.set_msg_type(kind);
        sender.transport.send([vote]);
        next(&mut receiver).await;
    }

    let socket = var("SIDECAR_2").replace("unix:", "");
    let report = Command::new("curl").args(["-sS", "--unix-socket", &socket, "http://localhost/v1/safety"]).output();
    assert!(String::from_utf8(report.unwrap().stdout).unwrap().contains("member 1 voted twice in term 55"));
}
