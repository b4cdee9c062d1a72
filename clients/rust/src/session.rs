//! The task that opens one session after another, and moves frames between the connection and the queues.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use log::{info, warn};
use tokio::select;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};

use crate::connection::{PING_INTERVAL, Purpose, Reader, SESSION_TIMEOUT, Writer};
use crate::memory::SnapshotMemory;
use crate::proto::to_node::Frame;
use crate::proto::{self, Hello, from_node};
use crate::snapshot::Offer;
use crate::state::{SessionHandle, Shared};
use crate::system::uptime;
use crate::throttle::Throttle;
use crate::{Config, Error, Event, Loss, Message, Result};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
const MIN_BACKOFF: Duration = Duration::from_millis(100);
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// How long a closing client may flush its queues.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Further offers are ignored. A sidecar has at most 256 on offer, and one more for each of 256 peers.
const MAX_FETCHES: usize = 512;

pub(crate) struct SessionTask {
    shared: Arc<Shared>,
    config: Config,
    snapshot_memory: SnapshotMemory,
    stop_reason: Error,
}

impl SessionTask {
    pub(crate) fn new(shared: Arc<Shared>, config: Config) -> SessionTask {
        let snapshot_memory = SnapshotMemory::new(config.snapshot_memory_bytes);
        SessionTask { shared, config, snapshot_memory, stop_reason: Error::Closed }
    }

    pub(crate) async fn run(mut self) {
        let close = async {
            self.shared.closing.cancelled().await;
            if self.shared.with(|state| state.session.is_some()) {
                self.shared.sent.notify_waiters();
                sleep(CLOSE_TIMEOUT).await;
            }
        };
        self.stop_reason = select! {
            reason = self.reconnect() => reason,
            () = close => Error::Closed,
        };
    }

