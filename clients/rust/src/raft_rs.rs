//! The adapter for [raft-rs](raft). See the [crate documentation](crate) for an example.

use std::io::{self, Cursor};
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;
use std::{mem, thread};

use log::debug;
use protobuf::Message as _;
use raft::eraftpb::{Message, MessageType};
use raft::{INVALID_ID, RawNode, SnapshotStatus, Storage};
use tokio::io::AsyncRead;
use tokio::runtime::{Builder, Handle};
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot};
use tokio::task::AbortHandle;

use crate::queue::Queue;
use crate::state::BULK_BYTES;
use crate::throttle::Throttle;
use crate::{Client, Config, Download, Error, Events, Loss, Offer, Priority, Result, Snapshot};

/// Limits one call of [`Transport::deliver`], so that a stream of messages cannot starve the node's ticks.
const MAX_DELIVERIES: usize = 4096;

/// A Raft message with its route. Within a group, the message's `from` and `to` are replica IDs.
#[derive(Clone, Debug, PartialEq)]
pub struct Envelope {
    /// The recipient, or the sender.
    pub member: u64,
    /// The Raft group, or 0 if the node has only one.
    pub group: u64,
    /// The message.
    pub message: Message,
}

/// Addresses a message of group 0 to the member in its `to` field.
impl From<Message> for Envelope {
    fn from(message: Message) -> Envelope {
        Envelope { member: message.to, group: 0, message }
    }
}

impl Envelope {
    fn encode(&self) -> crate::Message {
        let raftpb = self.message.write_to_bytes().expect("a proto3 message has no required fields").into();
        crate::Message { member: self.member, group: self.group, raftpb }
    }

    fn decode(encoded: &crate::Message) -> Result<Envelope> {
        let mut message = Message::default();
        message.merge_from_bytes(&encoded.raftpb).map_err(io::Error::other)?;
        Ok(Envelope { member: encoded.member, group: encoded.group, message })
    }
}

/// What a [`Transport`] reports to the node.
#[derive(Debug)]
#[non_exhaustive]
pub enum Event {
    /// A session started.
    Connected,
    /// The session ended. Discard any proposals that were received but not stepped.
    Disconnected,
    /// A message to step.
    Message(Envelope),
    /// A MsgSnapshot with its data. Step it, and then respond.
    Snapshot(Envelope, Responder),
    /// A MsgSnapshot whose data is separate; see [`Transport::stream_snapshots`].
    SnapshotOffer(Envelope, Offer),
    /// The result of a snapshot that this node sent, for `RawNode::report_snapshot`.
    SnapshotStatus {
        /// The Raft group.
        group: u64,
        /// The message's `to` field.
        to: u64,
        /// Whether the recipient accepted the snapshot.
        status: SnapshotStatus,
    },
    /// Messages may have been lost. Call `RawNode::report_unreachable` for each affected group.
    Loss(Loss),
    /// A hint that this member is down; see [`crate::Event::Down`].
    Down(u64),
    /// The sidecar stops after this grace period, so a leader should transfer its leadership.
    Draining(Duration),
}

/// Reports to the sender of a snapshot whether Raft accepted it. Dropping it rejects the snapshot.
#[derive(Debug)]
pub struct Responder {
    result: oneshot::Sender<raft::Result<()>>,
    /// Travels with the data, which can wait for the node's thread beyond the end of its session.
    _reservation: Option<OwnedSemaphorePermit>,
}

impl Responder {
    /// Responds with the result of `RawNode::step`.
    pub fn respond(self, stepped: raft::Result<()>) {
        // If the session has ended, the transfer has failed already.
        let _ = self.result.send(stepped);
    }
}

