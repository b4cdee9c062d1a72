//! The outgoing calls.

use std::io::SeekFrom;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{self, BoxFuture};
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt, TryStreamExt};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use tokio::io::AsyncSeekExt;
use tokio::select;
use tokio::time::timeout;

use super::calls::Calls;
use super::peers::Target;
use super::pipeline::{MAX_MESSAGE_BYTES, Sender};
use super::wire::{Body, Entry, HIGHER_VOTE, Response};
use super::{Server, SnapshotData, TypeConfig};
use crate::{Client, Config, Error, Priority, Result, Snapshot};

/// openraft has one heartbeat in flight per follower. Repeating it for this many intervals lets a late response count,
/// without a lost one pausing the heartbeats.
const HEARTBEAT_ATTEMPTS: u32 = 5;

type RpcResult<C, T> = std::result::Result<T, RPCError<C>>;

/// The network to pass to `Raft::new`. `S` is the state machine's snapshot data. Clones share the session.
#[derive(Debug)]
pub struct Network<C: TypeConfig, S> {
    calls: Arc<Calls<C>>,
    snapshots: PhantomData<fn(S)>,
}

impl<C: TypeConfig, S> Clone for Network<C, S> {
    fn clone(&self) -> Self {
        Network { calls: self.calls.clone(), snapshots: PhantomData }
    }
}

impl<C: TypeConfig, S> Network<C, S> {
    /// Connects in the background, like [`Client::start`]. Calls complete only while [`Server::serve`] runs.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Config`] if the URL is invalid.
    pub fn start(config: Config) -> Result<(Network<C, S>, Server<C>)> {
        let local = config.member;
        let (client, events) = Client::start(config.merge(false))?;
        let calls = Arc::new(Calls::new(client, local));
        Ok((Network { calls: calls.clone(), snapshots: PhantomData }, Server { calls, events }))
    }

    /// Returns the client, for example to wait for a session or to close it.
    pub fn client(&self) -> &Client {
        &self.calls.client
    }

    /// Sends a request of the application to another node, usually the leader, and returns the response. That node
    /// receives an [`Event::Forwarded`](super::Event::Forwarded).
    ///
    /// # Errors
    ///
    /// Fails on a reported loss or after `limit`. The node may have received the request anyway.
    pub async fn forward(&self, target: &C::NodeId, request: impl Into<Bytes>, limit: Duration) -> Result<Bytes> {
        let mut call = self.calls.open(target, Priority::Bulk);
        call.send(&Body::Forward, vec![Entry { data: request.into(), ..Entry::default() }])?;
        match call.receive_within(limit).await? {
            Response::Forward(data) => Ok(data),
            other => Err(other.unexpected()),
        }
    }
}

impl<C: TypeConfig, S: SnapshotData> RaftNetworkFactory<C> for Network<C, S> {
    type Network = Connection<C, S>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Connection<C, S> {
        let (network, _peer) = (self.clone(), self.calls.peers.connect::<C>(&target, node));
        Connection { network, target, _peer, is_for_heartbeats: false, message_bytes: MAX_MESSAGE_BYTES }
    }

    async fn new_heartbeat_client(&mut self, target: C::NodeId, node: &C::Node) -> Connection<C, S> {
        Connection { is_for_heartbeats: true, ..self.new_client(target, node).await }
    }
}

/// Makes openraft's calls to one node. Every failure is `Unreachable`, so that openraft backs off before it retries.
#[derive(Debug)]
pub struct Connection<C: TypeConfig, S> {
    network: Network<C, S>,
    target: C::NodeId,
    _peer: Option<Target>,
    is_for_heartbeats: bool,
    /// The size limit for the entries in a message.
    message_bytes: usize,
}

fn rpc_error<C: TypeConfig>(error: Error) -> RPCError<C> {
    Unreachable::new(&error).into()
}

impl<C: TypeConfig, S: SnapshotData> Connection<C, S> {
    /// Sends a request once per interval until the first response arrives.
    async fn call(&self, request: Body<C>, interval: Duration, attempts: u32) -> Result<Response<C>> {
        let calls = &self.network.calls;
        // A node that has just started campaigns before it has a session.
        timeout(interval, calls.client.connected()).await.map_err(|_| Error::Disconnected)??;
        let mut call = calls.open(&self.target, Priority::Urgent);
        for _ in 0..attempts {
            call.send(&request, Vec::new())?;
            if let Ok(received) = timeout(interval, call.receive()).await {
                return Ok(received?.1);
            }
        }
        Err(call.timed_out(interval * attempts))
    }

