//! The state that the application's handles share with the session task. Nothing here does I/O.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};
use std::time::Duration;

use tokio::sync::{Notify, Semaphore, oneshot};
use tokio_util::sync::CancellationToken;

use crate::connection::{Connector, SESSION_TIMEOUT};
use crate::peer::Membership;
use crate::proto::from_node::Frame;
use crate::proto::{self, Ping, Welcome};
use crate::queue::Queue;
use crate::system::uptime;
use crate::{Error, Event, Loss, Message, Priority, Result};

/// No sidecar has a higher size limit.
const MAX_MESSAGE_BYTES: u64 = 512 << 20;
/// Must hold a tick's heartbeats of all groups: at least 100,000.
const URGENT_BYTES: usize = 16 << 20;
pub(crate) const BULK_BYTES: usize = 32 << 20;
const INBOX_BYTES: usize = 8 << 20;
/// The size at which a write takes no more frames. An urgent message waits for at most one write.
const WRITE_BYTES: usize = 64 << 10;
/// Further snapshots to a member wait; see rule 8 of the session protocol.
const MAX_TRANSFERS_PER_MEMBER: usize = 32;

const NO_SESSION: &str = "no_session";
const QUEUE_FULL: &str = "queue_full";

type Waiter = oneshot::Sender<Result<()>>;

#[derive(Debug)]
pub(crate) struct Shared {
    state: Mutex<State>,
    pub(crate) connector: Arc<Connector>,
    /// Notified when a frame is queued.
    pub(crate) sent: Notify,
    /// Notified when an event is dequeued.
    pub(crate) received: Notify,
    /// Notified when a session starts, and when the client stops.
    pub(crate) status: Notify,
    pub(crate) closing: CancellationToken,
}

impl Shared {
    pub(crate) fn new(connector: Connector, membership: Option<Membership>) -> Shared {
        let state = Mutex::new(State { membership, ..State::default() });
        let (sent, received, status, closing) = Default::default();
        Shared { state, connector: Arc::new(connector), sent, received, status, closing }
    }

    /// Runs `action` under the lock, and then wakes the receiver outside it if an event is ready.
    pub(crate) fn with<T>(&self, action: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock().unwrap();
        // Every access checks this, because any thread may be the first to resume.
        if state.session.as_ref().is_some_and(|session| uptime() - session.last_ping >= SESSION_TIMEOUT) {
            state.end_session();
        }
        let result = action(&mut state);
        let receiver = if state.has_event() { state.receiver.take() } else { None };
        drop(state);
        if let Some(receiver) = receiver {
            receiver.wake();
        }
        result
    }

    /// Runs `action` now and after each notification, until it returns a value.
    pub(crate) async fn wait<T>(&self, notify: &Notify, mut action: impl FnMut(&mut State) -> Option<T>) -> T {
        loop {
            let notified = notify.notified();
            if let Some(value) = self.with(&mut action) {
                return value;
            }
            notified.await;
        }
    }
}

/// Ties a snapshot transfer to its session.
#[derive(Clone, Debug)]
pub(crate) struct SessionHandle {
    pub(crate) id: u64,
    pub(crate) max_message_bytes: u64,
    pub(crate) ended: CancellationToken,
}

impl SessionHandle {
    /// Runs `future` until the session ends.
    pub(crate) async fn run<T>(&self, future: impl Future<Output = Result<T>>) -> Result<T> {
        self.ended.run_until_cancelled(future).await.unwrap_or(Err(Error::Disconnected))
    }
}

/// Everything that is discarded when a session ends.
#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) handle: SessionHandle,
    pub(crate) inbox: Queue<Event>,
    urgent: Queue<Frame>,
    bulk: Queue<Frame>,
    recipients: BTreeSet<u64>,
    transfers: BTreeMap<u64, Arc<Semaphore>>,
    /// The [`uptime`] at the last ping.
    last_ping: Duration,
}

impl Session {
    pub(crate) fn ping(&mut self) {
        self.last_ping = uptime();
        self.urgent.push(Frame::Ping(Ping {}), 0);
    }

    /// Returns the semaphore that limits the snapshots to a member.
    pub(crate) fn transfers(&mut self, member: u64) -> Arc<Semaphore> {
        self.transfers.entry(member).or_insert_with(|| Arc::new(Semaphore::new(MAX_TRANSFERS_PER_MEMBER))).clone()
    }

    /// Dequeues the frames for one write, urgent ones first.
    pub(crate) fn next_frames(&mut self) -> Vec<Frame> {
        let (mut frames, mut total) = (Vec::new(), 0);
        while total < WRITE_BYTES {
            let Some((frame, bytes)) = self.urgent.pop().or_else(|| self.bulk.pop()) else { break };
            frames.push(frame);
            total += bytes;
        }
        frames
    }
}

