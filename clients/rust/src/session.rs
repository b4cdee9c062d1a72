//! Manages the session: the streaming requests to the sidecar, which are opened and closed
//! together.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use http_body_util::Full;
use hyper::Method;
use raft::eraftpb::Message;
use slog::{Logger, error, info, o, warn};
use tokio::sync::watch;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{sleep, timeout};

use crate::api::{Api, ResponseBody, snapshot_path};
use crate::config::Config;
use crate::envelope::{Address, Envelope, SeparateSnapshot};
use crate::error::Error;
use crate::events::{self, Event, EventHandler};
use crate::frame::{self, Frame, LARGE_BYTES};
use crate::inbox::Inbox;
use crate::outbox::{Outbox, OutboxBody};
use crate::peers::Peers;
use crate::throttled_log::ThrottledLog;

const MESSAGES: &str = "/v1/messages";
/// The initial reconnect delay. A sidecar restarts in about a second.
const MIN_BACKOFF: Duration = Duration::from_millis(100);
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// The polling interval for detecting process suspension.
const TICK: Duration = Duration::from_millis(250);
/// How long to wait for the `run` event, which the sidecar sends immediately.
const RUN_TIMEOUT: Duration = Duration::from_secs(5);

/// The session's tasks. The session terminates as soon as any task returns.
type Tasks = JoinSet<Result<Infallible, Error>>;

/// State shared between the session thread and the callers of `Client`.
pub(crate) struct Shared {
    pub api: Api,
    pub log: Logger,
    pub inbox: Arc<Inbox>,
    pub outbox: Arc<Outbox>,
    pub peers: Peers,
    pub is_connected: watch::Sender<bool>,
    config: Config,
    events: EventHandler,
    decode_log: ThrottledLog,
    snapshot_log: ThrottledLog,
}

impl Shared {
    pub fn new(config: Config, wake: Box<dyn Fn() + Send + Sync>) -> Result<Shared, Error> {
        let log = config.log.new(o!("sidecar" => config.url.clone()));
        let inbox = Arc::new(Inbox::new(wake, &log));
        let outbox = Arc::new(Outbox::new(inbox.clone(), &log));
        Ok(Shared {
            api: Api::new(&config)?,
            peers: Peers::new(outbox.clone(), &log),
            events: EventHandler::new(inbox.clone(), outbox.clone(), &log),
            decode_log: ThrottledLog::new(&log),
            snapshot_log: ThrottledLog::new(&log),
            is_connected: watch::Sender::default(),
            log,
            inbox,
            outbox,
            config,
        })
    }

    /// Runs sessions, reconnecting with backoff, until the node must stop.
    pub async fn run(self: Arc<Self>) {
        let (mut backoff, mut is_outage) = (MIN_BACKOFF, false);
        for session in 0.. {
            let (mut tasks, started) = (Tasks::new(), Instant::now());
            let reason = match self.connect(session, &mut tasks).await {
                Ok(()) => {
                    if std::mem::take(&mut is_outage) {
                        info!(self.log, "connected to the sidecar");
                    }
                    self.is_connected.send_replace(true);
                    tasks.join_next().await.and_then(|result| result.ok()?.err())
                }
                // If the event stream has already failed, for example because the member was
                // removed, use that error as the cause.
                Err(reason) => Some(tasks.try_join_next().and_then(|result| result.ok()?.err()).unwrap_or(reason)),
            };
            tasks.shutdown().await;
            let was_connected = self.is_connected.send_replace(false);
            self.inbox.end_session();
            self.outbox.end_session();
            let reason = reason.unwrap_or_else(|| io::Error::other("session task panicked").into());
            if let Error::Stop(stop) = reason {
                return self.inbox.stop(stop);
            }
            if was_connected {
                warn!(self.log, "lost the connection to the sidecar: {reason}; reconnecting");
            } else if !is_outage {
                warn!(self.log, "cannot connect to the sidecar: {reason}; retrying");
            }
            is_outage = true;
            // Reset the backoff only after a long-lived session. Otherwise, two nodes connected to
            // the same sidecar would keep disconnecting each other in a tight loop.
            if was_connected && started.elapsed() > MAX_BACKOFF {
                backoff = MIN_BACKOFF;
            }
            sleep(backoff).await;
            backoff = MAX_BACKOFF.min(2 * backoff);
        }
    }

