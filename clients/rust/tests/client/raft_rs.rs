//! The raft-rs adapter, against a scripted sidecar.

use std::sync::Arc;

use protobuf::Message as _;
use raft::eraftpb::{ConfState, Entry, Message, MessageType};
use raft::storage::MemStorage;
use raft::{ProgressState, RawNode, SnapshotStatus};
use rafthttp_sidecar::Config;
use rafthttp_sidecar::raft_rs::{Event, Transport};
use tokio::sync::Notify;

use crate::fake::{Connection, In, Out, Sidecar, result};
use crate::proto::{Draining, End, RaftMessage, SnapshotOffer};
use crate::soon;

/// A transport that is polled only after it has asked for it.
pub struct Node {
    pub transport: Transport,
    woken: Arc<Notify>,
}

impl Node {
    pub fn start(config: Config) -> Node {
        let woken = Arc::new(Notify::new());
        let wake = woken.clone();
        Node { transport: Transport::start(config, move || wake.notify_one()).unwrap(), woken }
    }

    pub async fn next(&mut self) -> Event {
        loop {
            match self.transport.try_recv().unwrap() {
                Some(event) => return event,
                None => soon(self.woken.notified()).await,
            }
        }
    }

    /// Delivers to `raft` until there is an event that `until` accepts.
    async fn deliver(&mut self, raft: &mut RawNode<MemStorage>, until: fn(&Event) -> bool) {
        while !self.transport.deliver(raft).unwrap().iter().any(until) {
            soon(self.woken.notified()).await;
        }
    }

    /// Delivers to a leader until it probes member 2, and returns the index of the entry that it sends next.
    async fn deliver_until_probing(&mut self, raft: &mut RawNode<MemStorage>) -> u64 {
        loop {
            self.transport.deliver(raft).unwrap();
            match raft.raft.prs().get(2).unwrap() {
                progress if progress.state == ProgressState::Probe => return progress.next_idx,
                _ => soon(self.woken.notified()).await,
            }
        }
    }

    /// Sends a message to `raft`, and delivers until it has arrived.
    async fn receive(&mut self, session: &mut Connection, raft: &mut RawNode<MemStorage>, message: &Message) {
        session.write(Out::Message(routed(message))).await;
        session.write(Out::Loss(crate::proto::Loss::default())).await;
        self.deliver(raft, |event| matches!(event, Event::Loss(_))).await;
    }
}

async fn connect() -> (Sidecar, Connection, Node) {
    let (sidecar, config) = Sidecar::start().await;
    let mut node = Node::start(config);
    let (session, _) = sidecar.session().await;
    assert!(matches!(node.next().await, Event::Connected));
    (sidecar, session, node)
}

fn raft_node() -> RawNode<MemStorage> {
    let storage = MemStorage::new_with_conf_state(ConfState::from(([1, 2], [])));
    RawNode::new(&raft::Config::new(1), storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap()
}

fn leader() -> RawNode<MemStorage> {
    let mut node = raft_node();
    node.raft.become_candidate();
    node.raft.become_leader();
    node
}

fn message(kind: MessageType, term: u64) -> Message {
    let mut message = Message { from: 2, to: 1, term, ..Message::default() };
    message.set_msg_type(kind);
    message
}

fn routed(message: &Message) -> RaftMessage {
    RaftMessage { member: 2, group: 0, raftpb: message.write_to_bytes().unwrap().into() }
}

fn snapshot(data: &'static str) -> Message {
    let mut message = message(MessageType::MsgSnapshot, 1);
    message.mut_snapshot().data = data.into();
    let metadata = message.mut_snapshot().mut_metadata();
    (metadata.term, metadata.index, metadata.mut_conf_state().voters) = (1, 9, vec![1, 2]);
    message
}

#[tokio::test]
async fn holds_proposals_for_a_leader_only_within_their_session() {
    let (sidecar, mut session, mut node) = connect().await;
    let raft = &mut raft_node();
    let proposal = |data: &'static str| {
        let mut proposal = message(MessageType::MsgPropose, 0);
        proposal.mut_entries().push(Entry { data: data.into(), ..Entry::default() });
        proposal
    };
    node.receive(&mut session, raft, &proposal("stale")).await;
    drop(session);
    let (mut session, _) = sidecar.session().await;
    node.receive(&mut session, raft, &proposal("fresh")).await;
    node.receive(&mut session, raft, &message(MessageType::MsgHeartbeat, 1)).await;

    let forwarded: Vec<_> = raft.raft.msgs.iter().flat_map(|sent| sent.entries.iter()).map(|e| &e.data[..]).collect();
    assert_eq!(forwarded, [b"fresh"]);
}

