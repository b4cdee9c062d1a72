//! The node's side of the client.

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

/// Sends a node's messages, and queues those of its peers until the node takes them.
///
/// The client keeps one session with the sidecar, on a thread of its own. When any request of the session ends, or the process
/// was suspended for 4 s, the client discards its queues in both directions, reports the losses to Raft, and reconnects after
/// 100 ms to 1 s. All methods may be called from any thread.
pub struct Client {
    pub(crate) shared: Arc<Shared>,
    snapshots: Snapshots,
    sessions: AbortHandle,
    group_warning: Once,
}

impl Client {
    /// Connects in the background, now or as soon as there is a sidecar. Fails only if the configuration is invalid.
    ///
    /// `wake` is called when there is something to [deliver](Client::deliver): once, until that is done. It must not block.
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

    /// Sends messages to the members in their `to` fields. Never blocks. A MsgSnapshot may have any size.
    ///
    /// Heartbeats, votes and responses overtake queued entries. Messages are dropped if there is no session, or if 4,096 messages
    /// or 32 MiB are queued for their peer. The next [`deliver`](Client::deliver) reports the drops to the node.
    pub fn send(&self, messages: Vec<Message>) {
        self.send_groups(messages.into_iter().map(|message| Envelope { group: 0, member: 0, message }));
    }

    /// As [`send`](Client::send), for messages of groups.
    ///
    /// Each group has a queue of its own, and they share the connection by bytes. A group that floods loses only its own messages.
    pub fn send_groups(&self, envelopes: impl IntoIterator<Item = Envelope>) {
        envelopes.into_iter().for_each(|envelope| self.shared.outbox.send(envelope));
    }

    /// Passes the received messages to the node in order, and reports drops and the results of snapshots.
    ///
    /// Forwarded proposals wait until there is a leader, because raft-rs would drop them. An error means that the node must stop.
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
                    warn!(self.shared.log, "dropped a message of group {group} from {member:x}; use take_arrivals");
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

    /// Rejections are normal in Raft, and the sender retries.
    fn step<S: Storage>(&self, node: &mut RawNode<S>, message: Message) {
        if let Err(reason) = node.step(message) {
            debug!(self.shared.log, "Raft rejected a message: {reason}");
        }
    }

    /// Returns the received messages and reports. A node with many groups calls this instead of [`deliver`](Client::deliver).
    ///
    /// An error means that the node must stop.
    pub fn take_arrivals(&self) -> Result<Arrivals, Stop> {
        let mut arrivals = self.shared.inbox.take()?;
        let proposals = self.shared.inbox.take_proposals().into_iter();
        arrivals.messages.extend(proposals.map(|message| Envelope { group: 0, member: message.from, message }));
        Ok(arrivals)
    }

    /// Sets the desired peers. Never blocks: the client retries until the sidecar has them, and sets them again in every session.
    ///
    /// `peers` contains the peer URLs of each member. The sidecar tells the `removed` members to stop. Both may include the local
    /// member. Messages to a new peer wait until the sidecar has it.
    ///
    /// The receiver, which may be dropped, gets `Ok` when the sidecar has this set or a later one. If the set is invalid, the
    /// receiver and the log get the error, and the previous set applies.
    pub fn set_peers(
        &self,
        peers: impl IntoIterator<Item = (u64, Vec<String>)>,
        removed: impl IntoIterator<Item = u64>,
    ) -> Receiver<Result<(), Error>> {
        self.shared.peers.set(peers.into_iter().collect(), removed.into_iter().collect())
    }

    /// Sends a MsgSnapshot with separate data, which need not fit in memory.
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

    /// Passes a snapshot's separate data to `read`, then deletes the data from the sidecar.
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

    /// The number of outgoing messages that the client has dropped.
    pub fn dropped(&self) -> u64 {
        self.shared.outbox.dropped()
    }
}

impl Drop for Client {
    /// Ends the session. Queued messages are dropped.
    fn drop(&mut self) {
        self.sessions.abort();
    }
}
