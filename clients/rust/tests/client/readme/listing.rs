use std::error::Error;
use std::thread;
use std::time::{Duration, Instant};

use raft::eraftpb::{Entry, Snapshot};
use raft::{RawNode, storage::MemStorage};
use rafthttp_sidecar::Config;
use rafthttp_sidecar::raft_rs::{Event, Transport};

const TICK: Duration = Duration::from_millis(100);

pub trait StateMachine {
    fn restore(&mut self, snapshot: &Snapshot);
    /// For a membership change, this calls `apply_conf_change` and updates the transport's peers.
    fn apply(&mut self, entry: Entry, node: &mut RawNode<MemStorage>, transport: &Transport);
}

pub fn run(config: Config, mut node: RawNode<MemStorage>, mut state: impl StateMachine) -> Result<(), Box<dyn Error>> {
    let this_thread = thread::current();
    let mut transport = Transport::start(config, move || this_thread.unpark())?;
    let mut next_tick = Instant::now();
    loop {
        thread::park_timeout(next_tick.saturating_duration_since(Instant::now()));
        for event in transport.deliver(&mut node)? {
            if let Event::Draining(_) = event {
                // The sidecar is shutting down. A leader transfers its leadership here.
            }
        }
        if Instant::now() >= next_tick {
            next_tick = Instant::now() + TICK;
            node.tick();
        }
        while node.has_ready() {
            let mut ready = node.ready();
            transport.send(ready.take_messages());
            // A real node syncs these three to disk.
            if !ready.snapshot().is_empty() {
                node.store().wl().apply_snapshot(ready.snapshot().clone())?;
                state.restore(ready.snapshot());
            }
            node.store().wl().append(ready.entries())?;
            if let Some(hard_state) = ready.hs() {
                node.store().wl().set_hardstate(hard_state.clone());
            }
            transport.send(ready.take_persisted_messages());
            let mut committed = ready.take_committed_entries();
            // Persisting can make more entries ready to apply. Raft returns them only here.
            let mut rest = node.advance_append(ready);
            if let Some(commit) = rest.commit_index() {
                node.store().wl().mut_hard_state().commit = commit;
            }
            transport.send(rest.take_messages());
            committed.append(&mut rest.take_committed_entries());
            for entry in committed {
                state.apply(entry, &mut node, &transport);
            }
            node.advance_apply();
        }
    }
}
