//! The incoming calls.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use std::{io, panic};

use bytes::Bytes;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::RaftError;
use openraft::raft::AppendError;
use openraft::storage::RaftStateMachine;
use openraft::{Raft, ServerState, Snapshot};
use tokio::io::{AsyncSeekExt, AsyncWriteExt};
use tokio::select;
use tokio::task::JoinSet;

use super::calls::Calls;
use super::pipeline::Receiver;
use super::wire::{Body, HIGHER_VOTE, Response, Route};
use super::{MemberId, SnapshotData, TypeConfig};
use crate::throttle::Throttle;
use crate::{Download, Error, Events, Message, Offer, Result};

/// Bounds the heartbeats and votes that accumulate while Raft is stalled.
const MAX_TASKS: usize = 4096;

/// An event for the application.
#[derive(Debug)]
#[non_exhaustive]
pub enum Event<C: TypeConfig> {
    /// Another node called [`Network::forward`](super::Network::forward).
    Forwarded(Forwarded<C>),
    /// The sidecar stops after this grace period, so a leader should transfer its leadership.
    Draining(Duration),
}

/// A request from another node's application. Dropping it without a response fails the call.
#[derive(Debug)]
pub struct Forwarded<C: TypeConfig> {
    data: Bytes,
    response: Option<Bytes>,
    calls: Arc<Calls<C>>,
    route: Route,
}

impl<C: TypeConfig> Forwarded<C> {
    /// Returns the request.
    pub fn data(&self) -> &Bytes {
        &self.data
    }

    /// Sends the response. Keep it small, because it shares a queue with the heartbeats.
    pub fn respond(mut self, response: impl Into<Bytes>) {
        self.response = Some(response.into());
    }
}

impl<C: TypeConfig> Drop for Forwarded<C> {
    fn drop(&mut self) {
        let dropped = || Response::Failed("the application dropped the request".to_owned());
        self.calls.respond(self.route, self.response.take().map_or_else(dropped, Response::Forward));
    }
}

/// The receiving half of a [`Network`](super::Network). Dropping it closes the session and fails the pending calls.
#[derive(Debug)]
#[must_use]
pub struct Server<C: TypeConfig> {
    pub(super) calls: Arc<Calls<C>>,
    pub(super) events: Events,
}

impl<C: TypeConfig> Server<C> {
    /// Passes incoming calls to Raft, and Raft's membership to the sidecar, until Raft stops.
    ///
    /// `new_snapshot` creates the empty file or buffer for an incoming snapshot. `on_event` must not block.
    ///
    /// # Errors
    ///
    /// Fails if the node ID does not map to the configured member, or like [`Events::recv`]. Stop the node then.
    pub async fn serve<M, F>(
        mut self,
        raft: Raft<C, M>,
        mut new_snapshot: impl FnMut() -> F,
        mut on_event: impl FnMut(Event<C>),
    ) -> Result<()>
    where
        M: RaftStateMachine<C, SnapshotData: SnapshotData>,
        F: Future<Output = io::Result<M::SnapshotData>> + Send + 'static,
    {
        let (calls, id) = (self.calls.clone(), raft.node_id());
        if id.member_id() != calls.local {
            let (expected, actual) = (id.member_id(), calls.local);
            return Err(Error::Config(format!("invalid member ID {actual:x}: node {id} is member {expected:x}")));
        }
        let (mut metrics, mut failures) = (raft.server_metrics(), Throttle::default());
        let mut dispatcher = Dispatcher { raft, calls, pipelines: HashMap::new(), tasks: JoinSet::new() };
        self.calls.peers.follow(&metrics.borrow_watched());
        loop {
            let mut result = Ok(());
            select! {
                changed = metrics.changed() => {
                    if changed.is_err() || metrics.borrow_watched().state == ServerState::Shutdown {
                        return Ok(());
                    }
                    self.calls.peers.follow(&metrics.borrow_watched());
                }
                Some(joined) = dispatcher.tasks.join_next() => match joined {
                    Err(error) if error.is_panic() => panic::resume_unwind(error.into_panic()),
                    // A task is canceled only when the runtime shuts down.
                    joined => result = joined.map_err(|_| Error::Closed)?,
                },
                event = self.events.recv() => match event? {
                    crate::Event::Message(message) => {
                        result = dispatcher.dispatch(&message, &mut on_event).map_err(|error| (message.member, error));
                    }
                    crate::Event::Snapshot(offer) => dispatcher.receive_snapshot(offer, new_snapshot()),
                    crate::Event::Loss(loss) => self.calls.on_loss(&loss),
                    crate::Event::Disconnected => self.calls.on_session_end(),
                    crate::Event::Draining(grace) => on_event(Event::Draining(grace)),
                    crate::Event::Connected | crate::Event::Down(_) => {}
                },
            }
            if let Err((member, error)) = result {
                failures.warn(format_args!("failed to process a message from member {member:x}: {error}"));
            }
        }
    }
}

impl<C: TypeConfig> Drop for Server<C> {
    fn drop(&mut self) {
        self.calls.on_session_end();
    }
}

