//! The long requests to the sidecar for messages, and what all of them share.

use std::collections::HashMap;
use std::convert::Infallible;
use std::future::pending;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use bytes::Buf;
use http_body_util::Empty;
use hyper::Method;
use protobuf::Message as _;
use raft::eraftpb::Message;
use slog::{Logger, error, info, o, warn};
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::sleep;

use crate::api::Api;
use crate::events::Heard;
use crate::inbox::{Inbox, SnapshotMode};
use crate::outbox::{ENVELOPE, Letter, Outgoing, Queue};
use crate::{Config, Envelope, Error};

const MESSAGES: &str = "/v1/messages";
/// The largest message that a sidecar can have.
const MAX_MESSAGE_BYTES: u64 = 512 << 20;
/// A sidecar needs about a second to start again. Ten attempts in that second cost nothing.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
pub(crate) const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// All that the thread of the client and the methods of [`Client`](crate::Client) share.
pub(crate) struct Links {
    pub config: Config,
    pub api: Api,
    pub log: Logger,
    pub inbox: Arc<Inbox>,
    /// Told when the client is dropped, or the node has to stop.
    pub closed: Notify,
    /// For each member, the turns of the snapshots that are posted to it.
    pub uploads: Mutex<HashMap<u64, Arc<Semaphore>>>,
    /// Whether events have begun.
    pub is_heard: watch::Sender<bool>,
    /// The peers as JSON, or nothing if none were set.
    pub peers: watch::Sender<String>,
    queue: Mutex<Arc<Queue>>,
}

impl Links {
    pub fn new(config: Config, wake: Box<dyn Fn() + Send + Sync>) -> Result<Links, Error> {
        Ok(Links {
            api: Api::new(&config)?,
            log: config.log.new(o!("sidecar" => config.url.clone())),
            config,
            inbox: Arc::new(Inbox::new(wake)),
            closed: Notify::new(),
            uploads: Mutex::default(),
            is_heard: watch::Sender::default(),
            peers: watch::Sender::default(),
            queue: Mutex::default(),
        })
    }

    /// Returns when the client is closed. The tasks end with their runtime.
    pub async fn run(self: Arc<Self>) {
        tokio::spawn(self.clone().tell_peers());
        tokio::spawn(self.clone().keep_listening());
        tokio::spawn(self.clone().keep_sending());
        tokio::spawn(self.clone().keep_receiving());
        self.closed.notified().await;
    }

    async fn keep_listening(self: Arc<Self>) {
        let (mut link, mut heard) = (Link::new("events"), Heard::default());
        loop {
            let Err(reason) = self.listen(&mut link, &mut heard).await;
            self.pause(&mut link, reason).await;
        }
    }

    async fn keep_sending(self: Arc<Self>) {
        let mut link = Link::new("messages out");
        loop {
            let Err(reason) = self.send_all(&mut link).await;
            self.pause(&mut link, reason).await;
        }
    }

    async fn keep_receiving(self: Arc<Self>) {
        let mut link = Link::new("messages in");
        loop {
            let Err(reason) = self.receive(&mut link).await;
            self.pause(&mut link, reason).await;
        }
    }

    pub fn connected(&self, link: &mut Link) {
        link.since = Some(Instant::now());
        if link.is_outage {
            link.is_outage = false;
            info!(self.log, "connected again for {}", link.what);
        }
    }

    /// Waits before a request is repeated. An outage has one line in the log, and its end another.
    async fn pause(&self, link: &mut Link, reason: Error) {
        if let Error::Stop(stop) = reason {
            self.inbox.stop(stop);
            self.closed.notify_one();
            // The runtime ends now, and this task with it.
            return pending().await;
        }
        if !link.is_outage {
            link.is_outage = true;
            warn!(self.log, "not connected for {}, trying until it is: {reason}", link.what);
        }
        // When two nodes use one sidecar, each ends the other's request at once. That is repeated as seldom as a failure.
        if link.since.take().is_some_and(|since| since.elapsed() > LONGEST_PAUSE) {
            link.pause = FIRST_PAUSE;
        }
        sleep(link.pause).await;
        link.pause = LONGEST_PAUSE.min(2 * link.pause);
    }

    pub fn send(&self, envelopes: impl IntoIterator<Item = Envelope>) {
        let queue = self.queue.lock().unwrap().clone();
        for Envelope { group, member, message } in envelopes {
            let mut letter = Letter::to(member, group, &message);
            if letter.is_snapshot {
                self.inbox.snapshot_began(letter.to, SnapshotMode::AsMessage);
            }
            if group != 0 && letter.to.member == 0 {
                // The sidecar would end the request, which all groups share.
                error!(self.log, "a message of group {group} has 0 as member and to: expected the ID of a member");
                self.inbox.lost(&letter, false);
                continue;
            }
            match message.write_to_bytes() {
                Ok(bytes) => letter.message = bytes,
                Err(reason) => {
                    error!(self.log, "a message to {:x} cannot be written: {reason}", letter.to.member);
                    self.inbox.lost(&letter, false);
                    continue;
                }
            }
            for letter in queue.offer(letter) {
                self.inbox.lost(&letter, !queue.is_open());
            }
        }
    }

    /// One POST with all messages, until the sidecar ends it.
    async fn send_all(&self, link: &mut Link) -> Result<Infallible, Error> {
        self.check_identity().await?;
        self.heard().await;
        let (queue, outgoing) = Outgoing::open(&self.inbox);
        *self.queue.lock().unwrap() = queue;
        self.connected(link);
        self.api.request(Method::POST, MESSAGES, &[], outgoing).await?;
        Err(io::Error::other("the sidecar ended the request").into())
    }

    /// One GET of all messages, until the sidecar ends it.
    async fn receive(&self, link: &mut Link) -> Result<Infallible, Error> {
        self.check_identity().await?;
        let mut response = self.api.request(Method::GET, MESSAGES, &[], Empty::new()).await?;
        self.connected(link);
        loop {
            let (mut group, mut member) = (0, None);
            let mut length = response.take(size_of::<u64>()).await?.get_u64();
            if length == ENVELOPE {
                let mut header = response.take(3 * size_of::<u64>()).await?;
                (group, member, length) = (header.get_u64(), Some(header.get_u64()), header.get_u64());
            }
            if length > MAX_MESSAGE_BYTES {
                let text = format!("a message of {length} bytes, above the limit of {MAX_MESSAGE_BYTES}");
                return Err(io::Error::other(format!("the sidecar announces {text}")).into());
            }
            let bytes = response.take(length as usize).await?;
            let mut message = Message::default();
            message
                .merge_from_bytes(&bytes)
                .map_err(|reason| io::Error::other(format!("the sidecar sent what is no message: {reason}")))?;
            self.inbox.arrive(Envelope { group, member: member.unwrap_or(message.from), message }, bytes.len()).await;
        }
    }
}

/// What is remembered of a request that is repeated until the client is closed.
pub(crate) struct Link {
    what: &'static str,
    pause: Duration,
    since: Option<Instant>,
    is_outage: bool,
}

impl Link {
    fn new(what: &'static str) -> Link {
        Link { what, pause: FIRST_PAUSE, since: None, is_outage: false }
    }
}
