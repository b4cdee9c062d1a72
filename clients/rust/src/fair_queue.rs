//! A byte-bounded queue shared fairly between peers and groups.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, VecDeque};

use bytes::Bytes;

use crate::envelope::Address;

/// The message limit per flow. Matches the sidecar's per-peer limit.
pub(crate) const MAX_MESSAGES: usize = 4096;
/// The fixed overhead added to each message's size, so that the byte limit also bounds the number
/// of small messages.
pub(crate) const MESSAGE_OVERHEAD_BYTES: usize = 256;
/// The number of bytes that a flow may write per round.
const QUANTUM_BYTES: usize = 16 << 10;

pub(crate) struct QueuedMessage {
    pub to: Address,
    pub is_snapshot: bool,
    pub frame: Bytes,
}

impl QueuedMessage {
    fn weight(&self) -> usize {
        self.frame.len() + MESSAGE_OVERHEAD_BYTES
    }
}

/// A (member, group) pair.
type FlowId = (u64, u64);

/// The FIFO queue for one member and group.
#[derive(Default)]
struct Flow {
    messages: VecDeque<QueuedMessage>,
    bytes: usize,
    deficit: usize,
}

/// Schedules flows by deficit round robin. One flow may use up to half the capacity. When the queue
/// is full, the newest messages are dropped from the longest flows.
pub(crate) struct FairQueue {
    /// The non-empty flows.
    flows: HashMap<FlowId, Flow>,
    /// The flows in round-robin order, excluding those whose messages are on hold.
    turns: VecDeque<FlowId>,
    held: BTreeSet<u64>,
    usage: Usage,
}

/// Tracks the number of queued bytes. Each message is charged at most a quarter of the byte limit,
/// so that a message of any size can be queued. Any bytes beyond that are tracked as excess bytes,
/// which have their own limit.
struct Usage {
    max_bytes: usize,
    bytes: usize,
    excess_bytes: usize,
}

impl Usage {
    /// Splits a message's size into the bytes that count against the byte limit and the excess
    /// bytes.
    fn split(&self, message: &QueuedMessage) -> (usize, usize) {
        let counted = message.weight().min(self.max_bytes / 4);
        (counted, message.weight() - counted)
    }

    fn release(&mut self, flow: &mut Flow, message: &QueuedMessage) {
        let (counted, excess) = self.split(message);
        flow.bytes -= counted;
        self.bytes -= counted;
        self.excess_bytes -= excess;
    }
}

impl FairQueue {
    pub fn new(max_bytes: usize) -> FairQueue {
        let usage = Usage { max_bytes, bytes: 0, excess_bytes: 0 };
        FairQueue { flows: HashMap::new(), turns: VecDeque::new(), held: BTreeSet::new(), usage }
    }

    /// Enqueues a message and returns any dropped messages, which may include the new one.
    pub fn push(&mut self, message: QueuedMessage) -> Vec<QueuedMessage> {
        let id = (message.to.member, message.to.group);
        let (counted, excess) = self.usage.split(&message);
        let Usage { max_bytes, excess_bytes, .. } = self.usage;
        let (messages, bytes) = self.flows.get(&id).map_or((0, 0), |flow| (flow.messages.len(), flow.bytes));
        let fits_excess = excess == 0 || excess_bytes == 0 || excess_bytes + excess <= max_bytes / 2;
        if messages >= MAX_MESSAGES || bytes + counted > max_bytes / 2 || !fits_excess {
            return vec![message];
        }
        let mut dropped = Vec::new();
        if self.usage.bytes + counted > max_bytes {
            // Free an extra sixteenth of the byte limit, so that a full queue does not have to sort
            // its flows on every push.
            dropped = self.shed_to(max_bytes - counted - max_bytes / 16);
        }
        let flow = self.flows.entry(id).or_default();
        if flow.messages.is_empty() && !self.held.contains(&id.0) {
            flow.deficit = QUANTUM_BYTES;
            self.turns.push_back(id);
        }
        flow.bytes += counted;
        self.usage.bytes += counted;
        self.usage.excess_bytes += excess;
        flow.messages.push_back(message);
        dropped
    }

