//! Queues outgoing messages and tracks snapshots until their results arrive.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::convert::Infallible;
use std::future::poll_fn;
use std::iter::repeat_n;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use bytes::{Bytes, BytesMut};
use hyper::body::{Body, Frame};
use protobuf::Message as _;
use raft::SnapshotStatus;
use raft::eraftpb::Message;
use raft::eraftpb::MessageType::{MsgAppend, MsgPropose, MsgSnapshot};
use slog::Logger;

use crate::api::CHUNK_BYTES;
use crate::envelope::{Address, Envelope};
use crate::fair_queue::{FairQueue, MAX_MESSAGES, QueuedMessage};
use crate::frame::{self, LARGE_BYTES};
use crate::inbox::Inbox;
use crate::throttled_log::ThrottledLog;

/// The byte limit for bulk messages. It is large enough for eight followers, each with the
/// recommended 8 MiB in flight.
const BULK_BYTES: usize = 64 << 20;
/// The byte limit for urgent messages. It is large enough for one heartbeat to each of 100,000
/// replicas.
const URGENT_BYTES: usize = 32 << 20;
/// The maximum number of queued large snapshots. A byte limit is not used because a snapshot can be
/// of any size.
const MAX_LARGE_SNAPSHOTS: usize = 64;

/// The outgoing queues. Any thread may enqueue; only session tasks dequeue. The inbox and the
/// logger are called outside the lock.
pub(crate) struct Outbox {
    /// The current session's queues, or `None` while disconnected.
    queues: Mutex<Option<Queues>>,
    inbox: Arc<Inbox>,
    dropped: AtomicU64,
    drop_log: ThrottledLog,
}

/// Per-session state, discarded when the session terminates.
struct Queues {
    session: u64,
    urgent: FairQueue,
    bulk: FairQueue,
    large_snapshots: VecDeque<(Address, Message)>,
    /// The number of snapshots awaiting a result, per replica. A count is sufficient because Raft
    /// does not match results to individual snapshots.
    pending_snapshots: BTreeMap<Address, usize>,
    /// The members for which a message was queued during this session.
    recipients: BTreeSet<u64>,
    writer: Option<Waker>,
    snapshot_writer: Option<Waker>,
}

impl Queues {
    fn remove_pending(&mut self, to: Address) -> bool {
        let Some(count) = self.pending_snapshots.remove(&to) else { return false };
        if count > 1 {
            self.pending_snapshots.insert(to, count - 1);
        }
        true
    }
}

impl Outbox {
    pub fn new(inbox: Arc<Inbox>, log: &Logger) -> Outbox {
        Outbox { queues: Mutex::new(None), inbox, dropped: AtomicU64::new(0), drop_log: ThrottledLog::new(log) }
    }

    /// Runs `action` on the queues while holding the lock. Returns `None` if there is no session.
    fn with_queues<T>(&self, action: impl FnOnce(&mut Queues) -> T) -> Option<T> {
        self.queues.lock().unwrap().as_mut().map(action)
    }

    pub fn begin_session(&self, session: u64, held: &BTreeSet<u64>) {
        let (mut urgent, mut bulk) = (FairQueue::new(URGENT_BYTES), FairQueue::new(BULK_BYTES));
        urgent.hold(held);
        bulk.hold(held);
        *self.queues.lock().unwrap() = Some(Queues {
            session,
            urgent,
            bulk,
            large_snapshots: VecDeque::new(),
            pending_snapshots: BTreeMap::new(),
            recipients: BTreeSet::new(),
            writer: None,
            snapshot_writer: None,
        });
    }

    /// Discards the queues and reports every recipient as unreachable. This includes the recipients
    /// of messages that were already written, because those messages may have been lost in socket
    /// buffers.
    pub fn end_session(&self) {
        let Some(queues) = self.queues.lock().unwrap().take() else { return };
        let discarded = queues.urgent.len() + queues.bulk.len() + queues.large_snapshots.len();
        self.dropped.fetch_add(discarded as u64, Ordering::Relaxed);
        self.inbox.report(|arrivals| {
            arrivals.unreachable.extend(queues.recipients);
            for (to, count) in queues.pending_snapshots {
                arrivals.snapshots.extend(repeat_n((to, SnapshotStatus::Failure), count));
            }
        });
    }

    /// Pauses sending to the given members and resumes sending to all others.
    pub fn hold(&self, members: &BTreeSet<u64>) {
        self.with_queues(|queues| {
            queues.urgent.hold(members);
            queues.bulk.hold(members);
            queues.writer.take().into_iter().chain(queues.snapshot_writer.take()).for_each(Waker::wake);
        });
    }

