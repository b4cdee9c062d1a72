//! A node in this process with a sidecar process, which tests restart and whose own status they read.

use std::collections::BTreeMap;
use std::env;
use std::fs::{self, File};
use std::net::TcpListener;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering::Relaxed};
use std::time::Duration;

use futures_util::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::network::RPCOption;
use openraft::raft::VoteRequest;
use openraft::vote::{RaftLeaderId, RaftVote};
use openraft::{BasicNode, Raft, RaftMetrics, RaftNetworkFactory, RaftNetworkV2, ReadPolicy};
use rafthttp_sidecar::Config;
use rafthttp_sidecar::openraft::{Connection, Event, Forwarded, MemberId, Network};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use crate::memory::{Data, Memory};
use crate::{Types, soon, until};

pub fn rafthttp() -> Command {
    let mut command = Command::new(env::var("RAFTHTTP").expect("RAFTHTTP is not set"));
    command.kill_on_drop(true);
    command
}

pub struct Sidecar {
    pub command: Command,
    process: Child,
    url: String,
}

impl Sidecar {
    pub async fn restart(&mut self) {
        self.process.kill().await.unwrap();
        self.process = self.command.spawn().unwrap();
        until(async || self.curl("/healthz").output().await.unwrap().status.success()).await;
    }

    fn curl(&self, path: &str) -> Command {
        let mut curl = Command::new("curl");
        curl.args(["-sSfN", "--noproxy", "*", &format!("{}{path}", self.url)]).kill_on_drop(true);
        curl
    }

    pub async fn get(&self, path: &str) -> Value {
        serde_json::from_slice(&self.curl(path).output().await.unwrap().stdout).unwrap()
    }

    pub async fn status(&self) -> Value {
        self.get("/v1/status").await["raft"].take()
    }

    pub async fn set_faults(&self, rules: Value) {
        let arguments = ["-XPUT", "-HContent-Type: application/json", "-d", &json!({"rules": rules}).to_string()];
        let output = self.curl("/v1/faults").args(arguments).output().await.unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    /// Returns the properties that were violated.
    pub async fn violations(&self) -> Vec<Value> {
        let report = self.get("/v1/safety").await;
        assert_ne!(report["checked"].to_string().trim_matches('"').parse::<u64>().unwrap(), 0);
        report["violations"].as_array().unwrap().iter().map(|violation| violation["property"].clone()).collect()
    }

    pub async fn tap(&self) -> Tap {
        let mut curl =
            self.curl("/v1/tap").args(["-D-", "-HAccept: text/plain"]).stdout(Stdio::piped()).spawn().unwrap();
        let mut tap = Tap { lines: BufReader::new(curl.stdout.take().unwrap()).lines(), _curl: curl };
        tap.expect(&["200"]).await;
        tap
    }
}

pub struct Tap {
    lines: Lines<BufReader<ChildStdout>>,
    _curl: Child,
}

impl Tap {
    /// Waits for a line that contains all the words.
    pub async fn expect(&mut self, words: &[&str]) {
        let matches = |line: String| words.iter().all(|word| line.contains(word));
        soon(async { while !matches(self.lines.next_line().await.unwrap().unwrap()) {} }).await;
    }
}

pub struct Member<C: Types> {
    pub id: String,
    pub address: BasicNode,
    pub sidecar: Sidecar,
    pub memory: Memory<C>,
    pub raft: Raft<C, Memory<C>>,
    pub network: Network<C, Data>,
    events: UnboundedReceiver<Event<C>>,
}

async fn start_node<C: Types>(
    id: &str,
    url: &str,
    memory: &Memory<C>,
) -> (Raft<C, Memory<C>>, Network<C, Data>, UnboundedReceiver<Event<C>>) {
    let config = openraft::Config {
        heartbeat_interval: 100,
        election_timeout_min: 1000,
        election_timeout_max: 2000,
        enable_pre_vote: Some(true),
        ..openraft::Config::default()
    };
    let (network, server) = Network::start(Config::new(url, id.member_id(), 1)).unwrap();
    let raft = Raft::new(id.into(), Arc::new(config), network.clone(), memory.clone(), memory.clone()).await.unwrap();
    let (sender, events) = unbounded_channel();
    tokio::spawn(server.serve(raft.clone(), || async { Ok(Data::default()) }, move |event| drop(sender.send(event))));
    soon(network.client().connected()).await.unwrap();
    (raft, network, events)
}

/// Starts members whose Raft is not initialized, and therefore only responds.
pub async fn start<C: Types, const N: usize>() -> [Member<C>; N] {
    // Below the ephemeral range, so that no connection occupies a port while its sidecar starts or restarts.
    static NEXT_PORT: AtomicU16 = AtomicU16::new(13000);
    let mut free = (0..1000).flat_map(|_| TcpListener::bind(("127.0.0.1", NEXT_PORT.fetch_add(1, Relaxed))));
    let listeners = [(); N].map(|()| [(); 2].map(|()| free.next().expect("no free port")));
    let addresses = listeners.map(|pair| pair.map(|listener| listener.local_addr().unwrap()));
    let members = (0..N).map(async |i| {
        let (id, url) = (format!("node-{i}"), format!("http://{}", addresses[i][1]));
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("sidecar-{i}"));
        fs::create_dir_all(&directory).unwrap();
        let (mut command, log) = (rafthttp(), File::create(directory.join("log")).unwrap());
        command.args(["sidecar", "--cluster-id=1", "--enable-faults", "--check-safety", "--listen-node", &url]);
        command.args(["--server-id", &id, "--snapshot-dir"]).arg(directory.join("snapshots"));
        command.args((0..N).map(|j| format!("--peer=node-{j}=http://{}", addresses[j][0])));
        let process = command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        let (sidecar, memory) = (Sidecar { command, process, url }, Memory::default());
        let (raft, network, events) = start_node(&id, &sidecar.url, &memory).await;
        Member { id, address: BasicNode::new(addresses[i][0]), sidecar, memory, raft, network, events }
    });
    join_all(members).await.try_into().ok().unwrap()
}

