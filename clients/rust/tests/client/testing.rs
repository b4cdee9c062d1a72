//! The test cluster. RAFTHTTP is the path of the `rafthttp` executable.

use std::env;
use std::process::Command;
use std::time::Duration;

use rafthttp_sidecar::testing::{Cluster, Nemesis};
use rafthttp_sidecar::{Client, Event, Events, Message, Priority};
use tokio::time::timeout;

use crate::soon;

async fn connect(cluster: &Cluster, member: usize) -> (Client, Events) {
    let (client, events) = Client::start(cluster.members()[member].config.clone()).unwrap();
    soon(client.connected()).await.unwrap();
    (client, events)
}

/// Returns a MsgVoteResp from member a.
fn vote(to: u8, term: u8) -> Message {
    Message { member: to.into(), group: 0, raftpb: vec![0x08, 6, 0x10, to, 0x18, 0xa, 0x20, term].into() }
}

/// Repeats a vote until it arrives, and returns the terms of all that have.
async fn deliver(from: &Client, to: &mut Events, member: u8, term: u8) -> Vec<u8> {
    let mut terms = Vec::new();
    soon(async {
        while !terms.contains(&term) {
            from.send(vote(member, term), Priority::Urgent);
            if let Ok(Ok(Event::Message(message))) = timeout(Duration::from_millis(100), to.recv()).await {
                terms.extend(message.raftpb.last());
            }
        }
    })
    .await;
    terms
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "member a voted twice in term 4")]
async fn isolates_heals_and_reports_violation_on_drop() {
    let cluster = Cluster::start(["a", "b", "c"]);
    let [(a, _a), (_b, mut b), (_c, mut c)] =
        [connect(&cluster, 0).await, connect(&cluster, 1).await, connect(&cluster, 2).await];
    deliver(&a, &mut b, 0xb, 1).await;

    cluster.isolate(["b"]);
    a.send(vote(0xb, 2), Priority::Urgent);
    deliver(&a, &mut c, 0xc, 3).await;
    cluster.heal();

    assert!(!deliver(&a, &mut b, 0xb, 4).await.contains(&2));
    deliver(&a, &mut c, 0xc, 4).await;
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "inconclusive")]
async fn fails_run_without_nodes() {
    Cluster::start(["a", "b"]).run_nemesis(Nemesis { timeout: Duration::from_millis(1), ..Nemesis::default() }).await;
}

#[test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "db0")]
fn fails_invalid_rule() {
    Cluster::start(["a"]).isolate(["db0"]);
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "no-step")]
async fn fails_unknown_step() {
    Cluster::start(["a"]).run_nemesis(Nemesis { step_names: &["no-step"], ..Nemesis::default() }).await;
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "ignored: single-vote")]
async fn passes_expectations_to_nemesis() {
    let cluster = Cluster::start(["a", "b"]);
    cluster.expect_stop("a");
    cluster.ignore_property("single-vote");
    let timeout = Duration::from_millis(1);
    cluster.run_nemesis(Nemesis { step_names: &["split-vote"], timeout, ..Nemesis::default() }).await;
}

#[tokio::test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "state-machine-safety")]
async fn reports_different_digests_on_drop() {
    let cluster = Cluster::start(["a", "b"]);
    let reporter = cluster.reporter();
    tokio::spawn(async move { (1..=200).for_each(|index| reporter.report_applied("a", index, "one")) }).await.unwrap();
    cluster.report_applied("b", 200, "other");
}

#[test]
#[ignore = "run by RustClientIT"]
#[should_panic(expected = "db0")]
fn fails_rejected_report() {
    Cluster::start(["a"]).report_applied("db0", 1, "digest");
}

/// Runs a test in a process of its own, because the environment is global. Returns its output.
fn run_test_with(variables: &[(&str, &str)]) -> String {
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["--ignored", "--exact", "testing::fails_invalid_rule"]).envs(variables.iter().copied());
    let output = test.output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
#[ignore = "run by RustClientIT"]
fn starts_despite_jvm_output_and_variables() {
    let output = run_test_with(&[("JAVA_OPTS", "-verbose:gc"), ("RAFTHTTP_CONFIG_FILE", "missing")]);
    assert!(output.contains("1 passed") && output.contains("[gc"), "{output}");
}

#[test]
fn shows_output_when_process_does_not_start() {
    let output = run_test_with(&[("RAFTHTTP", "echo")]);
    assert!(output.contains("did not start") && output.contains("--log-level=error"), "{output}");
}