#[derive(Debug, Default)]
pub(crate) struct State {
    pub(crate) session: Option<Session>,
    pub(crate) stopped: Option<Error>,
    membership: Option<Membership>,
    /// The callers whose membership change has not been sent.
    unsent: Vec<Waiter>,
    /// For each Membership frame without a result, the callers that wait for it.
    unanswered: VecDeque<Vec<Waiter>>,
    /// The events that outlive a session.
    notices: VecDeque<Event>,
    /// The client's own losses by member and reason, merged so that they need no limit. Each has its groups.
    losses: BTreeMap<(u64, &'static str), BTreeSet<Option<u64>>>,
    receiver: Option<Waker>,
}

impl State {
    pub(crate) fn send(&mut self, message: Message, priority: Priority) {
        let (member, group, bytes) = (message.member, message.group, message.raftpb.len());
        let Some(session) = &mut self.session else { return self.lose(member, Some(group), NO_SESSION) };
        let queue = if priority == Priority::Urgent { &mut session.urgent } else { &mut session.bulk };
        if !queue.fits(bytes) {
            return self.lose(member, Some(group), QUEUE_FULL);
        }
        queue.push(Frame::Message(message.into_proto()), bytes);
        session.recipients.insert(member);
    }

    /// Records a loss for one group, or for all of them.
    fn lose(&mut self, member: u64, group: Option<u64>, reason: &'static str) {
        self.losses.entry((member, reason)).or_default().insert(group);
    }

    pub(crate) fn change_membership(&mut self, change: impl FnOnce(&mut Membership), waiter: Waiter) {
        if let Some(reason) = &self.stopped {
            return drop(waiter.send(Err(reason.clone())));
        }
        change(self.membership.get_or_insert_default());
        self.unsent.push(waiter);
        self.queue_membership();
    }

    fn queue_membership(&mut self) {
        if self.session.is_some() && !self.unsent.is_empty() {
            if let (Some(membership), Some(session)) = (self.membership_to_send(), &mut self.session) {
                session.urgent.push(Frame::Membership(membership), 0);
            }
        }
    }

    /// Returns the membership, if the node has set one, and expects a result for it.
    pub(crate) fn membership_to_send(&mut self) -> Option<proto::Membership> {
        let membership = self.membership.as_ref()?.to_proto();
        self.unanswered.push_back(mem::take(&mut self.unsent));
        Some(membership)
    }

    pub(crate) fn answer_membership(&mut self, result: &Result<()>) {
        for waiter in self.unanswered.pop_front().unwrap_or_default() {
            // A caller need not wait for the result.
            let _ = waiter.send(result.clone());
        }
    }

    /// Returns a channel that completes or closes when every Membership frame so far has its result.
    pub(crate) fn membership_barrier(&mut self) -> oneshot::Receiver<Result<()>> {
        let (waiter, barrier) = oneshot::channel();
        if let Some(last) = self.unanswered.back_mut() {
            last.push(waiter);
        }
        barrier
    }

    /// Counts the Hello as the first ping, so that a suspension during the handshake ends the session too.
    pub(crate) fn start_session(&mut self, welcome: Welcome, hello_sent: Duration) -> SessionHandle {
        let handle = SessionHandle {
            id: welcome.session,
            max_message_bytes: welcome.max_message_bytes.min(MAX_MESSAGE_BYTES),
            ended: CancellationToken::new(),
        };
        self.session = Some(Session {
            handle: handle.clone(),
            inbox: Queue::new(INBOX_BYTES),
            urgent: Queue::new(URGENT_BYTES),
            bulk: Queue::new(BULK_BYTES),
            recipients: BTreeSet::new(),
            transfers: BTreeMap::new(),
            last_ping: hello_sent,
        });
        self.notices.push_back(Event::Connected);
        // The membership may have changed since the Hello.
        self.queue_membership();
        handle
    }

    /// Ends the session, or the attempt to open one.
    pub(crate) fn end_session(&mut self) {
        self.unsent.extend(self.unanswered.drain(..).flatten());
        if let Some(session) = self.session.take() {
            session.handle.ended.cancel();
            session.recipients.into_iter().for_each(|member| self.lose(member, None, NO_SESSION));
            self.notices.push_back(Event::Disconnected);
        }
    }

    pub(crate) fn stop(&mut self, reason: Error) {
        self.end_session();
        for waiter in self.unsent.drain(..) {
            let _ = waiter.send(Err(reason.clone()));
        }
        self.stopped = Some(reason);
    }

    pub(crate) fn notify(&mut self, event: Event) {
        self.notices.push_back(event);
    }

    fn has_event(&self) -> bool {
        self.stopped.is_some()
            || !self.notices.is_empty()
            || !self.losses.is_empty()
            || self.session.as_ref().is_some_and(|session| !session.inbox.is_empty())
    }

    pub(crate) fn poll_event(&mut self, waker: &Waker) -> Poll<Result<Event>> {
        if let Some(reason) = &self.stopped {
            return Poll::Ready(Err(reason.clone()));
        }
        let event = self.notices.pop_front().or_else(|| self.next_loss());
        if let Some(event) = event.or_else(|| Some(self.session.as_mut()?.inbox.pop()?.0)) {
            return Poll::Ready(Ok(event));
        }
        self.receiver = Some(waker.clone());
        Poll::Pending
    }

    fn next_loss(&mut self) -> Option<Event> {
        let ((member, reason), groups) = self.losses.pop_first()?;
        let groups = groups.into_iter().collect::<Option<_>>().unwrap_or_default();
        let detail = if reason == QUEUE_FULL {
            let (bulk, urgent) = (BULK_BYTES >> 20, URGENT_BYTES >> 20);
            format!("the send queue is full ({bulk} MiB bulk, {urgent} MiB urgent); limit Raft's entries in flight")
        } else {
            String::new()
        };
        Some(Event::Loss(Loss { member, groups, reason: reason.to_owned(), detail }))
    }
}
