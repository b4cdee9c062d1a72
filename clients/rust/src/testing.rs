//! Runs the sidecars of a test cluster, injects faults, and checks Raft's safety.
//!
//! This needs the `rafthttp` executable, on the `PATH` or named by the environment variable `RAFTHTTP`. Every failure
//! is a panic, which fails the test.
//!
//! ```no_run
//! # use rafthttp_sidecar::testing::{Cluster, Nemesis};
//! # fn start_node_and_writer(_: rafthttp_sidecar::Config) {}
//! # async fn stays_safe() {
//! let cluster = Cluster::start(["a", "b", "c"]);
//! for member in cluster.members() {
//!     start_node_and_writer(member.config.clone());
//! }
//! cluster.run_nemesis(Nemesis::default()).await;
//! # }
//! ```

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{self, Child, Command, Stdio};
use std::time::Duration;
use std::{env, thread};

use serde_json::Value;
pub use serde_json::json;

use crate::Config;

/// The sidecars of all members, in one process that exits with this one. Dropping it stops them, and panics on a safety
/// violation.
#[derive(Debug)]
pub struct Cluster {
    process: Child,
    url: String,
    members: Vec<Member>,
}

/// What a node needs to join the cluster.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Member {
    /// The name that was passed to [`Cluster::start`].
    pub name: String,
    /// The member ID.
    pub id: u64,
    /// Where the other members reach this one.
    pub peer_url: String,
    /// Connects the member's node to its sidecar, which already has the other members as its peers.
    pub config: Config,
}

/// Configures [`Cluster::run_nemesis`].
#[derive(Clone, Copy, Debug)]
pub struct Nemesis {
    /// The number of steps. The default is 10.
    pub steps: u32,
    /// Determines the steps, but not their timing. The default is a random seed.
    pub seed: Option<i64>,
    /// The time within which the cluster must recover from each step. The default is one minute.
    pub timeout: Duration,
}

impl Default for Nemesis {
    fn default() -> Nemesis {
        Nemesis { steps: 10, seed: None, timeout: Duration::from_secs(60) }
    }
}

impl Cluster {
    /// Starts a sidecar for each name, and blocks until all are ready. A hexadecimal name is also the member's ID, and
    /// any other is mapped like a string node ID of openraft.
    pub fn start(names: impl IntoIterator<Item = impl AsRef<str>>) -> Cluster {
        let executable = env::var_os("RAFTHTTP").filter(|path| !path.is_empty()).unwrap_or("rafthttp".into());
        let mut command = Command::new(&executable);
        command.args(["test-cluster", &format!("--parent={}", process::id()), "--log-level=error", "--"]);
        command.args(names.into_iter().map(|name| name.as_ref().to_owned()));
        let mut process = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap_or_else(|error| {
            panic!(
                "cannot run {executable:?} ({error}); add rafthttp to the PATH, or set RAFTHTTP to its path. \
                 In a checkout of rafthttp, that is bin/rafthttp, which needs JDK 17 and Maven"
            )
        });
        let line = process.stdout.take().and_then(|output| BufReader::new(output).lines().next()?.ok());
        let Some(started) = line.and_then(|line| line.parse::<Value>().ok()) else {
            panic!(
                "rafthttp test-cluster did not start ({:?}); see its error output",
                process.kill().and(process.wait())
            )
        };
        let id = |value: &Value| u64::from_str_radix(&text(value), 16).expect("IDs are hexadecimal");
        let members = started["members"].as_array().into_iter().flatten().map(|member| Member {
            name: text(&member["name"]),
            id: id(&member["id"]),
            peer_url: text(&member["peerUrl"]),
            config: Config::new(text(&member["sessionUrl"]), id(&member["id"]), id(&started["cluster"])),
        });
        Cluster { process, url: text(&started["url"]), members: members.collect() }
    }

    /// Returns the URL of the dashboard and HTTP API of the whole cluster.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the members, in the order of their names in [`Cluster::start`].
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Replaces the fault rules, such as `[json!({"action": "drop", "from": "a"})]`. Blocks until they apply.
    #[track_caller]
    pub fn set_rules(&self, rules: impl IntoIterator<Item = Value>) {
        expect(request(&self.url, "PUT /v1/faults", &json!({"rules": Vec::from_iter(rules)}).to_string()));
    }

    /// Replaces the fault rules with ones that drop all messages from and to the named members.
    #[track_caller]
    pub fn isolate(&self, names: impl IntoIterator<Item = impl AsRef<str>>) {
        self.set_rules(
            names.into_iter().flat_map(|name| ["from", "to"].map(|end| json!({"action": "drop", end: name.as_ref()}))),
        );
    }

    /// Removes all fault rules.
    #[track_caller]
    pub fn heal(&self) {
        self.set_rules([]);
    }

    /// Aims faults at the leader and its followers, and returns a report. Write to every member meanwhile. Panics on a
    /// safety violation, if the cluster does not recover from a step, or if the run is inconclusive.
    pub async fn run_nemesis(&self, nemesis: Nemesis) -> String {
        let mut options = json!({"steps": nemesis.steps, "timeout": format!("{}ms", nemesis.timeout.as_millis())});
        if let Some(seed) = nemesis.seed {
            options["seed"] = seed.into();
        }
        let url = self.url.clone();
        let run = tokio::task::spawn_blocking(move || request(&url, "POST /v1/nemesis", &options.to_string()));
        check(&expect(run.await.unwrap_or_else(|error| Err(error.into()))))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let verdict = request(&self.url, "DELETE /v1/cluster", "");
        // The process exits by itself once it has responded, and deletes its files.
        let stopped = if verdict.is_ok() { Ok(()) } else { self.process.kill() }.and(self.process.wait());
        match verdict {
            // A second panic would abort all tests, but a violation may explain the first.
            Ok(verdict) if thread::panicking() && verdict["outcome"] != "passed" => {
                eprintln!("{}", text(&verdict["report"]))
            }
            _ if thread::panicking() => {}
            verdict => drop(check(&expect(stopped.and(verdict)))),
        }
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn check(verdict: &Value) -> String {
    let report = text(&verdict["report"]);
    assert!(verdict["outcome"] == "passed", "{report}");
    report
}

#[track_caller]
fn expect(response: io::Result<Value>) -> Value {
    match response {
        Ok(document) => document,
        Err(error) => panic!("rafthttp test-cluster: {error}"),
    }
}

/// Uses HTTP/1.0, whose response ends with the connection.
fn request(url: &str, method_and_path: &str, body: &str) -> io::Result<Value> {
    let host = url.trim_start_matches("http://");
    let (mut stream, mut response) = (TcpStream::connect(host)?, String::new());
    let headers = format!("Host: {host}\r\nContent-Type: application/json\r\nContent-Length: {}", body.len());
    stream.write_all(format!("{method_and_path} HTTP/1.0\r\n{headers}\r\n\r\n{body}").as_bytes())?;
    stream.read_to_string(&mut response)?;
    let document: Value = response.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?.1.parse()?;
    if response.split(' ').nth(1) == Some("200") {
        Ok(document)
    } else {
        Err(io::Error::other(text(&document["error"])))
    }
}
