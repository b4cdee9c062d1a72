//! Synchronizes the desired peer set with the sidecar.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hyper::Method;
use serde_json::{Map, json};
use slog::{Logger, error};
use tokio::sync::Notify;
use tokio::time::timeout;

use crate::api::Api;
use crate::error::Error;
use crate::outbox::Outbox;
use crate::throttled_log::ThrottledLog;

/// The delay before a failed peer update is retried. It is shorter than an election timeout,
/// because messages to new peers are held until the update succeeds.
const RETRY_DELAY: Duration = Duration::from_millis(250);

/// Tracks the desired peers, and holds outgoing messages to those that the sidecar has not added
/// yet. Lock order: `state`, then the outbox.
pub(crate) struct Peers {
    state: Mutex<State>,
    changed: Notify,
    outbox: Arc<Outbox>,
    log: Logger,
    retry_log: ThrottledLog,
}

#[derive(Default)]
struct State {
    /// The requested peer sets, oldest first. The last one is the desired set. Earlier sets are
    /// kept as fallbacks until the sidecar accepts a newer set.
    sets: Vec<Arc<PeerSet>>,
    /// The peers confirmed by the sidecar.
    known: BTreeSet<u64>,
}

struct PeerSet {
    members: BTreeSet<u64>,
    json: String,
    result: Mutex<Option<Sender<Result<(), Error>>>>,
}

impl PeerSet {
    fn complete(&self, result: Result<(), Error>) {
        if let Some(caller) = self.result.lock().unwrap().take() {
            drop(caller.send(result));
        }
    }
}

impl State {
    fn missing(&self) -> BTreeSet<u64> {
        self.sets.last().map(|desired| &desired.members - &self.known).unwrap_or_default()
    }
}

impl Peers {
    pub fn new(outbox: Arc<Outbox>, log: &Logger) -> Peers {
        let retry_log = ThrottledLog::new(log);
        Peers { state: Mutex::default(), changed: Notify::new(), outbox, log: log.clone(), retry_log }
    }

    fn update<T>(&self, update: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock().unwrap();
        let result = update(&mut state);
        self.outbox.hold(&state.missing());
        result
    }

    pub fn set(&self, peers: Vec<(u64, Vec<String>)>, removed: Vec<u64>) -> Receiver<Result<(), Error>> {
        let members = peers.iter().map(|(id, _)| *id).collect();
        let peers: Map<_, _> = peers.iter().map(|(id, urls)| (format!("{id:x}"), json!({ "urls": urls }))).collect();
        let removed: Vec<_> = removed.iter().map(|id| format!("{id:x}")).collect();
        let json = json!({ "peers": peers, "removed": removed }).to_string();
        let (sender, receiver) = channel();
        self.update(|state| state.sets.push(Arc::new(PeerSet { members, json, result: Mutex::new(Some(sender)) })));
        self.changed.notify_one();
        receiver
    }

    /// Opens the outbox for a new session. `known` contains the sidecar's current peers.
    pub fn begin_session(&self, session: u64, known: BTreeSet<u64>) {
        let mut state = self.state.lock().unwrap();
        state.known = known;
        self.outbox.begin_session(session, &state.missing());
    }

    /// Sends peer updates to the sidecar, one request at a time, for the duration of a session.
    pub async fn synchronize(&self, api: &Api) -> Infallible {
        let mut accepted: Option<Arc<PeerSet>> = None;
        loop {
            let desired = self.update(|state| {
                let desired = state.sets.last()?.clone();
                // Treat members that are not in the new set as unconfirmed, because the sidecar may
                // remove them even if we never receive its response.
                state.known.retain(|member| desired.members.contains(member));
                Some(desired)
            });
            let Some(set) = desired.filter(|set| accepted.as_ref().is_none_or(|last| !Arc::ptr_eq(last, set))) else {
                self.changed.notified().await;
                continue;
            };
            accepted = None;
            match api.call(Method::PUT, "/v1/peers", &set.json).await {
                Ok(_) => {
                    self.update(|state| {
                        let index = state.sets.iter().position(|each| Arc::ptr_eq(each, &set)).unwrap_or_default();
                        state.sets.drain(..index).for_each(|superseded| superseded.complete(Ok(())));
                        state.known.clone_from(&set.members);
                    });
                    set.complete(Ok(()));
                    accepted = Some(set);
                }
                Err(reason @ Error::Status { status: 400 | 409 | 413 | 415, .. }) => {
                    error!(self.log, "failed to update peers: {reason}");
                    self.update(|state| state.sets.retain(|each| !Arc::ptr_eq(each, &set)));
                    set.complete(Err(reason));
                }
                Err(reason) => {
                    self.retry_log.warn(format_args!("failed to update peers: {reason}; retrying"));
                    drop(timeout(RETRY_DELAY, self.changed.notified()).await);
                }
            }
        }
    }
}
