//! The public client API.

use std::io::{self, Read};
use std::sync::mpsc::Receiver;
use std::sync::{Arc, Once};
use std::thread;

use raft::eraftpb::Message;
use raft::{INVALID_ID, RawNode, Storage};
use slog::{debug, warn};
use tokio::runtime::Builder;
use tokio::task::AbortHandle;

use crate::config::Config;
use crate::envelope::{Address, Arrivals, Envelope};
use crate::error::{Error, Stop};
use crate::session::Shared;
use crate::snapshot::Snapshots;

/// Sends a node's messages and queues incoming messages until the node retrieves them.
///
/// The client maintains one session with the sidecar on a dedicated thread. If any request in the
/// session terminates, or the process is suspended for 4 s, the client discards its queues in both
/// directions, reports the lost messages to Raft, and reconnects after 100 ms to 1 s. All methods are
/// thread-safe.
pub struct Client {
    pub(crate) shared: Arc<Shared>,
    snapshots: Snapshots,
    sessions: AbortHandle,
    group_warning: Once,
}

impl Client {
    /// Starts a client that connects in the background as soon as the sidecar is available. Fails
    /// only if the configuration is invalid.
    ///
    /// `wake` is called when messages or reports become available. It is not called again until
    /// after the next call to [`deliver`](Client::deliver). It must not block.
    pub fn start(config: Config, wake: impl Fn() + Send + Sync + 'static) -> Result<Client, Error> {
        let shared = Arc::new(Shared::new(config, Box::new(wake))?);
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let sessions = runtime.spawn(shared.clone().run());
        let client = Client {
            snapshots: Snapshots::new(shared.clone(), runtime.handle().clone()),
            shared,
            sessions: sessions.abort_handle(),
            group_warning: Once::new(),
        };
        thread::Builder::new().name("rafthttp-sidecar".into()).spawn(move || drop(runtime.block_on(sessions)))?;
        Ok(client)
    }

    /// Sends each message to the member in its `to` field. Never blocks. MsgSnapshot messages have
    /// no size limit.
    ///
    /// Heartbeats, votes and responses are sent ahead of queued entries. Messages are dropped while
    /// the client is disconnected, or if 4,096 messages or 32 MiB are queued for the peer. The next
    /// call to [`deliver`](Client::deliver) reports the drops to the node.
    pub fn send(&self, messages: Vec<Message>) {
        self.send_groups(messages.into_iter().map(|message| Envelope { group: 0, member: 0, message }));
    }

    /// Like [`send`](Client::send), but for group messages.
    ///
    /// Each group has its own queue and a fair share of the bandwidth, so an overloaded group loses
    /// only its own messages.
    pub fn send_groups(&self, envelopes: impl IntoIterator<Item = Envelope>) {
        envelopes.into_iter().for_each(|envelope| self.shared.outbox.send(envelope));
    }

    /// Passes the received messages to `RawNode::step` in order, and notifies the node of dropped
    /// messages and snapshot results.
    ///
    /// Forwarded proposals are held until there is a leader, because raft-rs would otherwise drop
    /// them. If this method returns an error, the node must stop.
    pub fn deliver<S: Storage>(&self, node: &mut RawNode<S>) -> Result<(), Stop> {
        let arrivals = self.shared.inbox.take()?;
        for peer in arrivals.unreachable {
            node.report_unreachable(peer);
        }
        for (to, status) in arrivals.snapshots.into_iter().filter(|(to, _)| to.group == 0) {
            node.report_snapshot(to.member, status);
        }
        for Envelope { group, member, message } in arrivals.messages {
            if group == 0 {
                self.step(node, message);
            } else {
                self.group_warning.call_once(|| {
                    warn!(
                        self.shared.log,
                        "dropped a message for group {group} from member {member:x}; \
                         call Client::take_arrivals to receive group messages"
                    );
                });
            }
        }
        if node.raft.leader_id != INVALID_ID {
            for proposal in self.shared.inbox.take_proposals() {
                self.step(node, proposal);
            }
        }
        Ok(())
    }

    /// Passes a message to the node. Errors are only logged, because Raft rejects messages in
    /// normal operation and the sender retries.
    fn step<S: Storage>(&self, node: &mut RawNode<S>, message: Message) {
        if let Err(reason) = node.step(message) {
            debug!(self.shared.log, "Raft rejected a message: {reason}");
        }
    }