    pub fn send(&self, Envelope { group, member, message }: Envelope) {
        let (to, kind) = (Address::new(member, group, message.to), message.get_msg_type());
        let is_snapshot = kind == MsgSnapshot;
        if is_snapshot && message.compute_size() as usize > LARGE_BYTES {
            return self.send_large_snapshot(to, message);
        }
        let frame = match frame::encode(to, &message) {
            Ok(frame) => frame,
            Err(reason) => {
                self.drop_log.warn(format_args!("cannot encode {kind:?} for peer {:x}: {reason}", to.member));
                return self.report_drop(to, is_snapshot, false);
            }
        };
        let dropped = self.with_queues(|queues| {
            queues.recipients.insert(to.member);
            if is_snapshot {
                *queues.pending_snapshots.entry(to).or_default() += 1;
            }
            let is_bulk = matches!(kind, MsgAppend | MsgPropose | MsgSnapshot);
            let queue = if is_bulk { &mut queues.bulk } else { &mut queues.urgent };
            let mut dropped = queue.push(QueuedMessage { to, is_snapshot, frame });
            for message in &mut dropped {
                message.is_snapshot = message.is_snapshot && queues.remove_pending(message.to);
            }
            queues.writer.take().into_iter().for_each(Waker::wake);
            dropped
        });
        let Some(dropped) = dropped else { return self.report_drop(to, is_snapshot, true) };
        for message in dropped {
            self.drop_log.warn(format_args!(
                "dropped a message to peer {:x}: the send queue is full (capacity: {MAX_MESSAGES} messages or {} MiB); \
                 limit max_inflight_msgs * max_size_per_msg to 8 MiB",
                message.to.member,
                BULK_BYTES >> 21
            ));
            self.report_drop(message.to, message.is_snapshot, false);
        }
    }

    fn send_large_snapshot(&self, to: Address, message: Message) {
        let is_queued = self.with_queues(|queues| {
            let fits = queues.large_snapshots.len() < MAX_LARGE_SNAPSHOTS;
            if fits {
                queues.recipients.insert(to.member);
                *queues.pending_snapshots.entry(to).or_default() += 1;
                queues.large_snapshots.push_back((to, message));
                queues.snapshot_writer.take().into_iter().for_each(Waker::wake);
            }
            fits
        });
        match is_queued {
            Some(true) => {}
            Some(false) => {
                self.drop_log.warn(format_args!(
                    "dropped a snapshot to peer {:x}: the snapshot queue is full ({MAX_LARGE_SNAPSHOTS} snapshots)",
                    to.member
                ));
                self.report_drop(to, true, false);
            }
            None => self.report_drop(to, true, true),
        }
    }

    /// Reports a dropped message. During an outage, the member is reported as unreachable, because
    /// every group is affected.
    fn report_drop(&self, to: Address, is_snapshot: bool, is_outage: bool) {
        self.dropped.fetch_add(1, Ordering::Relaxed);
        self.inbox.report(|arrivals| {
            if is_outage || to.group == 0 {
                arrivals.unreachable.insert(to.member);
            } else {
                arrivals.dropped.insert((to.member, to.group));
            }
            if is_snapshot {
                arrivals.snapshots.push((to, SnapshotStatus::Failure));
            }
        });
    }

    pub fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }

    /// Registers a snapshot that bypasses the queues and returns the session number. If there is no
    /// session, reports the snapshot as failed.
    pub fn track_snapshot(&self, to: Address) -> Option<u64> {
        let session = self.with_queues(|queues| {
            *queues.pending_snapshots.entry(to).or_default() += 1;
            queues.session
        });
        if session.is_none() {
            self.report_drop(to, true, true);
        }
        session
    }

    /// Reports a snapshot as failed, unless `end_session` has already reported it.
    pub fn fail_snapshot(&self, session: u64, to: Address) {
        if self.with_queues(|queues| queues.session == session && queues.remove_pending(to)) == Some(true) {
            self.inbox.report(|arrivals| arrivals.snapshots.push((to, SnapshotStatus::Failure)));
        }
    }

    /// Reports a snapshot result to Raft. Does nothing if no snapshot is pending for the replica.
    pub fn complete_snapshot(&self, to: Address, status: SnapshotStatus) {
        if self.with_queues(|queues| queues.remove_pending(to)) == Some(true) {
            self.inbox.report(|arrivals| arrivals.snapshots.push((to, status)));
        }
    }

    pub async fn next_large_snapshot(&self) -> (Address, Message) {
        poll_fn(|context| {
            let next = self.with_queues(|queues| {
                queues.snapshot_writer = Some(context.waker().clone());
                let index = queues.large_snapshots.iter().position(|(to, _)| !queues.bulk.is_held(to.member))?;
                queues.large_snapshots.remove(index)
            });
            next.flatten().map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}

/// The streaming request body of `POST /v1/messages`.
pub(crate) struct OutboxBody(pub Arc<Outbox>);

impl Body for OutboxBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(self: Pin<&mut Self>, context: &mut Context) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let (mut frames, mut bytes) = (Vec::new(), 0);
        self.0.with_queues(|queues| {
            while bytes < CHUNK_BYTES {
                let Some(message) = queues.urgent.pop().or_else(|| queues.bulk.pop()) else { break };
                bytes += message.frame.len();
                frames.push(message.frame);
            }
            if frames.is_empty() {
                queues.writer = Some(context.waker().clone());
            }
        });
        let chunk = match &frames[..] {
            [] => return Poll::Pending,
            [frame] => frame.clone(),
            _ => {
                let mut chunk = BytesMut::with_capacity(bytes);
                chunk.extend(frames);
                chunk.freeze()
            }
        };
        Poll::Ready(Some(Ok(Frame::data(chunk))))
    }
}
