//! What waits for the node's thread.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use raft::SnapshotStatus;
use raft::eraftpb::{Message, MessageType};
use tokio::sync::Notify;

use crate::Stop;
use crate::outbox::{Letter, MAX_BYTES, MAX_MESSAGES};

/// Raft itself allows far fewer proposals that wait for a leader.
const MAX_PROPOSALS: usize = 1024;

/// How a snapshot was sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SnapshotMode {
    AsMessage,
    WithData,
}

pub(crate) struct Inbox {
    waiting: Mutex<Waiting>,
    /// Told when messages were taken.
    space_available: Notify,
    wake: Box<dyn Fn() + Send + Sync>,
    pub dropped: AtomicU64,
}

#[derive(Default)]
struct Waiting {
    /// Whether the node was woken for what waits here.
    is_woken: bool,
    arrived: Arrived,
    bytes: usize,
    proposals: VecDeque<Message>,
    /// Raft sends a peer one snapshot at a time, and no entries until it is told how that has ended.
    in_flight: BTreeMap<u64, SnapshotMode>,
    stop: Option<Stop>,
}

#[derive(Default)]
pub(crate) struct Arrived {
    pub messages: Vec<Message>,
    pub unreachable: BTreeSet<u64>,
    pub snapshots: Vec<(u64, SnapshotStatus)>,
}

impl Inbox {
    pub fn new(wake: Box<dyn Fn() + Send + Sync>) -> Inbox {
        Inbox { waiting: Mutex::default(), space_available: Notify::new(), wake, dropped: AtomicU64::new(0) }
    }

    fn change<T>(&self, change: impl FnOnce(&mut Waiting) -> T) -> T {
        let mut waiting = self.waiting.lock().unwrap();
        let result = change(&mut waiting);
        let was_woken = mem::replace(&mut waiting.is_woken, true);
        drop(waiting);
        if !was_woken {
            (self.wake)();
        }
        result
    }

    /// Waits for capacity. A large message is accepted if no other waits. Proposals do not hold up the others: one too many is dropped.
    pub async fn arrive(&self, message: Message, bytes: usize) {
        if message.get_msg_type() == MessageType::MsgPropose {
            return self.change(|waiting| {
                if waiting.proposals.len() < MAX_PROPOSALS {
                    waiting.proposals.push_back(message);
                }
            });
        }
        while !self.has_capacity(bytes) {
            self.space_available.notified().await;
        }
        self.change(|waiting| {
            waiting.bytes += bytes;
            waiting.arrived.messages.push(message);
        });
    }

    fn has_capacity(&self, bytes: usize) -> bool {
        let waiting = self.waiting.lock().unwrap();
        let messages = waiting.arrived.messages.len();
        messages == 0 || messages < MAX_MESSAGES && waiting.bytes + bytes <= MAX_BYTES
    }

    pub fn unreachable(&self, peer: u64) {
        self.change(|waiting| waiting.arrived.unreachable.insert(peer));
    }

    pub fn snapshot_began(&self, peer: u64, mode: SnapshotMode) {
        self.waiting.lock().unwrap().in_flight.insert(peer, mode);
    }

    /// Does nothing if the end has been reported.
    pub fn snapshot_ended(&self, peer: u64, status: SnapshotStatus) {
        self.change(|waiting| {
            if waiting.in_flight.remove(&peer).is_some() {
                waiting.arrived.snapshots.push((peer, status));
            }
        });
    }

    /// Ends all snapshots of which nothing more will be heard.
    pub fn snapshots_lost(&self, modes: &[SnapshotMode]) {
        self.change(|waiting| {
            let Waiting { in_flight, arrived, .. } = waiting;
            in_flight.retain(|&peer, mode| {
                let is_lost = modes.contains(mode);
                if is_lost {
                    arrived.snapshots.push((peer, SnapshotStatus::Failure));
                }
                !is_lost
            });
        });
    }

    /// Lets Raft know of a message that is not sent.
    pub fn lost(&self, letter: &Letter) {
        self.dropped.fetch_add(1, Ordering::Relaxed);
        if letter.is_snapshot {
            self.snapshot_ended(letter.to, SnapshotStatus::Failure);
        } else {
            self.unreachable(letter.to);
        }
    }

    /// The first reason counts.
    pub fn stop(&self, reason: Stop) {
        self.change(|waiting| {
            waiting.stop.get_or_insert(reason);
        });
    }

    pub fn take(&self) -> Result<Arrived, Stop> {
        let mut waiting = self.waiting.lock().unwrap();
        waiting.is_woken = false;
        if let Some(reason) = &waiting.stop {
            return Err(reason.clone());
        }
        waiting.bytes = 0;
        self.space_available.notify_one();
        Ok(mem::take(&mut waiting.arrived))
    }

    pub fn take_proposals(&self) -> VecDeque<Message> {
        mem::take(&mut self.waiting.lock().unwrap().proposals)
    }
}
