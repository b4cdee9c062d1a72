use std::collections::{BTreeMap, HashMap};
use std::sync::mpsc::{Receiver, Sender};
use std::time::{Duration, Instant};

use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfChangeType, ConfState, Entry, EntryType, Snapshot};
use raft::{Config, INVALID_ID, ProgressState, RawNode, StateRole, Storage};
use rafthttp_sidecar::Peer;
use rafthttp_sidecar::raft_rs::{self, Transport};
use serde_json::json;
use slog::Logger;

use crate::disk::Disk;
use crate::{Result, parse_id};

/// The Raft tick interval. By default, raft-rs sends heartbeats every 2 ticks and starts an
/// election after 20 to 40 ticks.
const TICK: Duration = Duration::from_millis(50);
pub const TIMEOUT: Duration = Duration::from_secs(5);
/// How long to wait for a leadership transfer. Raft aborts a transfer after one election timeout,
/// so this value is longer than that. It is also shorter than the sidecar's 5 s shutdown grace
/// period.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of entries between snapshots. Compaction keeps the last `SNAPSHOT_EVERY / 10` entries
/// so that lagging followers can catch up without a snapshot.
const SNAPSHOT_EVERY: u64 = 1000;

pub enum Event {
    /// The transport has messages or reports to deliver.
    Arrived,
    /// The process received SIGTERM or SIGINT.
    Signal,
    /// An HTTP request: the method and path, the body, and the response channel.
    Request(String, String, Sender<Result<String>>),
}

/// The replicated state: the key-value pairs, the member URLs, and the removed members.
type State = (BTreeMap<String, String>, Urls, Vec<u64>);
type Urls = BTreeMap<u64, String>;

/// The Raft node and its state machine, owned by a single thread.
pub struct Store {
    node: RawNode<Disk>,
    transport: Transport,
    state: State,
    applied: u64,
    /// The start time and response channel of each pending local proposal, keyed by proposal ID.
    waiting: HashMap<Vec<u8>, (Instant, Sender<Result<String>>)>,
}

impl Store {
    /// Opens the store. If `is_new` is false, the member joins a running cluster with an empty log.
    pub fn open(
        id: u64,
        urls: Urls,
        mut disk: Disk,
        is_new: bool,
        transport: Transport,
        log: &Logger,
    ) -> Result<Store> {
        let mut state: State = (BTreeMap::new(), urls, Vec::new());
        if is_new && disk.last_index()? == 0 {
            // All members of a new cluster start from the same snapshot.
            disk.compact(snapshot(1, 1, &state, (state.1.keys().copied(), []).into())?, 0)?;
        }
        let latest = disk.snapshot(0, 0)?;
        if !latest.is_empty() {
            state = serde_json::from_slice(&latest.data)?;
        }
        let applied = latest.get_metadata().index;
        let config = Config {
            applied,
            // Allow 8 MiB in flight per follower, which fits in the client and sidecar queues.
            max_size_per_msg: 512 << 10,
            max_inflight_msgs: 16,
            check_quorum: true,
            pre_vote: true,
            ..Config::new(id)
        };
        let store =
            Store { node: RawNode::new(&config, disk, log)?, transport, state, applied, waiting: HashMap::new() };
        store.set_peers();
        Ok(store)
    }

    pub fn run(mut self, events: &Receiver<Event>) -> Result<()> {
        let mut next = Instant::now() + TICK;
        let (mut is_signaled, mut transfer_deadline) = (false, None);
        loop {
            let leader = self.node.raft.leader_id;
            let first = events.recv_timeout(next.saturating_duration_since(Instant::now())).ok();
            let mut is_stopping = false;
            // Drain all pending events so that they share one disk write.
            for event in first.into_iter().chain(events.try_iter()) {
                match event {
                    Event::Arrived => {
                        let others = self.transport.deliver(&mut self.node)?;
                        is_stopping |= others.iter().any(|event| matches!(event, raft_rs::Event::Draining(_)));
                    }
                    Event::Signal if is_signaled => return Ok(()),
                    Event::Signal => (is_signaled, is_stopping) = (true, true),
                    Event::Request(route, body, result) => {
                        let id = rand::random::<[u8; 8]>().to_vec();
                        match self.handle_request(id.clone(), &route, body) {
                            Ok(None) => drop(self.waiting.insert(id, (Instant::now(), result))),
                            outcome => drop(result.send(outcome.map(Option::unwrap_or_default))),
                        }
                    }
                }
            }
            // The node and its sidecar may stop together. Start only one transfer, because a second
            // one would make two members campaign.
            if is_stopping && transfer_deadline.is_none() && self.transfer_leadership() {
                transfer_deadline = Some(Instant::now() + TRANSFER_TIMEOUT);
            }
            if Instant::now() >= next {
                next = Instant::now() + TICK;
                self.node.tick();
                self.waiting.retain(|_, (since, _)| since.elapsed() < TIMEOUT);
            }
            if self.node.has_ready() {
                self.ready()?;
            }
            let raft = &self.node.raft;
            if leader != INVALID_ID && leader != raft.leader_id {
                // Fail the pending requests, because proposals forwarded to the old leader may have
                // been lost.
                self.waiting.clear();
            }
            let is_replaced = ![INVALID_ID, raft.id].contains(&raft.leader_id);
            transfer_deadline = transfer_deadline.filter(|deadline| !is_replaced && Instant::now() < *deadline);
            if is_signaled && transfer_deadline.is_none() {
                return Ok(());
            }
        }
    }

