//! What waits for the node's thread.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use raft::SnapshotStatus;
use raft::eraftpb::{Message, MessageType};
use tokio::sync::Notify;

use crate::outbox::{Letter, MAX_BYTES, MAX_MESSAGES, MESSAGE_BYTES};
use crate::{Address, Arrivals, Envelope, Stop};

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
    arrived: Arrivals,
    bytes: usize,
    proposals: VecDeque<Message>,
    /// Raft sends a replica one snapshot at a time, and no entries until it is told how that has ended.
    in_flight: BTreeMap<Address, SnapshotMode>,
    stop: Option<Stop>,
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
    pub async fn arrive(&self, envelope: Envelope, bytes: usize) {
        if envelope.group == 0 && envelope.message.get_msg_type() == MessageType::MsgPropose {
            return self.change(|waiting| {
                if waiting.proposals.len() < MAX_PROPOSALS {
                    waiting.proposals.push_back(envelope.message);
                }
            });
        }
        // A round of heartbeats of all groups must fit, so their number is bounded only by what they weigh.
        let (bytes, most) =
            if envelope.group == 0 { (bytes, MAX_MESSAGES) } else { (bytes + MESSAGE_BYTES, usize::MAX) };
        while !self.has_capacity(bytes, most) {
            self.space_available.notified().await;
        }
        self.change(|waiting| {
            waiting.bytes += bytes;
            waiting.arrived.messages.push(envelope);
        });
    }

    fn has_capacity(&self, bytes: usize, most: usize) -> bool {
        let waiting = self.waiting.lock().unwrap();
        let messages = waiting.arrived.messages.len();
        messages == 0 || messages < most && waiting.bytes + bytes <= MAX_BYTES
    }

    pub fn unreachable(&self, peer: u64) {
        self.change(|waiting| waiting.arrived.unreachable.insert(peer));
    }

    pub fn group_dropped(&self, member: u64, group: u64) {
        self.change(|waiting| waiting.arrived.dropped.insert((member, group)));
    }

    pub fn snapshot_began(&self, to: Address, mode: SnapshotMode) {
        self.waiting.lock().unwrap().in_flight.insert(to, mode);
    }

    /// Does nothing if the end has been reported.
    pub fn snapshot_ended(&self, to: Address, status: SnapshotStatus) {
        self.change(|waiting| {
            if waiting.in_flight.remove(&to).is_some() {
                waiting.arrived.snapshots.push((to, status));
            }
        });
    }

    /// Ends all snapshots of which nothing more will be heard.
    pub fn snapshots_lost(&self, modes: &[SnapshotMode]) {
        self.change(|waiting| {
            let Waiting { in_flight, arrived, .. } = waiting;
            in_flight.retain(|&to, mode| {
                let is_lost = modes.contains(mode);
                if is_lost {
                    arrived.snapshots.push((to, SnapshotStatus::Failure));
                }
                !is_lost
            });
        });
    }

    /// Lets Raft know of a message that is not sent. An outage concerns all groups.
    pub fn lost(&self, letter: &Letter, is_outage: bool) {
        self.dropped.fetch_add(1, Ordering::Relaxed);
        if letter.is_snapshot {
            self.snapshot_ended(letter.to, SnapshotStatus::Failure);
        } else if is_outage || letter.to.group == 0 {
            self.unreachable(letter.to.member);
        } else {
            self.group_dropped(letter.to.member, letter.to.group);
        }
    }

    /// The first reason counts.
    pub fn stop(&self, reason: Stop) {
        self.change(|waiting| {
            waiting.stop.get_or_insert(reason);
        });
    }

    pub fn take(&self) -> Result<Arrivals, Stop> {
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
