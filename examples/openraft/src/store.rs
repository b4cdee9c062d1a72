use std::sync::Arc;
use std::time::Duration;

use log::{info, warn};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{BasicNode, ChangeMembers, Raft, RaftMetrics, ReadPolicy};
use rafthttp_sidecar::openraft::{Event, Network};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::fs::File;
use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::Types;
use crate::machine::{Machine, Put};
use crate::process::{Result, parse_id};

const TIMEOUT: Duration = Duration::from_secs(5);
/// Shorter than the sidecar's 5 s shutdown grace period.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(2);

/// A request that only the leader can execute.
#[derive(Serialize, Deserialize)]
enum Command {
    Put(Put),
    ReadIndex,
    Change(ChangeMembers<u64, BasicNode>),
    Transfer(u64),
}

/// The log index that a read must wait for, or an error.
type Outcome = std::result::Result<Option<u64>, String>;

/// Executes the requests of clients. openraft does not forward them to the leader, so the store does.
pub struct Store {
    raft: Raft<Types, Machine>,
    network: Network<Types, File>,
    machine: Machine,
    /// The node and its sidecar may stop together, and two transfers would make two members campaign.
    transfer: Mutex<()>,
}

impl Store {
    pub fn new(raft: Raft<Types, Machine>, network: Network<Types, File>, machine: Machine) -> Store {
        Store { raft, network, machine, transfer: Mutex::default() }
    }

    pub fn metrics(&self) -> RaftMetrics<Types> {
        self.raft.metrics().borrow_watched().clone()
    }

    pub async fn handle_request(self: Arc<Self>, route: String, body: String) -> Result<String> {
        let command = match route.split('/').collect::<Vec<_>>()[..] {
            ["PUT", "kv", key] => {
                let put = Put(key.into(), body.as_str().into());
                return self.submit(Command::Put(put)).await.map(|_| body);
            }
            ["GET", "kv", key] => return self.read(key).await,
            ["PUT", "members", id] => {
                Command::Change(ChangeMembers::AddVoters([(parse_id(id)?, BasicNode::new(body))].into()))
            }
            ["DELETE", "members", id] => Command::Change(ChangeMembers::RemoveVoters([parse_id(id)?].into())),
            ["PUT", "leader", id] => Command::Transfer(parse_id(id)?),
            ["GET", "status"] => return Ok(self.status()),
            _ => return Err("unknown path".into()),
        };
        self.submit(command).await.map(|_| String::new())
    }

    pub async fn handle_event(self: Arc<Self>, event: Event<Types>) {
        match event {
            Event::Forwarded(request) => {
                let outcome = match rmp_serde::from_slice(request.data()) {
                    Ok(command) => self.execute(command).await,
                    Err(error) => Err(format!("invalid command: {error}")),
                };
                request.respond(rmp_serde::to_vec(&outcome).expect("an outcome is serializable"));
            }
            Event::Draining(_) => self.transfer_leadership().await,
            _ => {}
        }
    }

    /// Reads linearizably from the local replica. An empty key returns all keys and values as JSON.
    async fn read(&self, key: &str) -> Result<String> {
        let index = self.submit(Command::ReadIndex).await?;
        self.raft.wait(Some(TIMEOUT)).applied_index_at_least(index, "read").await?;
        let keys = &self.machine.state().keys;
        Ok(if key.is_empty() { serde_json::to_string(keys)? } else { keys.get(key).map_or("", |value| value).into() })
    }

    fn status(&self) -> String {
        let (metrics, hex) = (self.metrics(), |id| format!("{id:x}"));
        let status = json!({"id": hex(metrics.id), "leader": hex(metrics.current_leader.unwrap_or(0)),
            "term": metrics.current_term, "applied": metrics.last_applied.map_or(0, |id| id.index),
            "keys": self.machine.state().keys.len(), "members": metrics.membership_config.nodes().count()});
        status.to_string()
    }

    async fn submit(&self, command: Command) -> Result<Option<u64>> {
        let leader = self.raft.current_leader().await.ok_or("no leader")?;
        if leader == *self.raft.node_id() {
            return Ok(self.execute(command).await?);
        }
        let response = self.network.forward(&leader, rmp_serde::to_vec(&command)?, TIMEOUT).await?;
        Ok(rmp_serde::from_slice::<Outcome>(&response)??)
    }

    async fn execute(&self, command: Command) -> Outcome {
        let raft = self.raft.clone();
        // Use a task, because canceling a membership change would leave the cluster in a joint configuration.
        let task = tokio::spawn(async move {
            match command {
                Command::Put(put) => drop(raft.client_write(put).await?),
                Command::ReadIndex => return Ok(Some(raft.ensure_linearizable(ReadPolicy::ReadIndex).await?.index())),
                Command::Change(change) => drop(raft.change_membership(change, false).await?),
                Command::Transfer(to) if to == *raft.node_id() => {}
                Command::Transfer(to) => raft.trigger().transfer_leader(to).await?,
            }
            Result::Ok(None)
        });
        let joined = timeout(TIMEOUT, task).await.map_err(|_| "outcome unknown: no commit was observed")?;
        joined.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
    }

    /// If this member leads, makes the most up-to-date follower the leader, which avoids an election timeout.
    pub async fn transfer_leadership(&self) {
        let _only_transfer = self.transfer.lock().await;
        let RaftMetrics { id, replication: Some(matched), heartbeat: Some(responded), .. } = self.metrics() else {
            return;
        };
        let rank = |other: &&u64| (matched[other], responded.get(other).copied().flatten().map(|time| *time));
        let Some(&successor) = matched.keys().filter(|other| **other != id).max_by_key(rank) else { return };
        let transfer = async {
            self.raft.trigger().transfer_leader(successor).await?;
            Result::Ok(self.raft.wait(Some(TRANSFER_TIMEOUT)).current_leader(successor, "transfer").await?)
        };
        match transfer.await {
            Ok(_) => info!("transferred leadership to {successor:x} with MsgTimeoutNow"),
            Err(error) => warn!("failed to transfer leadership to {successor:x}: {error}"),
        }
    }
}
