//! Runs the README's raft-rs loop against a scripted sidecar.

mod listing;

use std::thread;

use protobuf::Message as _;
use raft::RawNode;
use raft::eraftpb::{ConfState, Entry, Message, MessageType, Snapshot};
use raft::storage::MemStorage;
use rafthttp_sidecar::raft_rs::Transport;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

use crate::fake::{Out, Sidecar};
use crate::proto::goodbye::Reason;
use crate::proto::{Goodbye, RaftMessage};
use crate::soon;

const LAST_INDEX: u64 = 100;

/// Passes on the index of each applied entry.
struct Applied(UnboundedSender<u64>);

impl listing::StateMachine for Applied {
    fn restore(&mut self, _: &Snapshot) {
        panic!("no snapshot was sent");
    }

    fn apply(&mut self, entry: Entry, _: &mut RawNode<MemStorage>, _: &Transport) {
        self.0.send(entry.index).unwrap();
    }
}

fn member_one(voters: &[u64]) -> RawNode<MemStorage> {
    let storage = MemStorage::new_with_conf_state(ConfState::from((voters.to_vec(), [])));
    RawNode::new(&raft::Config::new(1), storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap()
}

async fn assert_applies_every_entry(node: RawNode<MemStorage>, received: Vec<Message>) {
    let (sidecar, config) = Sidecar::start().await;
    let (sender, mut applied) = unbounded_channel();
    let raft = thread::spawn(move || listing::run(config, node, Applied(sender)).is_err());
    let (mut session, _) = sidecar.session().await;
    for message in received {
        let raftpb = message.write_to_bytes().unwrap().into();
        session.write(Out::Message(RaftMessage { member: 2, group: 0, raftpb })).await;
    }

    for index in 1..=LAST_INDEX {
        assert_eq!(soon(applied.recv()).await, Some(index));
    }

    session.write(Out::Goodbye(Goodbye { reason: Reason::Removed.into(), detail: String::new() })).await;
    assert_eq!(soon(applied.recv()).await, None);
    assert!(raft.join().unwrap());
}

#[test]
fn readme_contains_listing() {
    assert!(include_str!("../../README.md").contains(include_str!("readme/listing.rs")));
}

#[tokio::test]
async fn lagging_follower_applies_entries_that_arrive_committed() {
    let appends = (0..LAST_INDEX).step_by(10).map(|index| {
        let log_term = u64::from(index > 0);
        let mut append = Message { from: 2, to: 1, term: 1, index, log_term, commit: LAST_INDEX, ..Message::default() };
        append.set_msg_type(MessageType::MsgAppend);
        let entries = (index + 1..=index + 10).map(|index| Entry { index, term: 1, ..Entry::default() });
        append.set_entries(entries.collect());
        append
    });
    assert_applies_every_entry(member_one(&[1, 2]), appends.collect()).await;
}

#[tokio::test]
async fn single_voter_applies_its_proposals() {
    let mut node = member_one(&[1]);
    node.campaign().unwrap();
    for _ in 1..LAST_INDEX {
        node.propose(Vec::new(), vec![1]).unwrap();
    }
    assert_applies_every_entry(node, Vec::new()).await;
}
