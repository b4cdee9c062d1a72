//! What the sidecar tells, and what it is told of the cluster.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;

use http_body_util::Empty;
use hyper::Method;
use raft::SnapshotStatus;
use serde_json::{Map, Value, json};
use slog::{error, info};
use tokio::time::sleep;

use crate::inbox::SnapshotMode;
use crate::links::{LONGEST_PAUSE, Link, Links};
use crate::{Address, Error, SnapshotProgress, Stop};

/// What is remembered from one request of events to the next.
#[derive(Default)]
pub(crate) struct Heard {
    last_id: String,
    run: String,
}

impl Links {
    /// One GET of all events, until the sidecar ends it.
    pub async fn listen(&self, link: &mut Link, heard: &mut Heard) -> Result<Infallible, Error> {
        self.check_identity().await?;
        let last = [("Last-Event-ID", heard.last_id.as_str())];
        let headers = if heard.last_id.is_empty() { &last[..0] } else { &last };
        let mut response = self.api.request(Method::GET, "/v1/events", headers, Empty::new()).await?;
        self.connected(link);
        let (mut name, mut id) = (String::new(), String::new());
        loop {
            let line = response.line().await?;
            let (field, value) = line.split_once(": ").unwrap_or((&line, ""));
            match field {
                "event" => name = value.into(),
                "id" => id = value.into(),
                "data" => {
                    self.happened(&name, &parse(value.as_bytes())?, heard)?;
                    heard.last_id.clone_from(&id);
                }
                _ => {}
            }
        }
    }

    fn happened(&self, name: &str, data: &Value, heard: &mut Heard) -> Result<(), Error> {
        match name {
            "run" => self.begun(text(data, "run"), heard),
            "unreachable" => self.inbox.unreachable(id(data, "peer")?),
            "snapshot-status" => {
                let is_received = data["status"] == "finish";
                let status = if is_received { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
                let (member, group) = (id(data, "peer")?, decimal(&data["group"])?);
                let replica = if group == 0 { member } else { decimal(&data["replica"])? };
                self.inbox.snapshot_ended(Address { member, group, replica }, status);
            }
            "groups-dropped" => {
                for group in data["groups"].as_array().into_iter().flatten() {
                    self.inbox.group_dropped(id(data, "peer")?, decimal(group)?);
                }
            }
            "snapshot-progress" | "snapshot-receiving" => {
                if let Some(listener) = &self.config.snapshot_progress {
                    let (peer, group) = (id(data, "peer")?, decimal(&data["group"])?);
                    drop(listener.try_send(SnapshotProgress::of(name == "snapshot-progress", peer, group, data)));
                }
            }
            "draining" => {
                if let Some(listener) = &self.config.draining {
                    let _ = listener.try_send(());
                }
            }
            // The end of a snapshot may be among the events that are no longer kept.
            "missed" => self.inbox.snapshots_lost(&[SnapshotMode::AsMessage, SnapshotMode::WithData]),
            "member-removed" => {
                return Err(Stop::Removed { told_by: id(data, "toldBy")?, reason: text(data, "reason").into() }.into());
            }
            _ => {}
        }
        Ok(())
    }

    /// Called at the beginning of each response. A new run of the sidecar knows nothing of the snapshots of the former one, and
    /// perhaps not the peers.
    fn begun(&self, run: &str, heard: &mut Heard) {
        if run == heard.run {
            return;
        }
        if !heard.run.is_empty() {
            info!(self.log, "the sidecar was started again: run {run} follows {}", heard.run);
            self.inbox.snapshots_lost(&[SnapshotMode::AsMessage, SnapshotMode::WithData]);
        }
        heard.run = run.into();
        self.is_heard.send_replace(true);
        // Those that were set before this may have gone to a run that ended.
        self.peers.send_modify(|_| ());
    }

    /// Returns when events have begun: the sidecar is that of this member, and how a snapshot ends will be heard.
    pub async fn heard(&self) {
        let begun = self.is_heard.subscribe().wait_for(|&is_heard| is_heard).await.is_ok();
        debug_assert!(begun, "the sender is a field of this struct");
    }

    /// Asks the sidecar whose it is.
    pub async fn check_identity(&self) -> Result<(), Error> {
        let status = parse(&self.api.ask(Method::GET, "/v1/status", "").await?)?;
        let (member, cluster) = (id(&status, "member")?, id(&status, "cluster")?);
        if (member, cluster) == (self.config.member, self.config.cluster) {
            return Ok(());
        }
        let expected = format!("member {:x} in cluster {:x}", self.config.member, self.config.cluster);
        Err(Stop::WrongSidecar { url: self.config.url.clone(), member, cluster, expected }.into())
    }

    pub fn set_peers(
        &self,
        peers: impl IntoIterator<Item = (u64, Vec<String>)>,
        removed: impl IntoIterator<Item = u64>,
    ) {
        let others = peers.into_iter().filter(|(id, _)| *id != self.config.member);
        let peers: Map<_, _> = others.map(|(id, urls)| (format!("{id:x}"), json!({ "urls": urls }))).collect();
        let removed: Vec<_> = removed.into_iter().map(|id| format!("{id:x}")).collect();
        self.peers.send_replace(json!({ "peers": peers, "removed": removed }).to_string());
    }

    /// Gives the sidecar the newest peers, one request at a time, so that none passes another.
    pub async fn tell_peers(self: Arc<Self>) {
        let mut wanted = self.peers.subscribe();
        self.heard().await;
        wanted.mark_changed();
        while wanted.changed().await.is_ok() {
            let json = wanted.borrow_and_update().clone();
            if json.is_empty() {
                continue;
            }
            match self.api.ask(Method::PUT, "/v1/peers", &json).await {
                Ok(_) => {}
                Err(reason @ Error::Refused { .. }) => {
                    error!(self.log, "the sidecar does not take the peers: {reason}");
                }
                Err(_) => {
                    sleep(LONGEST_PAUSE).await;
                    wanted.mark_changed();
                }
            }
        }
    }
}

fn parse(json: &[u8]) -> Result<Value, Error> {
    serde_json::from_slice(json).map_err(|reason| {
        io::Error::other(format!("the sidecar sent {:?}: {reason}", String::from_utf8_lossy(json))).into()
    })
}

fn text<'a>(data: &'a Value, name: &str) -> &'a str {
    data[name].as_str().unwrap_or_default()
}

/// A member's or cluster's ID as the sidecar writes it.
fn id(data: &Value, name: &str) -> Result<u64, Error> {
    u64::from_str_radix(text(data, name), 16)
        .map_err(|_| io::Error::other(format!("the sidecar sent {data}: expected an ID as {name}")).into())
}

/// A group's or replica's ID as the sidecar writes it; 0 if there is none.
fn decimal(id: &Value) -> Result<u64, Error> {
    id.as_str()
        .unwrap_or("0")
        .parse()
        .map_err(|_| io::Error::other(format!("the sidecar sent {id}: expected a decimal ID")).into())
}