    /// Opens the session's requests. The event stream is opened first, so that no dropped message
    /// or snapshot result goes unreported. The outbox is opened before any message is read, so that
    /// Raft's responses are not dropped.
    async fn connect(self: &Arc<Self>, session: u64, tasks: &mut Tasks) -> Result<(), Error> {
        let known_peers = events::check_status(&self.api, &self.config).await?;
        let mut events = self.api.get("/v1/events").await?;
        while timeout(RUN_TIMEOUT, Event::read(&mut events)).await.map_err(io::Error::from)??.name != "run" {}
        self.inbox.tick()?;
        self.peers.begin_session(session, known_peers);
        tasks.spawn(self.clone().detect_suspension());
        tasks.spawn(self.clone().read_events(events));
        tasks.spawn(self.clone().synchronize_peers());
        let query = if self.config.separate_snapshots.is_some() { "" } else { "?snapshot-data=inline" };
        for path in [format!("{MESSAGES}{query}"), format!("{MESSAGES}/snapshots")] {
            tasks.spawn(self.clone().read_messages(self.api.get(&path).await?));
        }
        tasks.spawn(self.clone().write_messages());
        tasks.spawn(self.clone().write_large_snapshots(session));
        Ok(())
    }

    async fn detect_suspension(self: Arc<Self>) -> Result<Infallible, Error> {
        loop {
            sleep(TICK).await;
            self.inbox.tick()?;
        }
    }

    async fn read_events(self: Arc<Self>, mut response: ResponseBody) -> Result<Infallible, Error> {
        loop {
            self.events.handle(&Event::read(&mut response).await?, &self.config)?;
        }
    }

    async fn synchronize_peers(self: Arc<Self>) -> Result<Infallible, Error> {
        Ok(self.peers.synchronize(&self.api).await)
    }

    async fn read_messages(self: Arc<Self>, mut response: ResponseBody) -> Result<Infallible, Error> {
        loop {
            let frame = Frame::read(&mut response).await?;
            let (bytes, separate_data_bytes) = (frame.body.len(), frame.separate_data_bytes);
            let decoded = if bytes > LARGE_BYTES {
                spawn_blocking(|| frame.decode()).await.map_err(io::Error::other)?
            } else {
                frame.decode()
            };
            self.inbox.tick()?;
            match (decoded, separate_data_bytes) {
                (Ok(envelope), None) => self.inbox.push(envelope, bytes).await,
                (Ok(envelope), Some(data_bytes)) => self.deliver_separate_snapshot(envelope, data_bytes).await,
                (Err(reason), _) => {
                    self.decode_log.warn(format_args!("skipped an undecodable message of {bytes} bytes: {reason}"));
                }
            }
        }
    }

    async fn deliver_separate_snapshot(&self, envelope: Envelope, data_bytes: u64) {
        let metadata = envelope.message.get_snapshot().get_metadata();
        let path = snapshot_path(envelope.group, metadata.term, metadata.index);
        let listener = self.config.separate_snapshots.as_ref();
        if listener.is_some_and(|listener| listener.try_send(SeparateSnapshot { envelope, data_bytes }).is_ok()) {
            return;
        }
        error!(
            self.log,
            "dropped received snapshot {path}: the Config::separate_snapshots channel is full, closed or not configured"
        );
        if let Err(reason) = self.api.call(Method::DELETE, &path, "").await {
            warn!(self.log, "failed to delete {path}: {reason}");
        }
    }

    async fn write_messages(self: Arc<Self>) -> Result<Infallible, Error> {
        self.api.request(Method::POST, MESSAGES, &[], OutboxBody(self.outbox.clone())).await?;
        Err(io::Error::other("the sidecar closed the POST /v1/messages stream").into())
    }

    /// Posts large snapshots one at a time, so that only one encoded copy is in memory.
    async fn write_large_snapshots(self: Arc<Self>, session: u64) -> Result<Infallible, Error> {
        loop {
            let (to, message) = self.outbox.next_large_snapshot().await;
            if let Err(reason) = self.post_snapshot(to, message).await {
                self.snapshot_log.warn(format_args!("snapshot to peer {:x} failed: {reason}", to.member));
                self.outbox.fail_snapshot(session, to);
            }
        }
    }

    /// Posts a large snapshot. Returns `Ok` once the sidecar has read it. The sidecar reports the
    /// result of the transfer later in an event.
    async fn post_snapshot(&self, to: Address, message: Message) -> Result<(), Error> {
        let frame = spawn_blocking(move || frame::encode(to, &message)).await.map_err(io::Error::other)??;
        let mut response = self.api.request(Method::POST, MESSAGES, &[], Full::new(frame)).await?;
        let counts = events::parse(&response.text().await?)?;
        match ["accepted", "dropped"].iter().filter_map(|name| counts[name].as_u64()).sum() {
            1u64 => Ok(()),
            _ => Err(io::Error::other(format!(
                "the sidecar closed the request before reading the snapshot (response: {counts})"
            ))
            .into()),
        }
    }
}
