//! Connects a node of [raft-rs](raft) to its peers through a rafthttp sidecar, which is another process, usually on the same
//! machine.
//!
//! A [`RawNode`] belongs to one thread. What arrives for it waits in the client, which wakes that thread by a function, for
//! example through the channel that the thread reads anyway. [`Client::deliver`] then gives the node what has arrived:
//!
//! ```no_run
//! use rafthttp_sidecar::{Client, Config};
//! use raft::{storage::MemStorage, RawNode};
//! use std::sync::mpsc::{channel, RecvTimeoutError::Timeout};
//! use std::time::Duration;
//!
//! enum Event {
//!     Arrived, // and others, such as a request of a user
//! }
//!
//! fn run(mut node: RawNode<MemStorage>) -> Result<(), Box<dyn std::error::Error>> {
//!     let (events, inbox) = channel();
//!     let config = Config { member: node.raft.id, cluster: 1, ..Config::default() };
//!     let client = Client::start(config, move || drop(events.send(Event::Arrived)))?;
//!     loop {
//!         match inbox.recv_timeout(Duration::from_millis(100)) {
//!             Ok(Event::Arrived) => client.deliver(&mut node)?,
//!             Err(Timeout) => drop(node.tick()), // See examples/rust-raft for a clock that is right.
//!             Err(ended) => return Err(ended.into()),
//!         }
//!         if node.has_ready() {
//!             let mut ready = node.ready();
//!             client.send(ready.take_messages());
//!             // Store ready.entries() and ready.hs(), and then:
//!             client.send(ready.take_persisted_messages());
//!             client.send(node.advance(ready).take_messages());
//!         }
//!     }
//! }
//! ```
//!
//! A node with many groups uses [`Client::send_groups`] and [`Client::take_arrivals`] instead.
#![warn(missing_docs)]

mod api;
mod events;
#[cfg(all(test, unix))]
mod fake_sidecar;
mod groups;
mod inbox;
mod links;
mod outbox;
mod snapshot;
#[cfg(all(test, unix))]
mod tests;

use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::sync::mpsc::SyncSender;
use std::sync::{Arc, Once};
use std::{io, thread};

use raft::eraftpb::Message;
use raft::{INVALID_ID, RawNode, Storage};
use slog::{Logger, debug, warn};
use tokio::runtime::{Builder, Handle};

pub use crate::groups::{Address, Arrivals, Envelope};
use crate::links::Links;
pub use crate::snapshot::SnapshotProgress;

/// Says which sidecar to use.
#[derive(Clone, Debug)]
pub struct Config {
    /// Where the sidecar listens for its node (`--listen-node`): `http(s)://HOST:PORT` or `unix:/PATH`.
    pub url: String,
    /// The ID of the node. The sidecar must have the same.
    pub member: u64,
    /// The ID of the node's cluster. The sidecar must have the same.
    pub cluster: u64,
    /// The sidecar's `--node-token-file`, if it has one. The file is read for each request.
    pub token_file: Option<PathBuf>,
    /// The CA that has issued the sidecar's certificate, PEM. A URL that begins with https needs it. The file is read for each
    /// connection.
    pub ca_file: Option<PathBuf>,
    /// Gets the progress of each snapshot with data that is sent or received, about once per second, unless the channel is full.
    pub snapshot_progress: Option<SyncSender<SnapshotProgress>>,
    /// Gets a value when the sidecar begins to shut down, unless the channel is full. The sidecar carries messages until the
    /// client is dropped or its grace period ends, so a leader should transfer its leadership now.
    pub draining: Option<SyncSender<()>>,
    /// Where outages and their ends are told, once each.
    pub log: Logger,
}

impl Default for Config {
    fn default() -> Self {
        Config {
            url: "http://127.0.0.1:2381".into(),
            member: INVALID_ID,
            cluster: 0,
            token_file: None,
            ca_file: None,
            snapshot_progress: None,
            draining: None,
            log: Logger::root(slog::Discard, slog::o!()),
        }
    }
}

/// Why a request to the sidecar has failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The configuration cannot be used.
    #[error("{0}")]
    Config(String),
    /// The sidecar refuses the request.
    #[error("the sidecar responds with {status}: {text}")]
    Refused {
        /// The status of HTTP.
        status: u16,
        /// What the sidecar says is wrong.
        text: String,
    },
    /// There is no connection, or it has ended.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The node has to stop.
    #[error("{0}")]
    Stop(#[from] Stop),
}