    async fn request_vote(&self, request: Body<C>, option: RPCOption) -> RpcResult<C, VoteResponse<C>> {
        match self.call(request, option.soft_ttl(), 1).await.map_err(rpc_error)? {
            Response::Vote(response) | Response::PreVote(response) => Ok(response),
            other => Err(rpc_error(other.unexpected())),
        }
    }

    /// Returns the recipient's vote. Only the sidecar limits the duration of the transfer, which depends on its size.
    async fn send_snapshot(&self, vote: VoteOf<C>, snapshot: SnapshotOf<C, S>, limit: Duration) -> Result<VoteOf<C>> {
        let (calls, mut data) = (&self.network.calls, snapshot.snapshot);
        let size = Some(data.seek(SeekFrom::End(0)).await?);
        data.rewind().await?;
        let mut call = calls.open(&self.target, Priority::Urgent);
        let message = Body::<C>::Snapshot(vote.clone(), snapshot.meta).encode(calls.local, call.route, Vec::new())?;
        // The recipient accepts the transfer only after Raft has installed the snapshot under this vote. A higher vote
        // arrives in a separate response.
        match calls.client.send_snapshot(Snapshot { message, inline: false, size }, data).await {
            Err(Error::Rejected(reason)) if reason.contains(HIGHER_VOTE) => {
                match call.receive_within(limit).await?.into_append()? {
                    Err(AppendError::HigherVote(higher)) => Ok(higher),
                    _ => Err(Error::Rejected(reason)),
                }
            }
            result => result.map(|()| vote),
        }
    }
}

impl<C: TypeConfig, S: SnapshotData> RaftNetworkV2<C> for Connection<C, S> {
    type SnapshotData = S;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> RpcResult<C, AppendResult<C>> {
        let results = self.stream_append(stream::iter([request]), option).await?;
        results.try_fold(Ok(None), |_, last| future::ok(last)).await
    }

    fn stream_append<'s, I>(
        &'s mut self,
        input: I,
        option: RPCOption,
    ) -> BoxFuture<'s, RpcResult<C, BoxStream<'s, RpcResult<C, AppendResult<C>>>>>
    where
        I: Stream<Item = AppendEntriesRequest<C>> + Send + Unpin + 'static,
    {
        if self.is_for_heartbeats {
            let this = &*self;
            let responses =
                input.then(move |request| this.call(Body::Heartbeat(request), option.hard_ttl(), HEARTBEAT_ATTEMPTS));
            return Box::pin(future::ok(responses.map(|response| response?.into_append()).map_err(rpc_error).boxed()));
        }
        let calls = &self.network.calls;
        if let Some(limit) = calls.client.max_message_bytes() {
            // Leave room for the header.
            self.message_bytes = self.message_bytes.min(limit as usize / 2);
        }
        let sender = Sender::new(calls.open(&self.target, Priority::Bulk), input, &mut self.message_bytes);
        let results = stream::unfold(Some(sender), |sender| async move {
            let mut sender = sender?;
            let result = sender.next().await.map_err(rpc_error).transpose()?;
            let sender = matches!(result, Ok(Ok(_))).then_some(sender);
            Some((result, sender))
        });
        Box::pin(future::ok(results.boxed()))
    }

    async fn vote(&mut self, request: VoteRequest<C>, option: RPCOption) -> RpcResult<C, VoteResponse<C>> {
        self.request_vote(Body::Vote(request), option).await
    }

    async fn pre_vote(&mut self, request: VoteRequest<C>, option: RPCOption) -> RpcResult<C, VoteResponse<C>> {
        self.request_vote(Body::PreVote(request), option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, S>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> std::result::Result<SnapshotResponse<C>, StreamingError<C>> {
        select! {
            closed = cancel => Err(closed.into()),
            result = self.send_snapshot(vote, snapshot, option.soft_ttl()) => {
                result.map(SnapshotResponse::new).map_err(|error| Unreachable::new(&error).into())
            }
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> RpcResult<C, TransferLeaderResponse<C>> {
        match self.call(Body::Transfer(request), option.soft_ttl(), 1).await.map_err(rpc_error)? {
            Response::Transfer(response) => Ok(response),
            other => Err(rpc_error(other.unexpected())),
        }
    }
}
