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

mod applied;
mod process;

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;
use std::{mem, thread};

use serde_json::Value;
pub use serde_json::json;

pub use self::applied::Reporter;
use self::process::Process;
use crate::Config;

const RESUME: &str = "POST /v1/nemesis/resume";

/// The sidecars of all members, in one process that exits with this one. Dropping it stops them, and panics on a safety
/// violation.
#[derive(Debug)]
pub struct Cluster {
    process: Arc<Process>,
    url: String,
    members: Vec<Member>,
    reporter: Reporter,
    report_sender: Option<thread::JoinHandle<io::Result<()>>>,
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
    /// How often every available step is applied. The default is 3. It excludes `steps` and `step_names`.
    pub rounds: Option<u32>,
    /// A number of steps to run instead, which the seed chooses.
    pub steps: Option<u32>,
    /// The steps to run, such as `&["isolated-leader"]`. Unless it is empty, it overrides `steps`.
    pub step_names: &'a [&'a str],
    /// Determines the steps, but not their timing. The default is a random seed.
    pub seed: Option<i64>,
    /// The time within which the cluster must recover from each step. The default is one minute.
    pub timeout: Duration,
}

impl Nemesis<'_> {
    fn to_json(self) -> Value {
        let mut options = json!({"timeout": format!("{}ms", self.timeout.as_millis())});
        if !self.step_names.is_empty() {
            options["steps"] = self.step_names.into();
        } else if let Some(steps) = self.steps {
            options["steps"] = steps.into();
        }
        if let Some(rounds) = self.rounds {
            options["rounds"] = rounds.into();
        }
        if let Some(seed) = self.seed {
            options["seed"] = seed.into();
        }
        options
    }
}

impl Default for Nemesis<'_> {
    fn default() -> Self {
        Nemesis { rounds: None, steps: None, step_names: &[], seed: None, timeout: Duration::from_secs(60) }
    }
}

/// Kills and starts the test's nodes for [`Cluster::run_nemesis_with_restarts`]. An error or a panic fails the run.
///
/// ```
/// # use std::{collections::HashMap, io};
/// # use rafthttp_sidecar::testing::Nodes;
/// # use tokio::process::{Child, Command};
/// struct Processes(HashMap<String, (Command, Child)>);
///
/// impl Nodes for Processes {
///     async fn kill(&mut self, name: &str) -> io::Result<()> {
///         let (_, child) = self.0.get_mut(name).unwrap();
///         child.kill().await
///     }
///
///     async fn start(&mut self, name: &str) -> io::Result<()> {
///         let (command, child) = self.0.get_mut(name).unwrap();
///         *child = command.spawn()?;
///         Ok(())
///     }
/// }
/// ```
pub trait Nodes {
    /// Stops the member's node abruptly, without a flush or a leadership transfer, and closes its client.
    fn kill(&mut self, name: &str) -> impl Future<Output = io::Result<()>>;

    /// Starts the member's node from its stored data. It must not wait for a leader.
    fn start(&mut self, name: &str) -> impl Future<Output = io::Result<()>>;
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
        let reporter = Reporter::new();
        let (queue, api) = (reporter.clone(), process.clone());
        let report_sender = Some(thread::spawn(move || {
            queue.run(|batch, has_lost| {
                let body = json!({"applied": batch, "lost": has_lost});
                api.request("POST /v1/nemesis/applied", &body.to_string()).map(drop)
            })
        }));
        Cluster { url: text(&started["url"]), members: members.collect(), process, reporter, report_sender }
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

    /// Reports that the member's node has applied the entry at `index`. The digest, of 1 to 128 characters, identifies
    /// the resulting state. Two different digests for one index are a safety violation. Once any member reports, every
    /// voter must.
    ///
    /// It never blocks: while 65,536 reports are queued, it drops further ones, and a warning counts them. An invalid
    /// report causes a panic when the cluster is dropped.
    pub fn report_applied(&self, name: &str, index: u64, digest: &str) {
        self.reporter.report_applied(name, index, digest);
    }

    /// Returns a handle with which a node's own task or thread reports applied entries.
    pub fn reporter(&self) -> Reporter {
        self.reporter.clone()
    }

    /// Aims faults at the leader and its followers, and returns a report. Write to every member meanwhile. Panics on a
    /// safety violation, an unexpected stop, if the cluster does not recover from a step, or if the run is
    /// inconclusive.
    pub async fn run_nemesis(&self, nemesis: Nemesis<'_>) -> String {
        check(&self.request("POST /v1/nemesis", nemesis.to_json()).await)
    }

    /// Like [`Cluster::run_nemesis`], but also with the steps that restart nodes. Calls `nodes` in the calling task.
    pub async fn run_nemesis_with_restarts(&self, nemesis: Nemesis<'_>, nodes: &mut impl Nodes) -> String {
        let mut options = nemesis.to_json();
        options["restarts"] = true.into();
        let mut response = self.request("POST /v1/nemesis", options).await;
        while response["action"].is_string() {
            let guard = FailRunOnDrop(&self.process);
            let result = execute(&response, nodes).await;
            mem::forget(guard);
            response = self.request(RESUME, result).await;
        }
        check(&response)
    }

    async fn request(&self, method_and_path: &'static str, body: Value) -> Value {
        let process = self.process.clone();
        let response = tokio::task::spawn_blocking(move || process.request(method_and_path, &body.to_string()));
        expect(response.await.unwrap_or_else(|error| Err(error.into())))
    }

    fn flush_reports(&mut self) -> io::Result<()> {
        let dropped = self.reporter.close();
        let sent = self.report_sender.take().and_then(|sender| sender.join().ok());
        if dropped > 0 {
            // Unlike eprintln!, this is visible when the test passes.
            writeln!(io::stderr(), "warning: dropped {dropped} reports of applied entries because the queue was full")?;
        }
        sent.unwrap_or_else(|| Err(io::Error::other("the sender panicked")))
            .map_err(|error| io::Error::other(format!("failed to report applied entries: {error}")))
    }
}

/// Kills or starts a command's members until one fails, and returns the body of the request that resumes the run.
async fn execute(command: &Value, nodes: &mut impl Nodes) -> Value {
    for member in command["members"].as_array().unwrap_or(&Vec::new()) {
        let name = text(member);
        let result = if command["action"] == "kill" { nodes.kill(&name).await } else { nodes.start(&name).await };
        if let Err(error) = result {
            return json!({"error": format!("member {name}: {error}")});
        }
    }
    json!({})
}

/// Ends a run that would otherwise keep waiting for the result of a command.
struct FailRunOnDrop<'a>(&'a Process);

impl Drop for FailRunOnDrop<'_> {
    fn drop(&mut self) {
        match self.0.request(RESUME, r#"{"error": "the function panicked or was canceled"}"#) {
            Ok(verdict) => eprintln!("{}", text(&verdict["report"])),
            Err(error) => eprintln!("rafthttp test-cluster: {error}"),
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let reported = self.flush_reports();
        let verdict = self.process.request("DELETE /v1/cluster", "");
        let stopped = self.process.stop();
        match verdict {
            // A second panic would abort all tests, but a violation may explain the first.
            Ok(verdict) if thread::panicking() && verdict["outcome"] != "passed" => {
                eprintln!("{}", text(&verdict["report"]))
            }
            _ if thread::panicking() => {}
            verdict => {
                check(&expect(stopped.and(verdict)));
                expect(reported);
            }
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
