//! Pipelined appends. Requests and responses are numbered, so that each side restores their order and ignores
//! duplicates. A gap never fails the call, because the message may only be late; a probe has it repeated instead.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use openraft::Raft;
use openraft::entry::RaftEntry;
use openraft::raft::{AppendEntriesRequest, AppendResult};
use openraft::storage::RaftStateMachine;
use openraft::type_config::alias::VoteOf;
use tokio::select;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};

use super::TypeConfig;
use super::calls::{Call, Calls};
use super::wire::{Body, Entry, Response, Route};
use crate::{Message, Priority, Result};

/// The size at which a request is split. A heartbeat can wait for one message in the session.
const SPLIT_BYTES: usize = 512 << 10;
/// The range of the size limit, above which a single entry is sent in fragments.
const MIN_MESSAGE_BYTES: usize = 512;
pub(super) const MAX_MESSAGE_BYTES: usize = 4 << 20;
/// An upper bound for the protobuf fields around an entry's data.
const ENTRY_OVERHEAD: usize = 40;
/// The limits on unanswered appends. The windows of at least four followers fit in the client's queue.
const WINDOW_BYTES: usize = 4 << 20;
const WINDOW_MESSAGES: usize = 256;
/// How long to wait for a response before sending a probe.
const PROBE_INTERVAL: Duration = Duration::from_millis(250);
/// Replaces openraft's timeout of less than a heartbeat interval, which a large append would exceed on every attempt.
/// It can be long, because losses are repaired without it.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The leader's side of a pipeline.
pub(super) struct Sender<'a, C: TypeConfig, I> {
    call: Call<'a, C>,
    input: stream::Fuse<I>,
    message_bytes: &'a mut usize,
    /// The unsent part of the current request.
    rest: Option<AppendEntriesRequest<C>>,
    /// The unsent data of its first entry, if that exceeds the size limit.
    fragments: Bytes,
    /// The appends whose results have not been returned, each with its response if that has arrived.
    in_flight: VecDeque<(Message, Option<Response<C>>)>,
    /// How often they have been repeated.
    round: u64,
}

impl<'a, C: TypeConfig, I: Stream<Item = AppendEntriesRequest<C>> + Unpin> Sender<'a, C, I> {
    pub(super) fn new(call: Call<'a, C>, input: I, message_bytes: &'a mut usize) -> Self {
        Sender {
            call,
            input: input.fuse(),
            message_bytes,
            rest: None,
            fragments: Bytes::new(),
            in_flight: VecDeque::new(),
            round: 0,
        }
    }

    /// Sends requests until the next result arrives. Returns `None` when all input has been answered.
    pub(super) async fn next(&mut self) -> Result<Option<AppendResult<C>>> {
        let (mut since, mut waited) = (Instant::now(), PROBE_INTERVAL);
        loop {
            if let Some(response) = self.in_flight.front_mut().and_then(|(_, response)| response.take()) {
                self.in_flight.pop_front();
                return response.into_append().map(Some);
            }
            let is_idle = self.in_flight.is_empty();
            let has_room = self.in_flight.len() < WINDOW_MESSAGES
                && self.in_flight.iter().map(|(append, _)| append.raftpb.len()).sum::<usize>() < WINDOW_BYTES;
            if let Some(request) = self.rest.take_if(|_| has_room) {
                since = if is_idle { Instant::now() } else { since };
                self.send(request)?;
                continue;
            }
            if is_idle && self.input.is_done() {
                return Ok(None);
            }
            select! {
                biased;
                received = self.call.receive() => {
                    if self.call.was_too_large {
                        // The recipient's limit is lower than ours, and unknown.
                        *self.message_bytes /= 2;
                    }
                    self.on_response(received?);
                }
                request = self.input.next(), if has_room && !self.input.is_done() => self.rest = request,
                () = sleep_until(since + waited), if !is_idle => {
                    if waited >= TIMEOUT {
                        return Err(self.call.timed_out(TIMEOUT));
                    }
                    waited += PROBE_INTERVAL;
                    self.call.send(&Body::Probe { oldest: self.oldest(), round: self.round }, Vec::new())?;
                }
            }
        }
    }

    /// Encodes the entries that fit in one message, or else the next fragment of the first one.
    fn encode(&mut self, unsent: &[C::Entry]) -> Result<Vec<Entry>> {
        let limit = MIN_MESSAGE_BYTES.max(*self.message_bytes);
        if self.fragments.is_empty() {
            let (mut entries, mut bytes) = (Vec::<Entry>::new(), 0);
            for entry in unsent {
                let entry = Entry::encode::<C>(entry)?;
                bytes += entry.data.len() + ENTRY_OVERHEAD;
                if !entries.is_empty() && bytes > limit.min(SPLIT_BYTES) {
                    break;
                }
                entries.push(entry);
            }
            let Some(oversized) = entries.pop_if(|entry| entry.data.len() > limit) else { return Ok(entries) };
            self.fragments = oversized.data;
        }
        // WIRE: the safety checker ignores a fragment, because it has no index.
        let data = self.fragments.split_to(self.fragments.len().min(limit).min(SPLIT_BYTES));
        Ok(vec![Entry { kind: Entry::kind_of::<C>(&unsent[0]), data, ..Entry::default() }])
    }