    /// Opens sessions until the client must stop, and returns the reason.
    async fn reconnect(&self) -> Error {
        let (url, mut backoff, mut failures) = (&self.config.url, MIN_BACKOFF, Throttle::default());
        loop {
            let handshake = timeout(HANDSHAKE_TIMEOUT, self.handshake()).await.unwrap_or_else(|_| {
                Err(io::Error::new(io::ErrorKind::TimedOut, format!("no response within {HANDSHAKE_TIMEOUT:?}")).into())
            });
            let was_connected = handshake.is_ok();
            let reason = match handshake {
                Ok((reader, writer, session)) => {
                    info!("connected to the sidecar at {url}");
                    let start = Instant::now();
                    let reason = self.serve(reader, writer, session).await;
                    // A short session does not reset the delay: two nodes may be replacing each other's sessions.
                    if start.elapsed() > MAX_BACKOFF {
                        (backoff, failures) = (MIN_BACKOFF, Throttle::default());
                    }
                    reason
                }
                Err(reason) => reason,
            };
            self.shared.with(|state| state.end_session());
            match reason {
                Error::WrongMember(_) | Error::Removed(_) => return reason,
                _ if self.shared.closing.is_cancelled() => return Error::Closed,
                _ if was_connected => warn!("disconnected from the sidecar at {url}: {reason}; reconnecting"),
                _ => failures.warn(format_args!("cannot connect to the sidecar at {url}: {reason}; retrying")),
            }
            sleep(backoff).await;
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
    }

    async fn handshake(&self) -> Result<(Reader, Writer, SessionHandle)> {
        let (mut reader, mut writer) = self.shared.connector.connect(Purpose::Session).await?;
        let membership = self.shared.with(|state| state.membership_to_send());
        let merge = self.config.merge.unwrap_or(false);
        let hello = Hello { member: self.config.member, cluster: self.config.cluster, membership, merge };
        let hello_sent = uptime();
        writer.write([from_node::Frame::Hello(hello)]).await?;
        loop {
            if let Frame::Welcome(welcome) = reader.read().await? {
                return Ok((reader, writer, self.shared.with(|state| state.start_session(welcome, hello_sent))));
            }
        }
    }

    /// Runs one session, and returns why it ended.
    async fn serve(&self, mut reader: Reader, mut writer: Writer, session: SessionHandle) -> Error {
        reader.is_pinged = true;
        reader.max_frame_bytes += session.max_message_bytes;
        self.shared.status.notify_waiters();
        let outcome = select! {
            Err(reason) = self.read(&mut reader, &session) => Err(reason),
            written = self.write(&mut writer) => Ok(written),
            () = session.ended.cancelled() => Err(Error::Disconnected),
            () = self.ping() => unreachable!("pings never end"),
        };
        // Only a suspension ends the session elsewhere. An I/O error is then only its consequence.
        if self.shared.with(|state| state.session.is_none()) {
            return io::Error::other(format!("this process was suspended or stalled for over {SESSION_TIMEOUT:?}"))
                .into();
        }
        self.shared.with(|state| state.end_session());
        let written = match outcome {
            Ok(written) => written,
            Err(reason) => return reason,
        };
        // After a failed write, the input may hold a Goodbye. After the last write, closing a socket that has unread
        // input would reset it and lose the output.
        match (timeout(CLOSE_TIMEOUT, reader.drain()).await, written) {
            (Ok(reason), _) => reason,
            (_, Err(error)) => error.into(),
            (_, Ok(())) => Error::Closed,
        }
    }

    async fn ping(&self) {
        loop {
            self.shared.with(|state| state.session.as_mut().map(|session| session.ping()));
            self.shared.sent.notify_waiters();
            sleep(PING_INTERVAL).await;
        }
    }

    /// Writes the queued frames until the client is closing and the queues are empty.
    async fn write(&self, writer: &mut Writer) -> io::Result<()> {
        loop {
            let frames = self.shared.wait(&self.shared.sent, |state| {
                let frames = state.session.as_mut()?.next_frames();
                (!frames.is_empty() || self.shared.closing.is_cancelled()).then_some(frames)
            });
            match frames.await {
                frames if frames.is_empty() => return writer.shutdown().await,
                frames => writer.write(frames).await?,
            }
        }
    }

    async fn read(&self, reader: &mut Reader, session: &SessionHandle) -> Result<()> {
        let (fetches, mut ignored, mut is_draining) =
            (Arc::new(Semaphore::new(MAX_FETCHES)), Throttle::default(), false);
        loop {
            match reader.read().await? {
                Frame::Message(message) => {
                    let bytes = message.raftpb.len();
                    self.deliver(Event::Message(Message::from_proto(message)?), bytes).await;
                }
                Frame::SnapshotOffer(offer) => {
                    let Ok(slot) = fetches.clone().try_acquire_owned() else {
                        ignored.warn(format_args!("ignored a snapshot: {MAX_FETCHES} are being received"));
                        continue;
                    };
                    let (connector, memory) = (self.shared.connector.clone(), self.snapshot_memory.clone());
                    let offer = Offer::new(offer, session.clone(), connector, memory, slot)?;
                    let bytes = offer.message().raftpb.len();
                    self.deliver(Event::Snapshot(offer), bytes).await;
                }
                Frame::Loss(proto::Loss { member, groups, reason, detail }) => {
                    let bytes = size_of_val(&groups[..]) + reason.len() + detail.len();
                    self.deliver(Event::Loss(Loss { member, groups, reason, detail }), bytes).await;
                }
                Frame::Down(down) if down.member != 0 => self.deliver(Event::Down(down.member), 0).await,
                Frame::MembershipResult(result) => {
                    let result = result.into_result().inspect_err(|error| warn!("failed to update peers: {error}"));
                    self.shared.with(|state| state.answer_membership(&result));
                }
                Frame::Draining(draining) if !is_draining => {
                    is_draining = true;
                    info!("the sidecar is shutting down");
                    let grace = Duration::from_millis(draining.grace_millis.min(i32::MAX as u64));
                    self.shared.with(|state| state.notify(Event::Draining(grace)));
                }
                _ => {}
            }
        }
    }

    /// Queues an event, and waits for space if necessary. This applies backpressure to the sidecar.
    async fn deliver(&self, event: Event, bytes: usize) {
        let mut event = Some(event);
        let queued = self.shared.wait(&self.shared.received, |state| {
            let inbox = &mut state.session.as_mut()?.inbox;
            let event = event.take_if(|_| inbox.fits(bytes))?;
            inbox.push(event, bytes);
            Some(())
        });
        queued.await;
    }
}

/// Stops the client in `drop`, so that pending calls also return if the runtime shuts down.
impl Drop for SessionTask {
    fn drop(&mut self) {
        self.shared.with(|state| state.stop(self.stop_reason.clone()));
        self.shared.status.notify_waiters();
    }
}
