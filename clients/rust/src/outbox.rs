//! What waits for the sidecar, as the body of one long request.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, VecDeque};
use std::convert::Infallible;
use std::mem;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use bytes::{BufMut, Bytes, BytesMut};
use hyper::body::{Body, Frame};
use raft::eraftpb::{Message, MessageType};

use crate::Address;
use crate::inbox::{Inbox, SnapshotMode};

/// As much as the sidecar itself keeps for a peer, and far more than Raft has under way.
pub(crate) const MAX_MESSAGES: usize = 4096;
pub(crate) const MAX_BYTES: usize = 64 << 20;
/// Small messages are written together.
pub(crate) const CHUNK_BYTES: usize = 64 << 10;

/// What a message counts beside its size, so that many small ones are bounded too.
pub(crate) const MESSAGE_BYTES: usize = 256;
/// A full queue frees this much beyond what it needs, so that it does not sort its backlogs for every message.
const SHED_BYTES: usize = MAX_BYTES / 16;
/// What a group may write in one turn.
const QUANTUM_BYTES: usize = 16 << 10;
/// Stands where a frame's length would, if a group and a member come before that length.
pub(crate) const ENVELOPE: u64 = u64::from_be_bytes(*b"ENVELOPE");

pub(crate) struct Letter {
    pub to: Address,
    pub is_snapshot: bool,
    pub message: Vec<u8>,
}

impl Letter {
    /// Without the bytes of the message.
    pub fn to(member: u64, group: u64, message: &Message) -> Letter {
        let is_snapshot = message.get_msg_type() == MessageType::MsgSnapshot;
        Letter { to: Address::new(member, group, message.to), is_snapshot, message: Vec::new() }
    }

    /// Appends its frame: a u64 length, big-endian, and the message; in a group with a header before them.
    pub fn put(&self, out: &mut impl BufMut) {
        if self.to.group != 0 {
            out.put_u64(ENVELOPE);
            out.put_u64(self.to.group);
            out.put_u64(self.to.member);
        }
        out.put_u64(self.message.len() as u64);
        out.put_slice(&self.message);
    }

    fn weight(&self) -> usize {
        self.message.len() + MESSAGE_BYTES
    }
}

/// What waits for one connection. Without one, the queue is closed.
#[derive(Default)]
pub(crate) struct Queue(Mutex<Waiting>);

#[derive(Default)]
struct Waiting {
    is_open: bool,
    /// The groups that have messages, and the order of their turns.
    flows: HashMap<u64, Flow>,
    turns: VecDeque<u64>,
    bytes: usize,
    reader: Option<Waker>,
}

/// The messages of one group.
#[derive(Default)]
struct Flow {
    letters: VecDeque<Letter>,
    bytes: usize,
    deficit: usize,
}

impl Waiting {
    /// Returns the letters that it drops. A letter of any size fits if no other waits. A group may fill half of the queue, and
    /// displaces the longest backlogs of other groups if the queue is full.
    fn add(&mut self, letter: Letter) -> Vec<Letter> {
        let (letters, bytes) = self.flows.get(&letter.to.group).map_or((0, 0), |own| (own.letters.len(), own.bytes));
        let has_share = letters < MAX_MESSAGES && (letter.to.group == 0 || bytes + letter.weight() <= MAX_BYTES / 2);
        let is_alone = self.turns.is_empty();
        let mut dropped = Vec::new();
        if has_share && letter.to.group != 0 && self.bytes + letter.weight() > MAX_BYTES {
            dropped = self.shed_to(MAX_BYTES - letter.weight() - SHED_BYTES);
        }
        if is_alone || has_share && self.bytes + letter.weight() <= MAX_BYTES {
            self.push(letter);
        } else {
            dropped.push(letter);
        }
        dropped
    }

    /// Drops the newer half of the longest backlogs that have at least half the average size. So a healthy group loses neither
    /// a few large entries nor a burst of small ones.
    fn shed_to(&mut self, bytes: usize) -> Vec<Letter> {
        let mut dropped = Vec::new();
        while self.bytes > bytes {
            let mut groups: Vec<u64> = self.turns.iter().copied().filter(|&group| group != 0).collect();
            let total: usize = groups.iter().map(|group| self.flows[group].bytes).sum();
            let Some(average) = total.checked_div(groups.len()) else { break };
            groups.retain(|group| self.flows[group].bytes >= average / 2);
            groups.sort_by_key(|group| Reverse(self.flows[group].letters.len()));
            for group in groups {
                let Some(own) = self.flows.get_mut(&group).filter(|_| self.bytes > bytes) else { break };
                for letter in own.letters.split_off(own.letters.len() / 2) {
                    own.bytes -= letter.weight();
                    self.bytes -= letter.weight();
                    dropped.push(letter);
                }
            }
            self.flows.retain(|_, own| !own.letters.is_empty());
            self.turns.retain(|group| self.flows.contains_key(group));
        }
        dropped
    }

