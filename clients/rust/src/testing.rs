//! Runs the sidecars of a test cluster, injects faults, and checks Raft's safety.
//!
//! This needs the `rafthttp` executable, on the `PATH` or named by the environment variable `RAFTHTTP`. Every failure
//! is a panic, which fails the test. The process prints to standard error, which `cargo test` does not capture.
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

mod process;

use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use serde_json::Value;
pub use serde_json::json;

use self::process::Process;
use crate::Config;

/// The sidecars of all members, in one process that exits with this one. Dropping it stops them, and panics on a safety
/// violation.
#[derive(Debug)]
pub struct Cluster {
    process: Arc<Process>,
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
pub struct Nemesis<'a> {
    /// The number of steps. The default is 10.
    pub steps: u32,
    /// The steps to run, such as `&["isolated-leader"]`. Unless it is empty, it overrides `steps`.
    pub step_names: &'a [&'a str],
    /// Determines the steps, but not their timing. The default is a random seed.
    pub seed: Option<i64>,
    /// The time within which the cluster must recover from each step. The default is one minute.
    pub timeout: Duration,
}

impl Default for Nemesis<'_> {
    fn default() -> Self {
        Nemesis { steps: 10, step_names: &[], seed: None, timeout: Duration::from_secs(60) }
    }
}

impl Cluster {
    /// Starts a sidecar for each name, and blocks until all are ready. A hexadecimal name is also the member's ID, and
    /// any other is mapped like a string node ID of openraft.
    pub fn start(names: impl IntoIterator<Item = impl AsRef<str>>) -> Cluster {
        let process = Arc::new(expect(Process::start(names)));
        let started = &process.description;
        let id = |value: &Value| u64::from_str_radix(&text(value), 16).expect("IDs are hexadecimal");
        let members = started["members"].as_array().into_iter().flatten().map(|member| Member {
            name: text(&member["name"]),
            id: id(&member["id"]),
            peer_url: text(&member["peerUrl"]),
            config: Config::new(text(&member["sessionUrl"]), id(&member["id"]), id(&started["cluster"])),
        });
        Cluster { url: text(&started["url"]), members: members.collect(), process }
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
        expect(self.process.request("PUT /v1/faults", &json!({"rules": Vec::from_iter(rules)}).to_string()));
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

    /// Announces that the test will stop the member's node once. Any other stop fails [`Cluster::run_nemesis`].
    #[track_caller]
    pub fn expect_stop(&self, name: &str) {
        expect(self.process.request("POST /v1/nemesis/expected-stops", &json!({"member": name}).to_string()));
    }

    /// Turns off a safety property, such as `"single-vote"`, so that a known bug does not hide others.
    #[track_caller]
    pub fn ignore_property(&self, name: &str) {
        expect(self.process.request("POST /v1/nemesis/ignored-properties", &json!({"property": name}).to_string()));
    }

    /// Aims faults at the leader and its followers, and returns a report. Write to every member meanwhile. Panics on a
    /// safety violation, an unexpected stop, if the cluster does not recover from a step, or if the run is
    /// inconclusive.
    pub async fn run_nemesis(&self, nemesis: Nemesis<'_>) -> String {
        let mut options = json!({"steps": nemesis.steps, "timeout": format!("{}ms", nemesis.timeout.as_millis())});
        if !nemesis.step_names.is_empty() {
            options["steps"] = nemesis.step_names.into();
        }
        if let Some(seed) = nemesis.seed {
            options["seed"] = seed.into();
        }
        let process = self.process.clone();
        let run = tokio::task::spawn_blocking(move || process.request("POST /v1/nemesis", &options.to_string()));
        check(&expect(run.await.unwrap_or_else(|error| Err(error.into()))))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let verdict = self.process.request("DELETE /v1/cluster", "");
        let stopped = self.process.stop();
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
fn expect<T>(response: io::Result<T>) -> T {
    match response {
        Ok(document) => document,
        Err(error) => panic!("rafthttp test-cluster: {error}"),
    }
}
