//! Pipelined appends. Requests and responses are numbered, so that either side detects a gap.

use std::collections::VecDeque;
use std::mem;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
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
use crate::Result;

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
/// How long to wait for a response before sending a probe, which reveals whether the last message was lost.
const PROBE_INTERVAL: Duration = Duration::from_millis(250);
/// Replaces openraft's timeout of less than a heartbeat interval, which a large append would exceed on every attempt.
/// It can be long, because losses are detected without it.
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
    /// The vote and size of each unanswered append.
    in_flight: VecDeque<(VoteOf<C>, usize)>,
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
        }
    }

    /// Sends requests until the next result arrives. Returns `None` when all input has been answered.
    pub(super) async fn next(&mut self) -> Result<Option<AppendResult<C>>> {
        let (mut since, mut waited) = (Instant::now(), PROBE_INTERVAL);
        loop {
            let is_idle = self.in_flight.is_empty();
            let has_room = self.in_flight.len() < WINDOW_MESSAGES
                && self.in_flight.iter().map(|(_, bytes)| bytes).sum::<usize>() < WINDOW_BYTES;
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
                    if let Some(result) = self.on_response(received?)? {
                        return Ok(Some(result));
                    }
                }
                request = self.input.next(), if has_room && !self.input.is_done() => self.rest = request,
                () = sleep_until(since + waited), if !is_idle => {
                    if waited >= TIMEOUT {
                        return Err(self.call.timed_out(TIMEOUT));
                    }
                    waited += PROBE_INTERVAL;
                    self.call.send(&Body::Probe(self.in_flight[0].0.clone()), Vec::new())?;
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
                // WIRE: raftpb's log starts at 1, so the safety checker skips a message that contains entry 0.
                if entries.last().is_some_and(|last| bytes > limit.min(SPLIT_BYTES) || last.index == 0) {
                    break;
                }
                entries.push(entry);
            }
            let Some(oversized) = entries.pop_if(|entry| entry.data.len() > limit) else { return Ok(entries) };
            self.fragments = oversized.data;
        }
        // WIRE: the safety checker ignores a fragment, because it has no index.
        let data = self.fragments.split_to(self.fragments.len().min(limit).min(SPLIT_BYTES));
        Ok(vec![Entry { data, ..Entry::default() }])
    }

    /// Sends one message, and keeps the rest of the request.
    fn send(&mut self, mut request: AppendEntriesRequest<C>) -> Result<()> {
        let entries = self.encode(&request.entries)?;
        let (bytes, continues) = (entries.iter().map(|entry| entry.data.len()).sum(), !self.fragments.is_empty());
        let header = AppendEntriesRequest {
            vote: request.vote.clone(),
            prev_log_id: request.prev_log_id.clone(),
            leader_commit: request.leader_commit.clone(),
            entries: Vec::new(),
        };
        if !continues {
            request.prev_log_id = request.entries.drain(..entries.len()).next_back().map(|entry| entry.log_id());
        }
        self.call.send(&Body::Append { request: header, continues }, entries)?;
        self.call.route.sequence += 1;
        self.in_flight.push_back((request.vote.clone(), bytes));
        self.rest = Some(request).filter(|rest| !rest.entries.is_empty());
        Ok(())
    }

    fn on_response(&mut self, (sequence, response): (u64, Response<C>)) -> Result<Option<AppendResult<C>>> {
        let expected = self.call.route.sequence - self.in_flight.len() as u64;
        match response {
            Response::Gap => Err(self.call.error("a request was lost")),
            _ if sequence > expected => Err(self.call.error("a response was lost")),
            Response::Probe => Ok(None),
            _ if sequence < expected => Ok(None),
            response => self.in_flight.pop_front().map(|_| response.into_append()).transpose(),
        }
    }
}

/// The follower's side of a pipeline. The sender's window bounds its queue.
pub(super) struct Receiver<C: TypeConfig> {
    pub(super) call: u64,
    pub(super) received: u64,
    answered: Arc<AtomicU64>,
    fragments: Vec<u8>,
    requests: UnboundedSender<AppendEntriesRequest<C>>,
    task: JoinHandle<()>,
}

impl<C: TypeConfig> Receiver<C> {
    pub(super) fn start(
        raft: &Raft<C, impl RaftStateMachine<C>>,
        calls: Arc<Calls<C>>,
        mut route: Route,
        vote: VoteOf<C>,
    ) -> Receiver<C> {
        let ((requests, mut queue), answered) = (unbounded_channel(), Arc::new(AtomicU64::new(0)));
        let mut results = raft.stream_append(stream::poll_fn(move |cx| queue.poll_recv(cx))).boxed();
        let progress = answered.clone();
        let task = tokio::spawn(async move {
            while let Some(result) = results.next().await {
                let response = result.map(|result| Response::from_append(false, vote.clone(), result));
                calls.respond(route, response.unwrap_or_else(|error| Response::Failed(error.to_string())));
                route.sequence += 1;
                // Publish after queueing the response, so that a probe's response cannot overtake it.
                progress.store(route.sequence, Ordering::Release);
            }
        });
        Receiver { call: route.call, received: 0, answered, fragments: Vec::new(), requests, task }
    }

    pub(super) fn push(
        &mut self,
        mut request: AppendEntriesRequest<C>,
        entries: Vec<Entry>,
        continues: bool,
    ) -> Result<()> {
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
        self.received += 1;
        // Raft closes the queue when it rejects a request, and that response ends the sender's call.
        let _ = self.requests.send(request);
        Ok(())
    }

    pub(super) fn answered(&self) -> u64 {
        self.answered.load(Ordering::Acquire)
    }
}

impl<C: TypeConfig> Drop for Receiver<C> {
    fn drop(&mut self) {
        self.task.abort();
    }
}