#[tokio::test]
async fn skips_undecodable_message_and_snapshot_without_data() {
    let (_sidecar, mut session, mut node) = connect().await;
    session.write(Out::Message(RaftMessage { member: 2, group: 0, raftpb: vec![0xff].into() })).await;
    session.write(Out::Message(routed(&snapshot("")))).await;
    session.write(Out::Message(routed(&message(MessageType::MsgHeartbeat, 3)))).await;
    assert!(matches!(node.next().await, Event::Message(envelope) if envelope.message.term == 3));
    session.write(Out::Draining(Draining { grace_millis: 5000 })).await;
    assert!(matches!(node.next().await, Event::Draining(grace) if grace.as_secs() == 5));
}

#[tokio::test]
async fn puts_separate_data_into_snapshot_only_if_that_is_empty() {
    for own_data in ["", "own"] {
        let (sidecar, mut session, mut node) = connect().await;
        let raft = &mut raft_node();
        let offer = SnapshotOffer { id: 1, message: Some(routed(&snapshot(own_data))), inline: false, size: 4 };
        session.write(Out::SnapshotOffer(offer)).await;
        let serve = async {
            let (mut transfer, _) = sidecar.accept().await;
            transfer.write(Out::Chunk("data".into())).await;
            transfer.write(Out::End(End {})).await;
            transfer.read().await
        };
        let response = tokio::select! {
            response = serve => response,
            () = node.deliver(raft, |_| false) => unreachable!(),
        };
        let Some(In::Result(response)) = response else { panic!("expected a Result") };
        if own_data.is_empty() {
            assert_eq!((&response.error[..], &raft.snap().unwrap().data[..]), ("", &b"data"[..]));
        } else {
            assert!(response.error.contains("stream_snapshots") && raft.snap().is_none());
        }
    }
}

#[tokio::test]
async fn reports_loss_and_end_of_session_to_raft() {
    let (_sidecar, mut session, mut node) = connect().await;
    let raft = &mut leader();
    raft.raft.mut_prs().get_mut(2).unwrap().become_replicate();
    session.write(Out::Loss(crate::proto::Loss { member: 2, ..Default::default() })).await;
    assert_eq!(node.deliver_until_probing(raft).await, 1);

    raft.raft.mut_prs().get_mut(2).unwrap().become_replicate();
    node.transport.send([Message { from: 1, to: 2, ..message(MessageType::MsgAppend, 1) }]);
    drop(session);
    assert_eq!(node.deliver_until_probing(raft).await, 1);
}

#[tokio::test]
async fn reports_result_of_snapshot_to_raft() {
    for (error, next_index) in [(Some(""), 10), (Some("rejected"), 1), (None, 1)] {
        let (sidecar, session, mut node) = connect().await;
        let raft = &mut leader();
        raft.raft.mut_prs().get_mut(2).unwrap().become_snapshot(9);
        node.transport.send([Message { from: 1, to: 2, ..snapshot("data") }]);
        let (mut transfer, _) = sidecar.accept().await;
        transfer.write(Out::Ready(Default::default())).await;
        while transfer.read().await.unwrap() != In::End(End {}) {}
        match error {
            Some(error) => transfer.write(Out::Result(result(error))).await,
            None => drop(session),
        }
        assert_eq!(node.deliver_until_probing(raft).await, next_index);
    }
}

#[tokio::test]
async fn reports_each_snapshot_once() {
    let (sidecar, session, mut node) = connect().await;
    let status = |event| match event {
        Event::SnapshotStatus { group: 0, to: 1, status } => status,
        event => panic!("unexpected {event:?}"),
    };
    for (error, expected) in [("", SnapshotStatus::Finish), ("rejected", SnapshotStatus::Failure)] {
        node.transport.send([snapshot("data")]);
        let (mut transfer, In::SendSnapshot(start)) = sidecar.accept().await else { panic!("expected a snapshot") };
        assert_eq!((start.session, start.inline, start.size), (7, true, Some(4)));
        assert_eq!(start.message.unwrap().raftpb, routed(&snapshot("")).raftpb);
        transfer.write(Out::Ready(Default::default())).await;
        assert_eq!(transfer.read().await, Some(In::Chunk("data".into())));
        assert_eq!(transfer.read().await, Some(In::End(End {})));
        transfer.write(Out::Result(result(error))).await;
        assert_eq!(status(node.next().await), expected);
    }
    node.transport.send_snapshot(snapshot(""), tokio::io::repeat(7)).abort();
    assert_eq!(status(node.next().await), SnapshotStatus::Failure);
    drop(session);
    assert!(matches!(node.next().await, Event::Disconnected));
    node.transport.send([snapshot("without a session")]);
    assert_eq!(status(node.next().await), SnapshotStatus::Failure);
}