    /// Shrinks the queue to `bytes` by dropping the newer half of the messages in each of the
    /// longest flows. Skips flows smaller than half the average size, so that only overloaded
    /// groups lose messages.
    fn shed_to(&mut self, bytes: usize) -> Vec<QueuedMessage> {
        let mut dropped = Vec::new();
        while self.usage.bytes > bytes {
            let average = self.usage.bytes / self.flows.len();
            let mut victims: Vec<_> = self.flows.values_mut().filter(|flow| flow.bytes >= average / 2).collect();
            victims.sort_by_key(|flow| Reverse(flow.messages.len()));
            for flow in victims {
                if self.usage.bytes <= bytes {
                    break;
                }
                for message in flow.messages.split_off(flow.messages.len() / 2) {
                    self.usage.release(flow, &message);
                    dropped.push(message);
                }
            }
            self.flows.retain(|_, flow| !flow.messages.is_empty());
            self.turns.retain(|id| self.flows.contains_key(id));
        }
        dropped
    }

    pub fn pop(&mut self) -> Option<QueuedMessage> {
        loop {
            let id = *self.turns.front()?;
            let flow = self.flows.get_mut(&id)?;
            let weight = flow.messages.front()?.weight();
            if weight > flow.deficit {
                flow.deficit += QUANTUM_BYTES;
                self.turns.rotate_left(1);
                continue;
            }
            let message = flow.messages.pop_front()?;
            flow.deficit -= weight;
            self.usage.release(flow, &message);
            if flow.messages.is_empty() {
                self.flows.remove(&id);
                self.turns.pop_front();
            }
            return Some(message);
        }
    }

    /// Pauses sending to the given members and resumes sending to all others.
    pub fn hold(&mut self, members: &BTreeSet<u64>) {
        self.turns.extend(self.flows.keys().filter(|(member, _)| self.held.contains(member)));
        self.turns.retain(|(member, _)| !members.contains(member));
        self.held.clone_from(members);
    }

    pub fn is_held(&self, member: u64) -> bool {
        self.held.contains(&member)
    }

    pub fn len(&self) -> usize {
        self.flows.values().map(|flow| flow.messages.len()).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAX_BYTES: usize = 64 << 20;

    fn message(member: u64, group: u64, bytes: usize) -> QueuedMessage {
        QueuedMessage { to: Address::new(member, group, member), is_snapshot: false, frame: vec![0; bytes].into() }
    }

    #[test]
    fn small_messages_overtake_flooding_group() {
        let mut queue = FairQueue::new(MAX_BYTES);
        while queue.push(message(11, 1, 1 << 20)).is_empty() {}
        for group in 2..10_002 {
            assert!(queue.push(message(11, group, 10)).is_empty());
        }
        for group in (2..10_002).chain([1]) {
            assert_eq!(queue.pop().unwrap().to.group, group);
        }
    }

    #[test]
    fn flooding_peer_does_not_block_other_peers() {
        let mut queue = FairQueue::new(MAX_BYTES);
        while queue.push(message(11, 0, 1 << 20)).is_empty() {}
        assert!(queue.push(message(12, 0, 1 << 20)).is_empty());
    }

    #[test]
    fn accepts_one_oversized_message_without_evicting_others() {
        let mut queue = FairQueue::new(1 << 20);
        assert!(queue.push(message(11, 1, 1000)).is_empty());
        assert!(queue.push(message(11, 2, 2 << 20)).is_empty());
        assert_eq!(queue.push(message(11, 2, 2 << 20)).len(), 1);
        assert!(queue.push(message(11, 1, 1000)).is_empty());
    }

    #[test]
    fn full_queue_evicts_flooding_groups_before_large_entries() {
        let mut queue = FairQueue::new(MAX_BYTES);
        let mut dropped = 0;
        for i in 0..120_000 {
            dropped += queue.push(message(11, 1 + i % 5000, 1000)).len();
            if i % 30_000 == 29_999 {
                dropped += queue.push(message(11, 9999, 1 << 20)).len();
            }
            assert!(queue.usage.bytes <= MAX_BYTES);
        }

        let left: Vec<u64> = std::iter::from_fn(|| queue.pop()).map(|message| message.to.group).collect();
        assert_eq!(left.iter().filter(|&&group| group == 9999).count(), 4);
        assert!(dropped > 0);
        assert_eq!((left.len() + dropped, queue.usage.bytes), (120_004, 0));
    }
}
