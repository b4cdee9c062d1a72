//! Queues received messages and delivery notifications until the node's thread retrieves them.

use std::io;
use std::mem;
use std::pin::pin;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use raft::eraftpb::{Message, MessageType};
use slog::Logger;
use tokio::sync::Notify;

use crate::envelope::{Arrivals, Envelope};
use crate::error::Stop;
use crate::fair_queue::{MAX_MESSAGES, MESSAGE_OVERHEAD_BYTES};
use crate::frame::LARGE_BYTES;
use crate::throttled_log::ThrottledLog;

const MAX_BYTES: usize = 64 << 20;
const MAX_PROPOSAL_BYTES: usize = 32 << 20;
/// The maximum time for which the process may be suspended without ending the session. After a
/// longer suspension, received messages are discarded, because a stale proposal could overwrite
/// newer writes.
const MAX_SUSPENSION: Duration = Duration::from_secs(4);

pub(crate) struct Inbox {
    state: Mutex<State>,
    space_available: Notify,
    wake: Box<dyn Fn() + Send + Sync>,
    proposal_log: ThrottledLog,
}

#[derive(Default)]
struct State {
    /// Whether the node has been woken since it last drained the inbox.
    is_woken: bool,
    arrivals: Arrivals,
    /// The total size of the queued messages, excluding a large snapshot.
    bytes: usize,
    has_large_snapshot: bool,
    proposals: Vec<Message>,
    proposal_bytes: usize,
    /// The time of the last tick, used to detect process suspension.
    last_tick: Option<Instant>,
    stop: Option<Stop>,
}

impl State {
    fn check_suspension(&self) -> io::Result<()> {
        match self.last_tick.map(|tick| tick.elapsed()) {
            Some(gap) if gap >= MAX_SUSPENSION => {
                Err(io::Error::other(format!("the process was suspended for {gap:.1?}")))
            }
            _ => Ok(()),
        }
    }

    fn discard_messages(&mut self) {
        (self.arrivals.messages, self.bytes, self.has_large_snapshot) = (Vec::new(), 0, false);
        (self.proposals, self.proposal_bytes) = (Vec::new(), 0);
    }

    /// Tries to reserve space for a message and returns whether it succeeded. An empty inbox
    /// accepts a message of any size.
    fn reserve(&mut self, envelope: &Envelope, bytes: usize) -> bool {
        if bytes > LARGE_BYTES && envelope.message.get_msg_type() == MessageType::MsgSnapshot {
            return !mem::replace(&mut self.has_large_snapshot, true);
        }
        // The message count limit does not apply to group messages, because the inbox must be able
        // to hold one heartbeat from every group.
        let fits_count = envelope.group != 0 || self.arrivals.messages.len() < MAX_MESSAGES;
        let fits = self.bytes == 0 || fits_count && self.bytes + bytes <= MAX_BYTES;
        if fits {
            self.bytes += bytes + MESSAGE_OVERHEAD_BYTES;
        }
        fits
    }
}

impl Inbox {
    pub fn new(wake: Box<dyn Fn() + Send + Sync>, log: &Logger) -> Inbox {
        Inbox { state: Mutex::default(), space_available: Notify::new(), wake, proposal_log: ThrottledLog::new(log) }
    }

    /// Updates the state, then wakes the node outside the lock.
    fn update<T>(&self, update: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock().unwrap();
        let result = update(&mut state);
        let was_woken = mem::replace(&mut state.is_woken, true);
        drop(state);
        if !was_woken {
            (self.wake)();
        }
        result
    }

    /// Records that the process is running. If the process was suspended, returns an error until
    /// the session is reset.
    pub fn tick(&self) -> io::Result<()> {
        let mut state = self.state.lock().unwrap();
        let now = Instant::now();
        state.check_suspension()?;
        state.last_tick = Some(now);
        Ok(())
    }

    pub fn end_session(&self) {
        let mut state = self.state.lock().unwrap();
        state.discard_messages();
        state.last_tick = None;
    }

    /// Enqueues a message, waiting for space if the inbox is full. Ungrouped proposals never wait;
    /// they are dropped if the proposal queue is full.
    pub async fn push(&self, envelope: Envelope, bytes: usize) {
        if envelope.group == 0 && envelope.message.get_msg_type() == MessageType::MsgPropose {
            return self.push_proposal(envelope.message, bytes);
        }
        let mut pending = Some(envelope);
        loop {
            let space_available = pin!(self.space_available.notified());
            self.update(|state| {
                let admitted = pending.take_if(|envelope| state.reserve(envelope, bytes));
                state.arrivals.messages.extend(admitted);
            });
            if pending.is_none() {
                return;
            }
            space_available.await;
        }
    }

    fn push_proposal(&self, proposal: Message, bytes: usize) {
        let from = proposal.from;
        let is_queued = self.update(|state| {
            let fits = state.proposals.is_empty()
                || state.proposals.len() < MAX_MESSAGES && state.proposal_bytes + bytes <= MAX_PROPOSAL_BYTES;
            if fits {
                state.proposal_bytes += bytes;
                state.proposals.push(proposal);
            }
            fits
        });
        if !is_queued {
            self.proposal_log.warn(format_args!(
                "dropped a proposal from member {from:x}: the proposal queue is full \
                 (capacity: {MAX_MESSAGES} messages or {} MiB)",
                MAX_PROPOSAL_BYTES >> 20
            ));
        }
    }

    /// Records delivery failures or snapshot results for the node to retrieve.
    pub fn report(&self, report: impl FnOnce(&mut Arrivals)) {
        self.update(|state| report(&mut state.arrivals));
    }

    pub fn stop(&self, reason: Stop) {
        self.update(|state| state.stop = Some(reason));
    }

    pub fn take(&self) -> Result<Arrivals, Stop> {
        let mut state = self.state.lock().unwrap();
        state.is_woken = false;
        if let Some(reason) = &state.stop {
            return Err(reason.clone());
        }
        // Check for a suspension here too, because this thread may resume before the session thread
        // does.
        if state.check_suspension().is_err() {
            state.discard_messages();
        }
        (state.bytes, state.has_large_snapshot) = (0, false);
        self.space_available.notify_waiters();
        Ok(mem::take(&mut state.arrivals))
    }

    pub fn take_proposals(&self) -> Vec<Message> {
        let mut state = self.state.lock().unwrap();
        if state.check_suspension().is_err() {
            state.discard_messages();
        }
        state.proposal_bytes = 0;
        mem::take(&mut state.proposals)
    }

    #[cfg(test)]
    pub fn simulate_suspension(&self) {
        self.state.lock().unwrap().last_tick = Some(Instant::now() - MAX_SUSPENSION);
    }
}
