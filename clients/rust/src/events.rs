//! Parses the sidecar's status and handles its event stream.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use hyper::Method;
use raft::SnapshotStatus;
use serde_json::Value;
use slog::Logger;

use crate::api::{Api, ResponseBody};
use crate::config::Config;
use crate::envelope::Address;
use crate::error::{Error, Stop};
use crate::inbox::Inbox;
use crate::outbox::Outbox;
use crate::progress::SnapshotProgress;
use crate::throttled_log::ThrottledLog;

/// Checks that the sidecar belongs to the configured member, and returns its peers.
pub(crate) async fn check_status(api: &Api, config: &Config) -> Result<BTreeSet<u64>, Error> {
    let status = parse(&api.call(Method::GET, "/v1/status", "").await?)?;
    let (member, cluster) = (id(&status, "member")?, id(&status, "cluster")?);
    if (member, cluster) != (config.member, config.cluster) {
        let expected = format!("member {:x} in cluster {:x}", config.member, config.cluster);
        return Err(Stop::WrongSidecar { url: config.url.clone(), member, cluster, expected }.into());
    }
    status["peers"].as_array().into_iter().flatten().map(|peer| id(peer, "id")).collect()
}

pub(crate) struct Event {
    pub name: String,
    data: Value,
}

impl Event {
    pub async fn read(body: &mut ResponseBody) -> Result<Event, Error> {
        let mut name = String::new();
        loop {
            match body.read_line().await?.split_once(": ") {
                Some(("event", value)) => name = value.into(),
                Some(("data", value)) => return Ok(Event { name, data: parse(value.as_bytes())? }),
                _ => {}
            }
        }
    }
}

/// Handles sidecar events by logging them and notifying Raft and the configured listeners.
pub(crate) struct EventHandler {
    inbox: Arc<Inbox>,
    outbox: Arc<Outbox>,
    drop_log: ThrottledLog,
    snapshot_log: ThrottledLog,
}

impl EventHandler {
    pub fn new(inbox: Arc<Inbox>, outbox: Arc<Outbox>, log: &Logger) -> EventHandler {
        EventHandler { inbox, outbox, drop_log: ThrottledLog::new(log), snapshot_log: ThrottledLog::new(log) }
    }

    /// Handles one event. Returning an error terminates the session.
    pub fn handle(&self, Event { name, data }: &Event, config: &Config) -> Result<(), Error> {
        match name.as_str() {
            "unreachable" => {
                let peer = id(data, "peer")?;
                self.inbox.report(|arrivals| arrivals.unreachable.extend([peer]));
            }
            "groups-dropped" => {
                let peer = id(data, "peer")?;
                for group in data["groups"].as_array().into_iter().flatten() {
                    let group = decimal(group)?;
                    self.inbox.report(|arrivals| arrivals.dropped.extend([(peer, group)]));
                }
            }
            "snapshot-status" => {
                let status = if data["status"] == "finish" { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
                let (member, group) = (id(data, "peer")?, decimal(&data["group"])?);
                let replica = if group == 0 { member } else { decimal(&data["replica"])? };
                if let Some(error) = data["error"].as_str() {
                    self.snapshot_log.warn(format_args!("snapshot to peer {member:x} failed: {error}"));
                }
                self.outbox.complete_snapshot(Address { member, group, replica }, status);
            }
            "message-dropped" => {
                if let Some(error) = data["error"].as_str() {
                    self.drop_log.warn(format_args!("the sidecar dropped a message: {error}"));
                }
            }
            "snapshot-progress" | "snapshot-receiving" => {
                if let Some(listener) = &config.snapshot_progress {
                    let (peer, group) = (id(data, "peer")?, decimal(&data["group"])?);
                    drop(listener.try_send(SnapshotProgress::from_event(
                        name == "snapshot-progress",
                        peer,
                        group,
                        data,
                    )));
                }
            }
            "draining" => {
                if let Some(listener) = &config.draining {
                    let _ = listener.try_send(());
                }
            }
            // The missed events may include drops or snapshot results. Restart the session, which
            // reports all pending messages to Raft as lost.
            "missed" => return Err(io::Error::other(format!("missed {} sidecar events", data["events"])).into()),
            "member-removed" => {
                return Err(Stop::Removed {
                    reported_by: id(data, "reportedBy")?,
                    reason: text(data, "reason").into(),
                }
                .into());
            }
            _ => {}
        }
        Ok(())
    }
}

pub(crate) fn parse(json: &[u8]) -> Result<Value, Error> {
    serde_json::from_slice(json).map_err(|reason| {
        io::Error::other(format!("invalid JSON {:?} from the sidecar: {reason}", String::from_utf8_lossy(json))).into()
    })
}

fn text<'a>(data: &'a Value, name: &str) -> &'a str {
    data[name].as_str().unwrap_or_default()
}

/// Parses a member or cluster ID.
fn id(data: &Value, name: &str) -> Result<u64, Error> {
    u64::from_str_radix(text(data, name), 16).map_err(|_| {
        io::Error::other(format!("invalid field {name:?} in sidecar response {data}: expected a hexadecimal ID")).into()
    })
}

/// Parses a group or replica ID. Returns 0 if the ID is absent.
fn decimal(id: &Value) -> Result<u64, Error> {
    id.as_str()
        .unwrap_or("0")
        .parse()
        .map_err(|_| io::Error::other(format!("invalid ID {id}: expected a decimal number")).into())
}