/// Connects the thread that owns a [`RawNode`] to the sidecar. No method blocks.
///
/// The I/O runs on a thread of its own, so the application needs no runtime. Dropping the transport cancels its
/// snapshots and blocks for at most a second, to flush the queued messages.
#[derive(Debug)]
pub struct Transport {
    client: Client,
    events: Events,
    /// The events from snapshot tasks.
    completed: mpsc::UnboundedReceiver<Completed>,
    completions: mpsc::UnboundedSender<Completed>,
    waker: Waker,
    /// Forwarded proposals that wait for a leader.
    proposals: Queue<Message>,
    stream_snapshots: bool,
    drop_log: Throttle,
    snapshot_log: Throttle,
    runtime: Handle,
    /// Sending on the channel makes the thread close the client and exit.
    thread: Option<(oneshot::Sender<()>, thread::JoinHandle<()>)>,
}

/// An event from a snapshot task, or a failure to log.
type Completed = std::result::Result<Event, String>;

struct WakeFn<F>(F);

impl<F: Fn()> Wake for WakeFn<F> {
    fn wake(self: Arc<Self>) {
        self.0();
    }
}

impl Transport {
    /// Starts a transport, which connects in the background.
    ///
    /// `wake` asks the node's thread to call [`deliver`](Transport::deliver), for example through a channel. It runs
    /// on any thread, including the node's, and must not block.
    ///
    /// # Errors
    ///
    /// Fails if the URL is invalid or the thread cannot be started.
    pub fn start(mut config: Config, wake: impl Fn() + Send + Sync + 'static) -> Result<Transport> {
        config.merge.get_or_insert(true);
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        let started = {
            let _context = handle.enter();
            Client::start(config)
        };
        let (client, events) = match started {
            Ok(started) => started,
            Err(error) => {
                // Dropping the runtime would panic if the caller is async.
                runtime.shutdown_background();
                return Err(error);
            }
        };
        let ((stop, stopped), closing) = (oneshot::channel(), client.clone());
        let thread = thread::Builder::new().name("rafthttp-sidecar".into()).spawn(move || {
            runtime.block_on(async {
                let _ = stopped.await;
                closing.close().await;
            });
            runtime.shutdown_background();
        })?;
        let (completions, completed) = mpsc::unbounded_channel();
        let waker = Waker::from(Arc::new(WakeFn(wake)));
        // The first delivery registers the waker.
        waker.wake_by_ref();
        Ok(Transport {
            client,
            events,
            completed,
            completions,
            waker,
            proposals: Queue::new(BULK_BYTES),
            stream_snapshots: false,
            drop_log: Throttle::default(),
            snapshot_log: Throttle::default(),
            runtime: handle,
            thread: Some((stop, thread)),
        })
    }

    /// Returns the client, which sets the peers and knows the state of the session.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Returns the transport's runtime, on which a node without one can fetch an [`Offer`]. Tasks must not block it.
    pub fn runtime(&self) -> &Handle {
        &self.runtime
    }

    /// Sets whether a snapshot with separate data is reported as an [`Event::SnapshotOffer`], so that the data need
    /// not fit in memory. By default, the data is put into `snapshot.data`, which must be empty.
    pub fn stream_snapshots(&mut self, enabled: bool) {
        self.stream_snapshots = enabled;
    }

    /// Sends [`Message`]s or [`Envelope`]s, including snapshots of any size. Losses and the result of each snapshot
    /// are reported by a later delivery.
    pub fn send(&self, messages: impl IntoIterator<Item = impl Into<Envelope>>) {
        for mut envelope in messages.into_iter().map(Into::into) {
            match envelope.message.get_msg_type() {
                MessageType::MsgSnapshot => {
                    let data = mem::take(&mut envelope.message.mut_snapshot().data);
                    self.spawn_upload(&envelope, true, Some(data.len() as u64), Cursor::new(data));
                }
                MessageType::MsgAppend | MessageType::MsgPropose => self.client.send(envelope.encode(), Priority::Bulk),
                _ => self.client.send(envelope.encode(), Priority::Urgent),
            }
        }
    }

