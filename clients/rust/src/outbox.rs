//! What waits for the sidecar, as the body of one long request.

use std::collections::{BTreeSet, VecDeque};
use std::convert::Infallible;
use std::mem;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use bytes::{BufMut, Bytes, BytesMut};
use hyper::body::{Body, Frame};
use raft::eraftpb::{Message, MessageType};

use crate::inbox::{Inbox, SnapshotMode};

/// As much as the sidecar itself keeps for a peer, and far more than Raft has under way.
pub(crate) const MAX_MESSAGES: usize = 4096;
pub(crate) const MAX_BYTES: usize = 64 << 20;
/// Small messages are written together.
pub(crate) const CHUNK_BYTES: usize = 64 << 10;

pub(crate) struct Letter {
    pub to: u64,
    pub is_snapshot: bool,
    pub message: Vec<u8>,
}

impl Letter {
    /// Without the bytes of the message.
    pub fn to(message: &Message) -> Letter {
        let is_snapshot = message.get_msg_type() == MessageType::MsgSnapshot;
        Letter { to: message.to, is_snapshot, message: Vec::new() }
    }
}

/// What waits for one connection. Without one, the queue is closed.
#[derive(Default)]
pub(crate) struct Queue(Mutex<Waiting>);

#[derive(Default)]
struct Waiting {
    is_open: bool,
    letters: VecDeque<Letter>,
    bytes: usize,
    reader: Option<Waker>,
}

impl Queue {
    /// Returns the letter if the queue is full. A large one is accepted if no other waits.
    pub fn offer(&self, letter: Letter) -> Result<(), Letter> {
        let mut waiting = self.0.lock().unwrap();
        let is_full = waiting.letters.len() >= MAX_MESSAGES || waiting.bytes + letter.message.len() > MAX_BYTES;
        if !waiting.is_open || is_full && !waiting.letters.is_empty() {
            return Err(letter);
        }
        waiting.bytes += letter.message.len();
        waiting.letters.push_back(letter);
        let reader = waiting.reader.take();
        drop(waiting);
        if let Some(reader) = reader {
            reader.wake();
        }
        Ok(())
    }
}

/// The body of `POST /v1/messages`: a u64 length, big-endian, before each message. It ends when its connection does.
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
            let Some(letter) = waiting.letters.pop_front() else { break };
            waiting.bytes -= letter.message.len();
            chunk.reserve(size_of::<u64>() + letter.message.len());
            chunk.put_u64(letter.message.len() as u64);
            chunk.put_slice(&letter.message);
            self.written.insert(letter.to);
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
        let Waiting { letters, .. } = mem::take(&mut *self.queue.0.lock().unwrap());
        for letter in &letters {
            self.inbox.lost(letter);
        }
        for &peer in &self.written {
            self.inbox.unreachable(peer);
        }
        self.inbox.snapshots_lost(&[SnapshotMode::AsMessage]);
    }
}
