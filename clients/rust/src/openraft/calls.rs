//! Matches responses and losses to the pending calls.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use log::warn;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::timeout;

use super::peers::Peers;
use super::wire::{Body, Entry, Response, Route};
use super::{MemberId, TypeConfig};
use crate::{Client, Error, Loss, Message, Priority, Result};

const TOO_LARGE: &str = "too_large";

/// A response with its sequence number, or the reason for a loss.
type Outcome<C> = std::result::Result<(u64, Response<C>), String>;

/// The state that the outgoing calls share with the server.
#[derive(Debug)]
pub(super) struct Calls<C: TypeConfig> {
    pub(super) client: Client,
    pub(super) local: u64,
    pub(super) peers: Arc<Peers>,
    next_id: AtomicU64,
    pending: Mutex<HashMap<u64, Pending<C>>>,
}

#[derive(Debug)]
struct Pending<C: TypeConfig> {
    member: u64,
    priority: Priority,
    outcomes: UnboundedSender<Outcome<C>>,
}

impl<C: TypeConfig> Calls<C> {
    pub(super) fn new(client: Client, local: u64) -> Calls<C> {
        // Start at a random ID: a response to an earlier process could otherwise confirm a deposed leader's read.
        let next_id = RandomState::new().hash_one(SystemTime::now()).into();
        Calls { peers: Arc::new(Peers::new(client.clone(), local)), client, local, next_id, pending: Mutex::default() }
    }

    pub(super) fn open(&self, target: &C::NodeId, priority: Priority) -> Call<'_, C> {
        let (member, target) = (target.member_id(), target.clone());
        let (call, (sender, outcomes)) = (self.next_id.fetch_add(1, Ordering::Relaxed), unbounded_channel());
        self.pending.lock().unwrap().insert(call, Pending { member, priority, outcomes: sender });
        Call { calls: self, target, route: Route { member, call, sequence: 0 }, outcomes, was_too_large: false }
    }

    /// Sends a response, and returns it for repeating.
    pub(super) fn respond(&self, route: Route, response: Response<C>) -> Option<Message> {
        Body::Response(response)
            .encode(self.local, route, Vec::new())
            .inspect(|message| self.client.send(message.clone(), Priority::Urgent))
            .inspect_err(|error| warn!("cannot encode a response to member {:x}: {error}", route.member))
            .ok()
    }

    pub(super) fn on_response(&self, route: Route, response: Response<C>) {
        if let Some(call) = self.pending.lock().unwrap().get(&route.call).filter(|call| call.member == route.member) {
            // Cannot fail: a call unregisters before it drops its receiver.
            let _ = call.outcomes.send(Ok((route.sequence, response)));
        }
    }

    /// Fails every call that the loss may affect, because a report does not identify the message.
    pub(super) fn on_loss(&self, loss: &Loss) {
        let is_affected = |_: &u64, call: &mut Pending<C>| {
            call.member == loss.member && (call.priority == Priority::Bulk || loss.reason != TOO_LARGE)
        };
        for (_, call) in self.pending.lock().unwrap().extract_if(is_affected) {
            let _ = call.outcomes.send(Err(loss.reason.clone()));
        }
    }

    pub(super) fn on_session_end(&self) {
        self.pending.lock().unwrap().clear();
    }
}

/// One or more requests to a member. Responses are ignored once it is dropped.
pub(super) struct Call<'a, C: TypeConfig> {
    calls: &'a Calls<C>,
    target: C::NodeId,
    /// The route of the next request.
    pub(super) route: Route,
    outcomes: UnboundedReceiver<Outcome<C>>,
    /// Whether the call failed because a message exceeded a size limit.
    pub(super) was_too_large: bool,
}

impl<C: TypeConfig> Call<'_, C> {
    /// Sends a request, and returns it for [`Call::repeat`].
    pub(super) fn send(&self, body: &Body<C>, entries: Vec<Entry>) -> Result<Message> {
        if !self.calls.client.is_connected() {
            return Err(Error::Disconnected);
        }
        let message = body.encode(self.calls.local, self.route, entries)?;
        self.calls.client.send(message.clone(), body.priority());
        Ok(message)
    }

    pub(super) fn repeat(&self, append: &Message) {
        self.calls.client.send(append.clone(), Priority::Bulk);
    }

    /// Returns the next response and its sequence number. Cancel safe.
    pub(super) async fn receive(&mut self) -> Result<(u64, Response<C>)> {
        match self.outcomes.recv().await.ok_or(Error::Disconnected)? {
            Ok((_, Response::Failed(reason))) => Err(self.error(&reason)),
            Ok(response) => Ok(response),
            Err(reason) => {
                self.was_too_large = reason == TOO_LARGE;
                Err(self.error(&format!("messages were dropped ({reason})")))
            }
        }
    }

    pub(super) async fn receive_within(&mut self, limit: Duration) -> Result<Response<C>> {
        Ok(timeout(limit, self.receive()).await.map_err(|_| self.timed_out(limit))??.1)
    }

    pub(super) fn timed_out(&self, limit: Duration) -> Error {
        self.error(&format!("no response within {limit:?}"))
    }

    pub(super) fn error(&self, cause: &str) -> Error {
        io::Error::other(format!("call to node {} failed: {cause}", self.target)).into()
    }
}

impl<C: TypeConfig> Drop for Call<'_, C> {
    fn drop(&mut self) {
        self.calls.pending.lock().unwrap().remove(&self.route.call);
    }
}