    fn push(&mut self, letter: Letter) {
        let own = self.flows.entry(letter.to.group).or_default();
        if own.letters.is_empty() {
            own.deficit = QUANTUM_BYTES;
            self.turns.push_back(letter.to.group);
        }
        own.bytes += letter.weight();
        self.bytes += letter.weight();
        own.letters.push_back(letter);
    }

    /// Groups take turns, by deficit round robin.
    fn pop(&mut self) -> Option<Letter> {
        loop {
            let own = self.flows.get_mut(self.turns.front()?)?;
            let weight = own.letters.front()?.weight();
            if weight > own.deficit {
                own.deficit += QUANTUM_BYTES;
                self.turns.rotate_left(1);
                continue;
            }
            let letter = own.letters.pop_front()?;
            own.deficit -= weight;
            own.bytes -= weight;
            self.bytes -= weight;
            if own.letters.is_empty() {
                self.flows.remove(&letter.to.group);
                self.turns.pop_front();
            }
            return Some(letter);
        }
    }
}

impl Queue {
    pub fn is_open(&self) -> bool {
        self.0.lock().unwrap().is_open
    }

    /// Returns the letters that are dropped because the queue is full or closed. They may have been offered earlier.
    pub fn offer(&self, letter: Letter) -> Vec<Letter> {
        let mut waiting = self.0.lock().unwrap();
        if !waiting.is_open {
            return vec![letter];
        }
        let dropped = waiting.add(letter);
        let reader = waiting.reader.take();
        drop(waiting);
        if let Some(reader) = reader {
            reader.wake();
        }
        dropped
    }
}

/// The body of `POST /v1/messages`. It ends when its connection does.
pub(crate) struct Outgoing {
    queue: Arc<Queue>,
    written: BTreeSet<u64>,
    inbox: Arc<Inbox>,
}

impl Outgoing {
    pub fn open(inbox: &Arc<Inbox>) -> (Arc<Queue>, Outgoing) {
        let queue = Arc::new(Queue(Mutex::new(Waiting { is_open: true, ..Waiting::default() })));
        (queue.clone(), Outgoing { queue, written: BTreeSet::new(), inbox: inbox.clone() })
    }
}

impl Body for Outgoing {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let queue = self.queue.clone();
        let mut waiting = queue.0.lock().unwrap();
        let mut chunk = BytesMut::new();
        while chunk.len() < CHUNK_BYTES {
            let Some(letter) = waiting.pop() else { break };
            letter.put(&mut chunk);
            self.written.insert(letter.to.member);
        }
        if chunk.is_empty() {
            waiting.reader = Some(context.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(Some(Ok(Frame::data(chunk.freeze()))))
    }
}

impl Drop for Outgoing {
    /// What was written may have been in a buffer when the connection broke.
    fn drop(&mut self) {
        let Waiting { flows, .. } = mem::take(&mut *self.queue.0.lock().unwrap());
        for letter in flows.values().flat_map(|flow| &flow.letters) {
            self.inbox.lost(letter, true);
        }
        for &peer in &self.written {
            self.inbox.unreachable(peer);
        }
        self.inbox.snapshots_lost(&[SnapshotMode::AsMessage]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn letter(group: u64, bytes: usize) -> Letter {
        Letter { to: Address::new(11, group, 3), is_snapshot: false, message: vec![0; bytes] }
    }

    #[test]
    fn a_round_of_heartbeats_passes_a_group_that_floods() {
        let mut waiting = Waiting::default();
        while waiting.add(letter(1, 1 << 20)).is_empty() {}
        assert!(waiting.bytes <= MAX_BYTES / 2 + (1 << 20));
        for group in 2..10_002 {
            assert!(waiting.add(letter(group, 10)).is_empty());
        }
        for group in (2..10_002).chain([1]) {
            assert_eq!(waiting.pop().unwrap().to.group, group);
        }
    }

    #[test]
    fn flooding_groups_make_space_for_the_large_entries_of_another() {
        let mut waiting = Waiting::default();
        let mut dropped = 0;
        for i in 0..120_000 {
            dropped += waiting.add(letter(1 + i % 5000, 1000)).len();
            if i % 30_000 == 29_999 {
                dropped += waiting.add(letter(9999, 1 << 20)).len();
            }
            assert!(waiting.bytes <= MAX_BYTES);
        }

        let left: Vec<u64> = std::iter::from_fn(|| waiting.pop()).map(|letter| letter.to.group).collect();
        assert_eq!(left.iter().filter(|&&group| group == 9999).count(), 4);
        assert!(dropped > 0);
        assert_eq!((left.len() + dropped, waiting.bytes), (120_004, 0));
    }
}