    /// Sends one message, and keeps the rest of the request.
    fn send(&mut self, mut request: AppendEntriesRequest<C>) -> Result<()> {
        let entries = self.encode(&request.entries)?;
        let continues = !self.fragments.is_empty();
        let header = AppendEntriesRequest {
            vote: request.vote.clone(),
            prev_log_id: request.prev_log_id.clone(),
            leader_commit: request.leader_commit.clone(),
            entries: Vec::new(),
        };
        if !continues {
            request.prev_log_id = request.entries.drain(..entries.len()).next_back().map(|entry| entry.log_id());
        }
        let append = self.call.send(&Body::Append { request: header, continues }, entries)?;
        self.call.route.sequence += 1;
        self.in_flight.push_back((append, None));
        self.rest = Some(request).filter(|rest| !rest.entries.is_empty());
        Ok(())
    }

    fn oldest(&self) -> u64 {
        self.call.route.sequence - self.in_flight.len() as u64
    }

    fn on_response(&mut self, (sequence, response): (u64, Response<C>)) {
        let Some(position) = sequence.checked_sub(self.oldest()) else { return };
        let mut from_there = self.in_flight.iter_mut().skip(position.try_into().unwrap_or(usize::MAX));
        match response {
            // The probe was queued ahead of the repeated appends, so it reports a loss that they already repair.
            Response::Missing { round } if round < self.round => {}
            Response::Missing { .. } => {
                self.round += 1;
                from_there.for_each(|(append, _)| self.call.repeat(append));
            }
            response => from_there.next().map_or((), |(_, slot)| *slot = Some(response)),
        }
    }
}

/// An append as it arrives: its header, its entries, and whether the next one continues its last entry.
pub(super) type Append<C> = (AppendEntriesRequest<C>, Vec<Entry>, bool);

/// The follower's side of a pipeline. The sender's window bounds its queues.
pub(super) struct Receiver<C: TypeConfig> {
    calls: Arc<Calls<C>>,
    /// The route of the next append for Raft.
    pub(super) route: Route,
    /// The appends that have overtaken it. Raft must not see them yet: the leader could take the conflict for a lost
    /// log.
    early: BTreeMap<u64, Append<C>>,
    /// The latest responses, with their sequence numbers.
    responses: Arc<Mutex<VecDeque<(u64, Message)>>>,
    fragments: Vec<u8>,
    requests: UnboundedSender<AppendEntriesRequest<C>>,
    task: JoinHandle<()>,
}

impl<C: TypeConfig> Receiver<C> {
    pub(super) fn start(
        raft: &Raft<C, impl RaftStateMachine<C>>,
        calls: Arc<Calls<C>>,
        route: Route,
        vote: VoteOf<C>,
    ) -> Receiver<C> {
        let ((requests, mut queue), responses) = (unbounded_channel(), Arc::<Mutex<VecDeque<_>>>::default());
        let mut results = raft.stream_append(stream::poll_fn(move |cx| queue.poll_recv(cx))).boxed();
        let (route, responder, sent) = (Route { sequence: 0, ..route }, calls.clone(), responses.clone());
        let task = tokio::spawn(async move {
            for sequence in 0.. {
                let response = match results.next().await {
                    Some(Ok(result)) => Response::from_append(false, vote.clone(), result),
                    Some(Err(error)) => Response::Failed(error.to_string()),
                    None => return,
                };
                let mut sent = sent.lock().unwrap();
                if sent.len() == WINDOW_MESSAGES {
                    sent.pop_front();
                }
                sent.extend(
                    responder.respond(Route { sequence, ..route }, response).map(|message| (sequence, message)),
                );
            }
        });
        Receiver { calls, route, early: BTreeMap::new(), responses, fragments: Vec::new(), requests, task }
    }

    pub(super) fn push(&mut self, sequence: u64, append: Append<C>) -> Result<()> {
        if sequence.checked_sub(self.route.sequence).is_some_and(|ahead| ahead < WINDOW_MESSAGES as u64) {
            self.early.insert(sequence, append);
        }
        while let Some((mut request, entries, continues)) = self.early.remove(&self.route.sequence) {
            for mut entry in entries {
                if continues || !self.fragments.is_empty() {
                    self.fragments.extend_from_slice(&entry.data);
                    if continues {
                        // Raft gets an empty append, so that every message has a response.
                        break;
                    }
                    entry.data = mem::take(&mut self.fragments).into();
                }
                request.entries.push(entry.decode::<C>()?);
            }
            self.route.sequence += 1;
            // Raft closes the queue when it rejects a request, and that response ends the sender's call.
            let _ = self.requests.send(request);
        }
        Ok(())
    }

    /// Answers a probe from a sender that has sent the appends before `end`, and awaits the responses from `oldest` on.
    pub(super) fn on_probe(&self, oldest: u64, end: u64, round: u64) {
        for (_, response) in self.responses.lock().unwrap().iter().filter(|(sequence, _)| *sequence >= oldest) {
            self.calls.client.send(response.clone(), Priority::Urgent);
        }
        if self.route.sequence < end {
            self.calls.respond(self.route, Response::Missing { round });
        }
    }
}

impl<C: TypeConfig> Drop for Receiver<C> {
    fn drop(&mut self) {
        self.task.abort();
    }
}
