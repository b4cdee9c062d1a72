use std::collections::HashMap;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::AsyncRead;
use tokio::sync::oneshot;

use crate::connection::Connector;
use crate::peer::Membership;
use crate::proto::member::Status;
use crate::session::SessionTask;
use crate::state::Shared;
use crate::throttle::Throttle;
use crate::{Config, Error, Event, Loss, Message, Peer, Priority, Result, Snapshot, snapshot};

/// Further reasons for a loss share one rate limit.
const MAX_LOSS_LOGS: usize = 64;

/// The sending half of a node's connection to its sidecar. Clones share the session.
///
/// Only [`start`](Client::start) and [`send_snapshot`](Client::send_snapshot) need a Tokio runtime. The methods that
/// are not `async` never block.
#[derive(Clone, Debug)]
pub struct Client {
    shared: Arc<Shared>,
}

impl Client {
    /// Spawns a task that connects in the background, and reconnects whenever the session ends.
    ///
    /// A session ends if the task cannot run for four seconds, so do not block the runtime.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Config`] if the URL is invalid.
    ///
    /// # Panics
    ///
    /// Panics if called outside a Tokio runtime.
    pub fn start(mut config: Config) -> Result<(Client, Events)> {
        let shared = Arc::new(Shared::new(Connector::new(&config)?, config.membership.take()));
        tokio::spawn(SessionTask::new(shared.clone(), config).run());
        Ok((Client { shared: shared.clone() }, Events { shared, loss_logs: HashMap::new() }))
    }

    /// Queues a message other than a MsgSnap. If there is no session or the queue is full, the message is dropped and
    /// reported as an [`Event::Loss`]. The queues hold 16 MiB of urgent and 32 MiB of bulk messages.
    pub fn send(&self, message: Message, priority: Priority) {
        self.shared.with(|state| state.send(message, priority));
        self.shared.sent.notify_waiters();
    }

    /// Sends a snapshot of any size, and returns when the recipient's node has accepted it. Dropping the future
    /// cancels the transfer. There is no timeout. At most 32 transfers to a member run at once; further calls wait.
    /// A snapshot that the recipient's node holds no longer counts.
    ///
    /// # Errors
    ///
    /// Fails if there is no session, the session ends, `data` fails, or the snapshot is rejected.
    pub async fn send_snapshot(&self, snapshot: Snapshot, data: impl AsyncRead) -> Result<()> {
        let member = snapshot.message.member;
        let (session, transfers, barrier) = self.shared.with(|state| match &mut state.session {
            Some(session) => Ok((session.handle.clone(), session.transfers(member), state.membership_barrier())),
            None => Err(state.stopped.clone().unwrap_or(Error::Disconnected)),
        })?;
        let transfer = async {
            // The sidecar must know the recipient first. An error may concern another member, so it is ignored.
            let _ = barrier.await;
            let slot = transfers.acquire().await.expect("the semaphore is never closed");
            snapshot::send(&self.shared.connector, &session, snapshot, data, slot).await
        };
        session.run(transfer).await
    }

    /// Replaces all peers, including those in the sidecar's options, and the IDs of the removed members.
    pub fn set_peers(
        &self,
        peers: impl IntoIterator<Item = Peer>,
        removed: impl IntoIterator<Item = u64>,
    ) -> MembershipChange {
        let complete = Membership::complete(peers, removed);
        self.change_membership(|membership| *membership = complete)
    }

    /// Adds or updates one peer.
    pub fn add_peer(&self, peer: Peer) -> MembershipChange {
        self.change_membership(|membership| membership.add(peer))
    }

    /// Drops a peer that may return under the same ID.
    pub fn forget_peer(&self, id: u64) -> MembershipChange {
        self.change_membership(|membership| membership.remove(id, Status::Forgotten))
    }

    /// Marks a member as removed from the cluster. The sidecar rejects that member and tells it to stop.
    pub fn remove_peer(&self, id: u64) -> MembershipChange {
        self.change_membership(|membership| membership.remove(id, Status::Removed))
    }

    fn change_membership(&self, change: impl FnOnce(&mut Membership)) -> MembershipChange {
        let (waiter, result) = oneshot::channel();
        self.shared.with(|state| state.change_membership(change, waiter));
        self.shared.sent.notify_waiters();
        MembershipChange(result)
    }

    /// Returns whether there is a session.
    pub fn is_connected(&self) -> bool {
        self.shared.with(|state| state.session.is_some())
    }

    /// Waits until there is a session.
    ///
    /// # Errors
    ///
    /// Fails if the client stops first.
    pub async fn connected(&self) -> Result<()> {
        let status = self.shared.wait(&self.shared.status, |state| match state.session {
            Some(_) => Some(Ok(())),
            None => state.stopped.clone().map(Err),
        });
        status.await
    }

    /// Returns the sidecar's size limit for [`Message::raftpb`] if there is a session. A peer's limit may be lower.
    pub fn max_message_bytes(&self) -> Option<u64> {
        self.shared.with(|state| state.session.as_ref().map(|session| session.handle.max_message_bytes))
    }

    /// Flushes the queued messages for at most a second, and stops the client. All pending calls return.
    pub async fn close(&self) {
        self.shared.closing.cancel();
        self.shared.wait(&self.shared.status, |state| state.stopped.is_some().then_some(())).await;
    }
}

/// The receiving half of a node's connection to its sidecar. Dropping it closes the [`Client`] in the background.
///
/// Once 8 MiB of events are waiting, the client stops reading from the sidecar. That slows down the peers, but also
/// delays the result of a [`MembershipChange`], so do not wait for one in the loop that receives.
#[derive(Debug)]
pub struct Events {
    shared: Arc<Shared>,
    /// One per reason, so that a frequent loss does not hide another.
    loss_logs: HashMap<String, Throttle>,
}

impl Events {
    /// Receives the next event. Cancel safe.
    ///
    /// # Errors
    ///
    /// Every error is final: [`Error::WrongMember`], [`Error::Removed`] or [`Error::Closed`].
    pub async fn recv(&mut self) -> Result<Event> {
        // Yield now and then, like Tokio's channels, so that a busy receiver does not starve the session task.
        tokio::task::consume_budget().await;
        poll_fn(|cx| self.poll_recv(cx)).await
    }

    /// Polls for the next event, like [`recv`](Events::recv). Needs no runtime.
    pub fn poll_recv(&mut self, cx: &mut Context<'_>) -> Poll<Result<Event>> {
        let event = ready!(self.shared.with(|state| state.poll_event(cx.waker())))?;
        self.shared.received.notify_waiters();
        match &event {
            Event::Loss(Loss { member, reason, detail, .. }) if !detail.is_empty() => {
                let has_own_log = self.loss_logs.len() < MAX_LOSS_LOGS || self.loss_logs.contains_key(reason);
                let log = self.loss_logs.entry(if has_own_log { reason.clone() } else { String::new() }).or_default();
                log.warn(format_args!("dropped messages to member {member:x} ({reason}): {detail}"));
            }
            _ => {}
        }
        Poll::Ready(Ok(event))
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        self.shared.closing.cancel();
    }
}

/// A future for the sidecar's response to a membership change. Without a session, it waits for the next one.
///
/// The change applies to all later messages, even if this is dropped. An invalid peer yields [`Error::Rejected`], which
/// is also logged; the other peers still apply.
#[derive(Debug)]
pub struct MembershipChange(oneshot::Receiver<Result<()>>);

impl Future for MembershipChange {
    type Output = Result<()>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        Pin::new(&mut self.0).poll(cx).map(|result| result.unwrap_or(Err(Error::Closed)))
    }
}
