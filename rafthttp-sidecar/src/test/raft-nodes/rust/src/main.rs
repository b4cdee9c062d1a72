//! Runs three raft-rs nodes without a network or a clock. `RaftNodes.java` describes the commands.

use std::collections::HashMap;
use std::io;

use protobuf::Message as _;
use raft::eraftpb::{Message, MessageType};
use raft::storage::MemStorage;
use raft::{Config, RawNode, SnapshotStatus, StateRole};

type Node = RawNode<MemStorage>;
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn start(id: u64, max_size_per_msg: u64) -> Result<Node> {
    let config = Config {
        id,
        election_tick: 1 << 30,
        heartbeat_tick: 1,
        max_size_per_msg,
        max_inflight_msgs: 16,
        ..Config::default()
    };
    let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    Ok(RawNode::new(&config, storage, &slog::Logger::root(slog::Discard, slog::o!()))?)
}

fn run(node: &mut Node, command: &str, argument: &str) -> Result<()> {
    match command {
        "campaign" => node.campaign()?,
        "tick" => _ = node.tick(),
        "propose" => node.propose(vec![], argument.into())?,
        "step" => {
            let bytes = (0..argument.len()).step_by(2).map(|at| u8::from_str_radix(&argument[at..at + 2], 16));
            node.step(Message::parse_from_bytes(&bytes.collect::<std::result::Result<Vec<_>, _>>()?)?)?;
        }
        "unreachable" => node.report_unreachable(argument.parse()?),
        "compact" => node.store().wl().compact(node.raft.raft_log.applied)?,
        _ => {}
    }
    Ok(())
}

fn report(node: &mut Node) -> Result<String> {
    let (mut entries, mut messages) = (Vec::new(), Vec::new());
    while node.has_ready() {
        let mut ready = node.ready();
        if !ready.snapshot().is_empty() {
            node.store().wl().apply_snapshot(ready.snapshot().clone())?;
        }
        node.store().wl().append(ready.entries())?;
        messages.extend([ready.take_messages(), ready.take_persisted_messages()].concat());
        entries.append(&mut ready.take_committed_entries());
        let mut rest = node.advance(ready);
        messages.append(&mut rest.take_messages());
        entries.append(&mut rest.take_committed_entries());
        node.advance_apply();
        node.store().wl().set_hardstate(node.raft.hard_state());
    }
    let mut encoded = Vec::new();
    for message in messages {
        encoded.push(message.write_to_bytes()?.iter().map(|byte| format!("{byte:02x}")).collect::<String>());
        if message.get_msg_type() == MessageType::MsgSnapshot {
            node.report_snapshot(message.to, SnapshotStatus::Finish);
        }
    }
    let applied: Vec<_> =
        entries.iter().map(|e| format!("{}={}:{}", e.index, e.term, String::from_utf8_lossy(&e.data))).collect();
    let (raft, log) = (&node.raft, &node.raft.raft_log);
    let matched = [1, 2, 3].map(|id| raft.prs().get(id).map_or(0, |progress| progress.matched).to_string());
    let is_leader = raft.state == StateRole::Leader;
    let state = format!("{is_leader} {} {} {} {}", raft.term, log.committed, log.last_index(), log.last_term());
    Ok([state, matched.join(" "), applied.join(" "), encoded.join(" ")].join("|"))
}

fn main() -> Result<()> {
    let mut nodes = HashMap::new();
    for line in io::stdin().lines() {
        let line = line?;
        let words: Vec<_> = line.splitn(3, ' ').collect();
        let id = words[0].parse()?;
        if words[1] == "start" {
            nodes.insert(id, start(id, words[2].parse()?)?);
        }
        let node = nodes.get_mut(&id).ok_or("the node has not been started")?;
        run(node, words[1], words[2])?;
        println!("{}", report(node)?);
    }
    Ok(())
}