/// Starts a cluster whose first member is the leader.
pub async fn cluster<C: Types>() -> [Member<C>; 3] {
    let members = start::<C, 3>().await;
    let nodes: BTreeMap<_, _> = members.iter().map(|member| (member.id.clone(), member.address.clone())).collect();
    members[0].connect(&members[1]).await;
    members[0].raft.initialize(nodes).await.unwrap();
    let index = members[0].write(1, 1).await;
    join_all(members.iter().map(|member| member.await_applied(index))).await;
    members
}

impl<C: Types> Member<C> {
    pub fn hex(&self) -> String {
        format!("{:x}", self.id.member_id())
    }

    pub fn vote(&self, term: u64, is_committed: bool) -> C::Vote {
        C::Vote::from_leader_id(C::LeaderId::new(term, self.id.clone()), is_committed)
    }

    pub fn metrics(&self) -> RaftMetrics<C> {
        self.raft.metrics().borrow_watched().clone()
    }

    pub async fn stop(&self) {
        self.raft.shutdown().await.unwrap();
        until(async || !self.network.client().is_connected()).await;
    }

    pub async fn restart(&mut self) {
        self.stop().await;
        (self.raft, self.network, self.events) = start_node(&self.id, &self.sidecar.url, &self.memory).await;
    }

    pub async fn restart_without_data(&mut self) {
        self.memory = Memory::default();
        self.restart().await;
    }

    /// Returns a connection once several calls in a row have succeeded, so that all streams are open.
    pub async fn connect(&self, to: &Member<C>) -> Connection<C, Data> {
        let (mut connection, mut successes) = (self.network.clone().new_client(to.id.clone(), &to.address).await, 0);
        until(async || {
            let call = connection
                .pre_vote(VoteRequest::new(self.vote(0, false), None), RPCOption::new(Duration::from_secs(2)));
            successes = if call.await.is_ok() { successes + 1 } else { 0 };
            successes == 10
        })
        .await;
        connection
    }

    pub async fn forwarded(&mut self) -> Forwarded<C> {
        let Some(Event::Forwarded(request)) = soon(self.events.recv()).await else { panic!("expected a request") };
        request
    }

    /// Commits entries, and returns the last index.
    pub async fn write(&self, count: usize, bytes: usize) -> u64 {
        let mut index = 0;
        for _ in 0..count {
            let write = || self.raft.client_write("x".repeat(bytes));
            until(async || write().await.map(|response| index = response.log_id.index).is_ok()).await;
        }
        index
    }

    pub async fn can_read(&self) -> bool {
        soon(self.raft.ensure_linearizable(ReadPolicy::ReadIndex)).await.is_ok()
    }

    pub async fn await_applied(&self, index: u64) {
        until(async || self.metrics().last_applied.is_some_and(|applied| applied.index >= index)).await;
    }
}