    /// Starts transferring leadership to the most up-to-date active follower, so that the cluster
    /// avoids an election timeout when this member stops. Returns false if this member is not the
    /// leader or has no active follower.
    fn transfer_leadership(&mut self) -> bool {
        let raft = &self.node.raft;
        let followers =
            raft.prs().iter().filter(|(id, progress)| **id != raft.id && progress.state == ProgressState::Replicate);
        let best = followers.max_by_key(|(_, progress)| progress.matched).map(|(id, _)| *id);
        let Some(successor) = best.filter(|_| raft.state == StateRole::Leader) else { return false };
        self.node.transfer_leader(successor);
        true
    }

    fn ready(&mut self) -> Result<()> {
        let mut ready = self.node.ready();
        self.transport.send(ready.take_messages());
        if !ready.snapshot().is_empty() {
            self.node.mut_store().compact(ready.snapshot().clone(), 0)?;
            self.applied = ready.snapshot().get_metadata().index;
            self.state = serde_json::from_slice(&ready.snapshot().data)?;
            self.set_peers();
        }
        if ready.must_sync() {
            self.node.mut_store().write(ready.hs(), ready.entries())?;
        }
        self.transport.send(ready.take_persisted_messages());
        let mut committed = ready.take_committed_entries();
        let mut rest = self.node.advance_append(ready);
        self.transport.send(rest.take_messages());
        committed.append(&mut rest.take_committed_entries());
        let mut is_snapshot_due = false;
        for entry in committed {
            // Take a snapshot after a membership change, because a new member only accepts a
            // snapshot whose configuration includes that member.
            is_snapshot_due |= self.apply(&entry)?;
        }
        self.node.advance_apply();
        if is_snapshot_due || self.applied >= self.node.store().first_index()? + SNAPSHOT_EVERY {
            let (term, members) = (self.node.store().term(self.applied)?, self.node.raft.prs().conf().to_conf_state());
            let snapshot = snapshot(self.applied, term, &self.state, members)?;
            self.node.mut_store().compact(snapshot, SNAPSHOT_EVERY / 10)?;
        }
        Ok(())
    }

    /// Applies an entry and returns whether it changed the membership.
    fn apply(&mut self, entry: &Entry) -> Result<bool> {
        self.applied = entry.index;
        let (keys, urls, removed) = &mut self.state;
        let (mut result, is_change) = (String::new(), entry.get_entry_type() == EntryType::EntryConfChange);
        if is_change {
            let change = ConfChange::parse_from_bytes(&entry.data)?;
            self.node.apply_conf_change(&change)?;
            if change.get_change_type() == ConfChangeType::RemoveNode {
                urls.remove(&change.node_id);
                removed.push(change.node_id);
            } else {
                urls.insert(change.node_id, String::from_utf8(change.context.to_vec())?);
            }
            self.set_peers();
        } else if !entry.data.is_empty() {
            // Only non-empty entries contain a command. Each new leader appends an empty entry.
            let (key, value): (String, Option<String>) = serde_json::from_slice(&entry.data)?;
            if let Some(value) = value {
                keys.insert(key.clone(), value);
            }
            let value = keys.get(&key).cloned().unwrap_or_default();
            result = if key.is_empty() { serde_json::to_string(keys)? } else { value };
        }
        if let Some((_, sender)) = self.waiting.remove(&entry.context[..]) {
            drop(sender.send(Ok(result)));
        }
        Ok(is_change)
    }

    /// Sends the current membership to the sidecar.
    fn set_peers(&self) {
        let (_, urls, removed) = &self.state;
        self.transport.client().set_peers(urls.iter().map(|(&id, url)| Peer::new(id, [url])), removed.iter().copied());
    }

    /// Handles a request and returns the response. Returns `None` if the request was proposed to
    /// Raft; the response is then sent when the proposal is applied.
    fn handle_request(&mut self, id: Vec<u8>, route: &str, body: String) -> Result<Option<String>> {
        match route.split('/').collect::<Vec<_>>()[..] {
            ["PUT", "kv", key] => self.node.propose(id, serde_json::to_vec(&(key, Some(body)))?)?,
            // Replicate reads through the log so that they are linearizable. If the key is empty,
            // the response contains all key-value pairs as JSON.
            ["GET", "kv", key] => self.node.propose(id, serde_json::to_vec(&(key, None::<String>))?)?,
            ["PUT" | "DELETE", "members", member] => {
                let mut change = ConfChange::default();
                (change.node_id, change.context) = (parse_id(member)?, body.into());
                if change.context.is_empty() {
                    change.set_change_type(ConfChangeType::RemoveNode);
                }
                self.node.propose_conf_change(id, change)?;
            }
            ["PUT", "leader", member] => {
                self.node.transfer_leader(parse_id(member)?);
                return Ok(Some(String::new()));
            }
            ["GET", "status"] => {
                let (raft, hex, (keys, urls, _)) = (&self.node.raft, |id| format!("{id:x}"), &self.state);
                let status = json!({"id": hex(raft.id), "leader": hex(raft.leader_id), "term": raft.term,
                    "applied": self.applied, "keys": keys.len(), "members": urls.len()});
                return Ok(Some(status.to_string()));
            }
            _ => return Err("unknown path".into()),
        }
        Ok(None)
    }
}

fn snapshot(index: u64, term: u64, state: &State, members: ConfState) -> Result<Snapshot> {
    let mut snapshot = Snapshot { data: serde_json::to_vec(state)?.into(), ..Snapshot::default() };
    (snapshot.mut_metadata().index, snapshot.mut_metadata().term) = (index, term);
    snapshot.mut_metadata().set_conf_state(members);
    Ok(snapshot)
}
