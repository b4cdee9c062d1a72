//! The nemesis restarts raft-rs nodes. RAFTHTTP is the path of the `rafthttp` executable.

use std::collections::HashMap;
use std::io;
use std::time::Duration;

use raft::storage::MemStorage;
use raft::{RawNode, StateRole};
use rafthttp_sidecar::raft_rs::Transport;
use rafthttp_sidecar::testing::{Cluster, Member, Nemesis, Nodes, Reporter};
use tokio::task::JoinHandle;

/// Runs a node that proposes an entry at every tick while it leads. The storage stands in for a disk.
async fn run_node(member: Member, storage: MemStorage, reporter: Reporter) {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let mut node = RawNode::new(&raft::Config::new(member.id), storage.clone(), &logger).unwrap();
    let mut transport = Transport::start(member.config, || {}).unwrap();
    loop {
        tokio::time::sleep(Duration::from_millis(20)).await;
        transport.deliver(&mut node).unwrap();
        node.tick();
        if node.raft.state == StateRole::Leader {
            node.propose(Vec::new(), vec![1]).unwrap();
        }
        let mut ready = node.ready();
        storage.wl().append(ready.entries()).unwrap();
        storage.wl().set_hardstate(node.raft.hard_state());
        transport.send(ready.take_messages());
        transport.send(ready.take_persisted_messages());
        let committed = ready.take_committed_entries();
        let mut rest = node.advance(ready);
        transport.send(rest.take_messages());
        for entry in committed.iter().chain(rest.committed_entries()) {
            reporter.report_applied(&member.name, entry.index, &entry.term.to_string());
        }
        node.advance_apply();
    }
}

struct Tasks {
    members: HashMap<String, (Member, MemStorage)>,
    running: HashMap<String, JoinHandle<()>>,
    reporter: Reporter,
    before_kill: fn() -> io::Result<()>,
    kills: usize,
}

impl Nodes for Tasks {
    async fn kill(&mut self, name: &str) -> io::Result<()> {
        (self.before_kill)()?;
        self.kills += 1;
        let task = self.running.remove(name).unwrap();
        task.abort();
        assert!(task.await.unwrap_err().is_cancelled());
        Ok(())
    }

    async fn start(&mut self, name: &str) -> io::Result<()> {
        let (member, storage) = self.members[name].clone();
        self.running.insert(name.into(), tokio::spawn(run_node(member, storage, self.reporter.clone())));
        Ok(())
    }
}

async fn restart_cluster(before_kill: fn() -> io::Result<()>) -> Tasks {
    let cluster = Cluster::start(["1", "2", "3"]);
    let mut tasks =
        Tasks { members: HashMap::new(), running: HashMap::new(), reporter: cluster.reporter(), before_kill, kills: 0 };
    for member in cluster.members() {
        tasks.members.insert(member.name.clone(), (member.clone(), MemStorage::new_with_conf_state(([1, 2, 3], []))));
        tasks.start(&member.name).await.unwrap();
    }
    let nemesis = Nemesis { step_names: &["restarted-cluster"], seed: Some(1), ..Nemesis::default() };
    cluster.run_nemesis_with_restarts(nemesis, &mut tasks).await;
    tasks
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
async fn kills_and_starts_every_node() {
    // Spawning requires the future to be Send.
    let tasks = tokio::spawn(restart_cluster(|| Ok(()))).await.unwrap();
    assert!(tasks.kills >= 3 && tasks.running.len() == 3);
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "no such process")]
async fn fails_run_when_kill_fails() {
    restart_cluster(|| Err(io::Error::other("no such process"))).await;
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "bug in kill")]
async fn propagates_panic_of_kill() {
    restart_cluster(|| panic!("bug in kill")).await;
}