    /// Returns the received messages, delivery failures and snapshot results. Multi-group nodes
    /// call this method instead of [`deliver`](Client::deliver).
    ///
    /// If this method returns an error, the node must stop.
    pub fn take_arrivals(&self) -> Result<Arrivals, Stop> {
        let mut arrivals = self.shared.inbox.take()?;
        let proposals = self.shared.inbox.take_proposals().into_iter();
        arrivals.messages.extend(proposals.map(|message| Envelope { group: 0, member: message.from, message }));
        Ok(arrivals)
    }

    /// Sets the desired peers without blocking. In the background, the client retries until the
    /// sidecar accepts the set, and sends the set again after each reconnect.
    ///
    /// `peers` contains each member's peer URLs. The sidecar notifies the `removed` members of
    /// their removal. Both arguments may include the local member. Messages to a new peer are held
    /// until the sidecar has added the peer.
    ///
    /// The returned channel yields `Ok` once the sidecar accepts this set or a later one. The
    /// caller may drop the channel if the result is not needed. If the set is invalid, the error is
    /// logged and sent to the channel, and the previous set remains in effect.
    pub fn set_peers(
        &self,
        peers: impl IntoIterator<Item = (u64, Vec<String>)>,
        removed: impl IntoIterator<Item = u64>,
    ) -> Receiver<Result<(), Error>> {
        self.shared.peers.set(peers.into_iter().collect(), removed.into_iter().collect())
    }

    /// Sends a MsgSnapshot and streams its data, which need not fit in memory.
    ///
    /// Blocks until the sidecar has read all the data. The node receives exactly one snapshot
    /// report, even if the upload fails. Do not call this from the node's thread or an async task.
    pub fn send_snapshot(&self, message: &Message, data: impl Read) -> Result<(), Error> {
        self.snapshots.send(Address::new(0, 0, message.to), message, data)
    }

    /// Like [`send_snapshot`](Client::send_snapshot), but for a group.
    ///
    /// At most eight uploads per member run concurrently. Further calls wait in FIFO order.
    pub fn send_group_snapshot(&self, snapshot: &Envelope, data: impl Read) -> Result<(), Error> {
        let to = Address::new(snapshot.member, snapshot.group, snapshot.message.to);
        self.snapshots.send(to, &snapshot.message, data)
    }

    /// Like [`send_snapshot`](Client::send_snapshot), but the sidecar reads the data from a file in
    /// its `--snapshot-source-dir`.
    ///
    /// `name` must be a plain file name. Blocks until the sidecar has opened the file, which may
    /// then be deleted but must not be modified.
    pub fn send_snapshot_file(&self, message: &Message, name: &str) -> Result<(), Error> {
        self.snapshots.send_file(Address::new(0, 0, message.to), message, name)
    }

    /// Like [`send_snapshot_file`](Client::send_snapshot_file), but for a group. Retries while the
    /// sidecar has too many snapshot files open.
    pub fn send_group_snapshot_file(&self, snapshot: &Envelope, name: &str) -> Result<(), Error> {
        let to = Address::new(snapshot.member, snapshot.group, snapshot.message.to);
        self.snapshots.send_file_with_retry(to, &snapshot.message, name)
    }

    /// Limits the combined rate of all outbound snapshots until the sidecar restarts.
    ///
    /// The rate must be at least 32 KiB/s, or 0 for no limit. Do not call this from an async task.
    pub fn set_snapshot_rate(&self, bytes_per_second: u64) -> Result<(), Error> {
        self.snapshots.set_rate(bytes_per_second)
    }

    /// Passes a received snapshot's data to `read`, then deletes the data from the sidecar.
    ///
    /// Call this once for each `SeparateSnapshot`, with the `term` and `index` from the snapshot
    /// metadata. If `read` fails, the sidecar keeps the data and the call can be retried. Do not
    /// call this from an async task.
    pub fn receive_snapshot<T>(
        &self,
        term: u64,
        index: u64,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        self.snapshots.receive(0, term, index, read)
    }

    /// Like [`receive_snapshot`](Client::receive_snapshot), but for a group.
    pub fn receive_group_snapshot<T>(
        &self,
        group: u64,
        term: u64,
        index: u64,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        self.snapshots.receive(group, term, index, read)
    }

    /// Returns the number of outgoing messages that the client has dropped.
    pub fn dropped(&self) -> u64 {
        self.shared.outbox.dropped()
    }
}

impl Drop for Client {
    /// Closes the session and discards queued messages.
    fn drop(&mut self) {
        self.sessions.abort();
    }
}