/// The state of [`Server::serve`]. No method waits for Raft, so a slow call cannot delay another.
struct Dispatcher<C: TypeConfig, M: RaftStateMachine<C>> {
    raft: Raft<C, M>,
    calls: Arc<Calls<C>>,
    /// The latest pipeline from each member.
    pipelines: HashMap<u64, Receiver<C>>,
    /// The other calls in progress. An error includes the sender.
    tasks: JoinSet<std::result::Result<(), (u64, Error)>>,
}

impl<C: TypeConfig, M: RaftStateMachine<C, SnapshotData: SnapshotData>> Dispatcher<C, M> {
    fn dispatch(&mut self, message: &Message, on_event: impl FnOnce(Event<C>)) -> Result<()> {
        let (route, body, mut entries) = Body::<C>::decode(message)?;
        let (raft, calls) = (self.raft.clone(), self.calls.clone());
        match body {
            Body::Response(response) => calls.on_response(route, response),
            Body::Append { request, continues } => {
                if self.pipelines.get(&route.member).is_none_or(|latest| route.supersedes(latest.route)) {
                    let pipeline = Receiver::start(&raft, calls.clone(), route, request.vote.clone());
                    self.pipelines.insert(route.member, pipeline);
                }
                if let Some(pipeline) = self.pipeline(route) {
                    let reject =
                        |error: &_| drop(calls.respond(route, Response::Failed(format!("invalid entry: {error}"))));
                    pipeline.push(route.sequence, (request, entries, continues)).inspect_err(reject)?;
                }
            }
            Body::Probe { oldest, round } => {
                let is_new = self.pipelines.get(&route.member).is_none_or(|latest| route.supersedes(latest.route));
                match self.pipeline(route) {
                    Some(pipeline) if pipeline.route.sequence >= oldest => {
                        pipeline.on_probe(oldest, route.sequence, round)
                    }
                    None if is_new && oldest == 0 => {
                        drop(calls.respond(Route { sequence: 0, ..route }, Response::Missing { round }))
                    }
                    _ => drop(
                        calls.respond(route, Response::Failed("the node has restarted, or serves a later call".into())),
                    ),
                }
            }
            Body::Heartbeat(request) => self.spawn(route, async move {
                Ok(Response::from_append(true, request.vote.clone(), raft.append_entries(request).await?))
            }),
            Body::Vote(request) => self.spawn(route, async move { raft.vote(request).await.map(Response::Vote) }),
            Body::PreVote(request) => {
                self.spawn(route, async move { raft.pre_vote(request).await.map(Response::PreVote) });
            }
            Body::Transfer(request) => {
                self.spawn(route, async move { Ok(Response::Transfer(raft.handle_transfer_leader(request).await?)) });
            }
            Body::Forward => {
                let data = entries.pop().unwrap_or_default().data;
                on_event(Event::Forwarded(Forwarded { data, response: None, calls, route }));
            }
            Body::Snapshot(..) => return Err(io::Error::other("the snapshot has no data").into()),
        }
        Ok(())
    }

    fn pipeline(&mut self, route: Route) -> Option<&mut Receiver<C>> {
        self.pipelines.get_mut(&route.member).filter(|pipeline| pipeline.route.call == route.call)
    }

    fn spawn<F>(&mut self, route: Route, response: F)
    where
        F: Future<Output = std::result::Result<Response<C>, RaftError<C>>> + Send + 'static,
    {
        let calls = self.calls.clone();
        if self.tasks.len() >= MAX_TASKS {
            calls.respond(route, Response::Failed(format!("{MAX_TASKS} calls are waiting for Raft")));
            return;
        }
        self.tasks.spawn(async move {
            calls.respond(route, response.await.unwrap_or_else(|error| Response::Failed(error.to_string())));
            Ok(())
        });
    }

    fn receive_snapshot<F>(&mut self, offer: Offer, data: F)
    where
        F: Future<Output = io::Result<M::SnapshotData>> + Send + 'static,
    {
        let (raft, calls, message) = (self.raft.clone(), self.calls.clone(), offer.message().clone());
        self.tasks.spawn(async move {
            let mut download = offer.fetch().await.map_err(|error| (message.member, error))?;
            let result = match Self::install(raft, &calls, &message, &mut download, data).await {
                Ok(()) => download.accept().await,
                Err(error) => download.reject(&error.to_string()).await.and(Err(error)),
            };
            result.map_err(|error| (message.member, error))
        });
    }

    async fn install(
        raft: Raft<C, M>,
        calls: &Calls<C>,
        message: &Message,
        download: &mut Download,
        data: impl Future<Output = io::Result<M::SnapshotData>>,
    ) -> Result<()> {
        let (route, Body::<C>::Snapshot(vote, meta), _) = Body::decode(message)? else {
            return Err(io::Error::other("the snapshot has no metadata").into());
        };
        let (mut snapshot, last) = (data.await?, meta.last_log_id.clone());
        while let Some(chunk) = download.chunk().await? {
            snapshot.write_all(&chunk).await?;
        }
        snapshot.flush().await?;
        snapshot.rewind().await?;
        let response = raft.install_full_snapshot(vote.clone(), Snapshot { meta, snapshot }).await;
        let current = response.map_err(io::Error::other)?.vote;
        let result = if current == vote { Ok(last) } else { Err(AppendError::HigherVote(current)) };
        calls.respond(route, Response::from_append(false, vote, result.clone()));
        result.map(drop).map_err(|_| Error::Rejected(HIGHER_VOTE.to_owned()))
    }
}
