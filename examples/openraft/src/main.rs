//! A replicated key-value store built on openraft, with the options and the HTTP API of examples/raft-rs. See
//! docs/guides/example-stores.md for how to run a cluster.

mod disk;
#[path = "../../raft-rs/src/http.rs"]
mod http;
mod machine;
#[path = "../../raft-rs/src/process.rs"]
mod process;
#[path = "../../raft-rs/src/record.rs"]
mod record;
mod snapshot;
mod store;
#[path = "../../raft-rs/src/synced.rs"]
mod synced;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use disk::Disk;
use machine::{Machine, Put};
use openraft::errors::Fatal;
use openraft::impls::leader_id_std::LeaderId;
use openraft::{BasicNode, Config, Raft, SnapshotPolicy};
use process::{Options, Result};
use rafthttp_sidecar::openraft::Network;
use store::Store;
use tokio::net::TcpListener;
use tokio::select;
use tokio::signal::unix::{SignalKind, signal};

// With the standard leader ID, a term has one leader, so all of the safety checker's properties apply.
openraft::declare_raft_types!(pub Types: D = Put, R = (), LeaderId = LeaderId<u64, u64>);

fn main() {
    process::main(run)
}

#[tokio::main]
async fn run(options: Options) -> Result<()> {
    let config = Config {
        heartbeat_interval: 100,
        // A follower first waits for the leader's lease, which equals the maximum: 1.5 to 2 s in total.
        election_timeout_min: 500,
        election_timeout_max: 1000,
        enable_pre_vote: Some(true),
        // Otherwise a restarted leader campaigns at once, and can depose its successor.
        enable_leader_restore: Some(false),
        // openraft's leader stays in office without a quorum, and its heartbeats would prevent an election. With this,
        // it pauses them for longer than the followers wait.
        quorum_loss_probe_interval: Some(3000),
        snapshot_policy: SnapshotPolicy::LogsSinceLast(1000),
        max_in_snapshot_log_to_keep: 100,
        ..Config::default()
    };
    let directory = Path::new(&options.data);
    record::create_directory(directory)?;
    let (disk, machine) = (Disk::open(directory)?, Machine::open(directory)?);
    let (network, server) = Network::start(options.sidecar)?;
    let raft = Raft::new(options.member, Arc::new(config.validate()?), network.clone(), disk, machine.clone()).await?;
    if !options.joins && !raft.is_initialized().await? {
        let nodes: BTreeMap<_, _> = options.urls.into_iter().map(|(id, url)| (id, BasicNode::new(url))).collect();
        raft.initialize(nodes).await?;
    }
    let store = Arc::new(Store::new(raft.clone(), network.clone(), machine.clone()));
    let (listener, api) = (TcpListener::bind(&options.listen).await?, store.clone());
    tokio::spawn(http::serve(listener, move |route, body| api.clone().handle_request(route, body)));

    let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let stopped = async {
        select! { _ = terminate.recv() => {}, _ = interrupt.recv() => {} }
        store.transfer_leadership().await;
    };
    let on_event = |event| drop(tokio::spawn(store.clone().handle_event(event)));
    let result = select! {
        result = server.serve(raft.clone(), || machine.clone().temporary_file(), on_event) => {
            result?;
            // The server returns without an error when Raft has stopped. The metrics do not record a panic, but any
            // later call to Raft fails with the cause.
            let cause = raft.is_initialized().await.err().unwrap_or(Fatal::Stopped);
            Err(format!("Raft has stopped: {cause}").into())
        }
        () = stopped => Ok(()),
    };
    network.client().close().await;
    result
}