    /// Sends a MsgSnapshot with separate data, such as a file. Its result is reported once by a later delivery, also
    /// if the returned handle cancels the transfer.
    pub fn send_snapshot(&self, message: impl Into<Envelope>, data: impl AsyncRead + Send + 'static) -> AbortHandle {
        self.spawn_upload(&message.into(), false, None, data)
    }

    fn spawn_upload(
        &self,
        envelope: &Envelope,
        inline: bool,
        size: Option<u64>,
        data: impl AsyncRead + Send + 'static,
    ) -> AbortHandle {
        let (client, snapshot) = (self.client.clone(), Snapshot { message: envelope.encode(), inline, size });
        let upload = self.runtime.spawn(async move { client.send_snapshot(snapshot, data).await });
        let (cancel, completions) = (upload.abort_handle(), self.completions.clone());
        let (member, group, to) = (envelope.member, envelope.group, envelope.message.to);
        self.runtime.spawn(async move {
            let status = match upload.await.unwrap_or_else(|error| Err(io::Error::from(error).into())) {
                Ok(()) => SnapshotStatus::Finish,
                Err(error) => {
                    completions.send(Err(format!("failed to send a snapshot to member {member:x}: {error}"))).ok();
                    SnapshotStatus::Failure
                }
            };
            completions.send(Ok(Event::SnapshotStatus { group, to, status })).ok();
        });
        cancel
    }

    /// Steps the received messages and snapshots of group 0 into `node`, and reports losses and snapshot results to
    /// it. Forwarded proposals wait until there is a leader, because raft-rs would drop them.
    ///
    /// Returns all other events, such as [`Event::Draining`], and also the losses.
    ///
    /// # Errors
    ///
    /// Every error is final, and the node must stop; see [`Events::recv`].
    pub fn deliver<S: Storage>(&mut self, node: &mut RawNode<S>) -> Result<Vec<Event>> {
        let mut others = Vec::new();
        for _ in 0..MAX_DELIVERIES {
            let has_leader = node.raft.leader_id != INVALID_ID;
            match self.try_recv()? {
                Some(Event::Message(Envelope { group: 0, message, .. })) => match message.get_msg_type() {
                    MessageType::MsgPropose if !has_leader || !self.proposals.is_empty() => self.hold(message),
                    _ => step(node, message),
                },
                Some(Event::Snapshot(Envelope { group: 0, message, .. }, sender)) => sender.respond(node.step(message)),
                Some(Event::SnapshotStatus { group: 0, to, status }) => node.report_snapshot(to, status),
                Some(event) => {
                    match &event {
                        Event::Loss(loss) if loss.affects(0) => node.report_unreachable(loss.member),
                        Event::Disconnected => self.proposals = Queue::new(BULK_BYTES),
                        _ => {}
                    }
                    others.push(event);
                }
                // One proposal per poll, so that none is stepped after the end of its session.
                None => match has_leader.then(|| self.proposals.pop()).flatten() {
                    Some((proposal, _)) => step(node, proposal),
                    None => return Ok(others),
                },
            }
        }
        self.waker.wake_by_ref();
        Ok(others)
    }

    fn hold(&mut self, proposal: Message) {
        let bytes = proposal.compute_size() as usize;
        if self.proposals.fits(bytes) {
            self.proposals.push(proposal, bytes);
        } else {
            let (from, limit) = (proposal.from, BULK_BYTES >> 20);
            self.drop_log.warn(format_args!("dropped a proposal from member {from:x}: {limit} MiB await a leader"));
        }
    }

    /// Returns the next event, if there is one. A node with several groups calls this instead of
    /// [`deliver`](Transport::deliver), and must do so until it returns `None`: only then is it woken again.
    ///
    /// # Errors
    ///
    /// Every error is final, and the node must stop; see [`Events::recv`].
    pub fn try_recv(&mut self) -> Result<Option<Event>> {
        let waker = self.waker.clone();
        let cx = &mut Context::from_waker(&waker);
        while let Poll::Ready(Some(completed)) = self.completed.poll_recv(cx) {
            match completed {
                Ok(Event::Snapshot(_, sender)) if sender.result.is_closed() => {} // Its session has ended.
                Ok(event) => return Ok(Some(event)),
                Err(failure) => self.snapshot_log.warn(format_args!("{failure}")),
            }
        }
        while let Poll::Ready(event) = self.events.poll_recv(cx)? {
            if let Some(event) = self.convert(event) {
                return Ok(Some(event));
            }
        }
        Ok(None)
    }