/// Why the node has to stop. Nothing is sent or received any more.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Stop {
    /// The member has been removed from its cluster. It must not come back with the same ID.
    #[error("this member has been removed from the cluster, as member {told_by:x} says: {reason}")]
    Removed {
        /// The member that says so.
        told_by: u64,
        /// What that member says.
        reason: String,
    },
    /// The sidecar is that of another member.
    #[error("the sidecar at {url} is that of member {member:x} in cluster {cluster:x}: expected {expected}")]
    WrongSidecar {
        /// The URL of the sidecar.
        url: String,
        /// Whose sidecar it is.
        member: u64,
        /// The cluster of that member.
        cluster: u64,
        /// The member and the cluster of the configuration.
        expected: String,
    },
}

/// Sends a node's messages, and keeps those of its peers until the node takes them.
///
/// There are three long requests to the sidecar: for messages out, messages in, and events. A request that has ended is
/// repeated, after 100 ms at first and at most 1 s later. They run on a thread of the client, until the client is dropped.
/// All methods may be called from any thread.
pub struct Client {
    links: Arc<Links>,
    runtime: Handle,
    group_warning: Once,
}

impl Client {
    /// Begins to send and to receive, now or as soon as there is a sidecar. It fails only if the configuration is wrong.
    ///
    /// `wake` is called when there is something to [deliver](Client::deliver): once, until that is done. It must not block.
    pub fn start(config: Config, wake: impl Fn() + Send + Sync + 'static) -> Result<Client, Error> {
        let links = Arc::new(Links::new(config, Box::new(wake))?);
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let client = Client { links: links.clone(), runtime: runtime.handle().clone(), group_warning: Once::new() };
        thread::Builder::new().name("rafthttp-sidecar".into()).spawn(move || runtime.block_on(links.run()))?;
        Ok(client)
    }

    /// Sends messages to the members in their `to` fields. It never blocks.
    ///
    /// Messages are dropped if there is no connection to the sidecar now, or if 4,096 messages or 64 MiB wait for it. The node is
    /// told of what is lost when it next calls [`deliver`](Client::deliver).
    pub fn send(&self, messages: Vec<Message>) {
        self.links.send(messages.into_iter().map(|message| Envelope { group: 0, member: 0, message }));
    }

    /// Gives the node what has arrived for it: messages in their order, and reports of what was lost.
    ///
    /// Proposals of other members wait until there is a leader, because raft-rs drops them before that. An error says that the
    /// node has to stop.
    pub fn deliver<S: Storage>(&self, node: &mut RawNode<S>) -> Result<(), Stop> {
        let arrived = self.links.inbox.take()?;
        for peer in arrived.unreachable {
            node.report_unreachable(peer);
        }
        for (to, status) in arrived.snapshots.into_iter().filter(|(to, _)| to.group == 0) {
            node.report_snapshot(to.member, status);
        }
        for Envelope { group, member, message } in arrived.messages {
            if group == 0 {
                self.step(node, message);
            } else {
                self.group_warning.call_once(|| {
                    warn!(
                        self.links.log,
                        "member {member:x} sends group {group}, which is dropped: expected take_arrivals"
                    );
                });
            }
        }
        if node.raft.leader_id != INVALID_ID {
            for proposal in self.links.inbox.take_proposals() {
                self.step(node, proposal);
            }
        }
        Ok(())
    }

    /// Raft refuses messages for good reasons, and the sender asks again.
    fn step<S: Storage>(&self, node: &mut RawNode<S>, message: Message) {
        if let Err(reason) = node.step(message) {
            debug!(self.links.log, "Raft has not taken a message: {reason}");
        }
    }

    /// Replaces the peers of the sidecar, now or as soon as there is one, and again when it was started again.
    ///
    /// `peers` has the peer URLs of each member. The node's own member may be among them. The sidecar tells the `removed`
    /// members to stop. Peers that stay the same keep their connections. It does not block. If the sidecar refuses the peers, for
    /// example because a URL is wrong, the log has an error.
    pub fn set_peers(
        &self,
        peers: impl IntoIterator<Item = (u64, Vec<String>)>,
        removed: impl IntoIterator<Item = u64>,
    ) {
        self.links.set_peers(peers, removed);
    }

    /// How many messages were dropped: there was no connection, or too many waited.
    pub fn dropped(&self) -> u64 {
        self.links.inbox.dropped.load(Ordering::Relaxed)
    }
}

impl Drop for Client {
    /// Ends all requests. Messages that wait are dropped.
    fn drop(&mut self) {
        self.links.closed.notify_one();
    }
}