    fn convert(&mut self, event: crate::Event) -> Option<Event> {
        Some(match event {
            crate::Event::Connected => Event::Connected,
            crate::Event::Disconnected => Event::Disconnected,
            crate::Event::Loss(loss) => Event::Loss(loss),
            crate::Event::Down(member) => Event::Down(member),
            crate::Event::Draining(grace) => Event::Draining(grace),
            crate::Event::Message(message) => {
                let from = message.member;
                let log = |error| self.drop_log.warn(format_args!("dropped a message from member {from:x}: {error}"));
                let envelope = Envelope::decode(&message).and_then(|envelope| match envelope.message.get_msg_type() {
                    MessageType::MsgSnapshot => Err(io::Error::other("the MsgSnap arrived without its data").into()),
                    _ => Ok(envelope),
                });
                Event::Message(envelope.map_err(log).ok()?)
            }
            crate::Event::Snapshot(offer) => match Envelope::decode(offer.message()) {
                Ok(envelope) if self.stream_snapshots && !offer.is_inline() => Event::SnapshotOffer(envelope, offer),
                envelope => {
                    let (from, completions) = (offer.message().member, self.completions.clone());
                    self.runtime.spawn(async move {
                        if let Err(error) = receive(offer, envelope, &completions).await {
                            let failure = format!("failed to receive a snapshot from member {from:x}: {error}");
                            completions.send(Err(failure)).ok();
                        }
                    });
                    return None;
                }
            },
        })
    }
}

impl Drop for Transport {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            // Both fail only if the thread has panicked, which the panic hook has reported.
            let _ = stop.send(());
            let _ = thread.join();
        }
    }
}

/// Steps a message. Raft rejects messages in normal operation, and the sender retries.
fn step<S: Storage>(node: &mut RawNode<S>, message: Message) {
    if let Err(error) = node.step(message) {
        debug!("Raft rejected a message: {error}");
    }
}

/// Fetches a snapshot, passes it to the node's thread, and forwards the node's response to the sender.
async fn receive(offer: Offer, envelope: Result<Envelope>, node: &mpsc::UnboundedSender<Completed>) -> Result<()> {
    let size = offer.size();
    let mut download = offer.fetch().await?;
    let session = download.session.clone();
    let stepped = session.run(async {
        let mut envelope = envelope?;
        read_data(&mut download, size, &mut envelope.message).await?;
        let (result, response) = oneshot::channel();
        let responder = Responder { result, _reservation: download.reservation.take() };
        node.send(Ok(Event::Snapshot(envelope, responder))).map_err(|_| Error::Closed)?;
        let stepped = response.await.map_err(|_| Error::Rejected("the node ignored the snapshot".into()))?;
        stepped.map_err(|error| Error::Rejected(error.to_string()))
    });
    match stepped.await {
        Ok(()) => download.accept().await,
        Err(error) => {
            // If this fails too, the closed connection reports the failure.
            let _ = download.reject(&error.to_string()).await;
            Err(error)
        }
    }
}

async fn read_data(download: &mut Download, size: u64, message: &mut Message) -> Result<()> {
    if size > 0 && !message.get_snapshot().data.is_empty() {
        let reason = "the snapshot has both snapshot.data and separate data; enable Transport::stream_snapshots";
        return Err(Error::Rejected(reason.into()));
    }
    let data = download.read_to_end().await?;
    #[allow(clippy::useless_conversion, reason = "the field's type depends on the codec")]
    if !data.is_empty() {
        message.mut_snapshot().data = data.into();
    }
    Ok(())
}
