use std::io::{self, Read};
use std::sync::mpsc::{Receiver, channel, sync_channel};
use std::time::{Duration, Instant};
use std::{env, fs, process, thread};

use protobuf::Message as _;
use raft::eraftpb::{Entry, Message, MessageType};
use raft::storage::MemStorage;
use raft::{RawNode, SnapshotStatus};
use slog::{Drain, Logger, Never, OwnedKVList, Record};

use crate::fake_sidecar::{EVENTS, FakeSidecar, MESSAGES, MESSAGES_WITH_SEPARATE_DATA, POST, SNAPSHOTS};
use crate::{Client, Config, Envelope, Error, Stop};

const TIMEOUT: Duration = Duration::from_secs(60);
const FINISHED: &str = "id: 1\nevent: snapshot-status\ndata: {\"peer\": \"3\", \"status\": \"finish\"}\n\n";

/// Wraps a client so that tests can read its inbox without a Raft node.
struct TestClient {
    client: Client,
    woken: Receiver<()>,
    reports: Vec<String>,
}

impl TestClient {
    fn start(fake: &FakeSidecar) -> TestClient {
        TestClient::with(Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() })
    }

    fn with(config: Config) -> TestClient {
        let (wake, woken) = channel();
        let config = Config { log: Logger::root(StdoutDrain, slog::o!()), ..config };
        let client = Client::start(config, move || wake.send(()).unwrap_or_default()).unwrap();
        TestClient { client, woken, reports: Vec::new() }
    }

    /// Waits for the given message or notification. Ignores "unreachable" notifications, which can
    /// occur at any time.
    fn expect(&mut self, expected: &str) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            while !self.reports.is_empty() {
                let report = self.reports.remove(0);
                if report == expected {
                    return;
                }
                assert!(report.starts_with("unreachable"), "expected {expected}, got {report}");
            }
            let left = deadline.saturating_duration_since(Instant::now());
            self.woken.recv_timeout(left).unwrap_or_else(|_| panic!("timed out waiting for {expected}"));
            let arrived = self.client.shared.inbox.take().unwrap();
            self.reports.extend(arrived.unreachable.iter().map(|peer| format!("unreachable {peer}")));
            self.reports
                .extend(arrived.snapshots.iter().map(|(to, status)| format!("snapshot {} {status:?}", to.member)));
            self.reports
                .extend(arrived.messages.iter().map(|each| String::from_utf8(each.message.context.to_vec()).unwrap()));
        }
    }

    /// Retries until the message is queued, because the client drops messages until it is
    /// connected.
    fn send_until_queued<'a>(&self, fake: impl Into<Option<&'a FakeSidecar>>, message: &Message) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let before = self.client.dropped();
            self.client.send(vec![message.clone()]);
            if self.client.dropped() == before {
                break;
            }
            assert!(Instant::now() < deadline, "timed out waiting for a message to be queued");
            thread::sleep(Duration::from_millis(1));
        }
        if let Some(fake) = fake.into() {
            expect(fake, &format!("message {} {}", message.to, String::from_utf8_lossy(&message.context)));
        }
    }
}

struct StdoutDrain;

impl Drain for StdoutDrain {
    type Ok = ();
    type Err = Never;

    fn log(&self, record: &Record, _: &OwnedKVList) -> Result<(), Never> {
        println!("{}", record.msg());
        Ok(())
    }
}

fn message(kind: MessageType, to: u64, text: &str) -> Message {
    let mut message = Message::default();
    message.set_msg_type(kind);
    (message.from, message.to, message.context) = (if to == 1 { 3 } else { 1 }, to, text.to_string().into());
    message
}

fn heartbeat(to: u64, text: &str) -> Message {
    message(MessageType::MsgHeartbeat, to, text)
}

fn frame(message: &Message) -> Vec<u8> {
    let bytes = message.write_to_bytes().unwrap();
    [&(bytes.len() as u64).to_be_bytes(), &bytes[..]].concat()
}

fn expect(fake: &FakeSidecar, expected: &str) {
    let recorded = fake.recorded.recv_timeout(TIMEOUT).unwrap_or_else(|_| panic!("timed out waiting for {expected}"));
    assert!(recorded == expected, "expected {expected}, got {recorded}");
}

#[test]
fn preserves_message_order_in_both_directions() {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    harness.send_until_queued(&fake, &heartbeat(3, "first"));
    let large = "x".repeat(1 << 20);
    harness.client.send(vec![heartbeat(3, "second"), heartbeat(3, &large), heartbeat(3, "")]);
    for text in ["second", &large, ""] {
        expect(&fake, &format!("message 3 {text}"));
    }
    fake.write(MESSAGES, [frame(&heartbeat(1, "one")), frame(&heartbeat(1, &large))].concat());
    harness.expect("one");
    harness.expect(&large);
}

#[test]
fn delivers_group_messages_and_drop_reports() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    let message = message(MessageType::MsgPropose, 1, "in a group");
    fake.write(MESSAGES, [b"ENVELOPE", &7u64.to_be_bytes()[..], &11u64.to_be_bytes(), &frame(&message)].concat());
    fake.write(EVENTS, "event: groups-dropped\ndata: {\"peer\": \"b\", \"groups\": [\"8\"]}\n\n");
    let (mut messages, mut dropped) = (Vec::new(), Vec::new());
    while messages.is_empty() || dropped.is_empty() {
        harness.woken.recv_timeout(TIMEOUT).expect("timed out waiting for a message and a drop report");
        let arrivals = harness.client.take_arrivals().unwrap();
        messages.extend(arrivals.messages);
        dropped.extend(arrivals.dropped);
    }
    assert_eq!(messages, [Envelope { group: 7, member: 11, message }]);
    assert_eq!(dropped, [(11, 8)]);
}

#[test]
fn holds_proposals_until_leader_is_known() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    let config = raft::Config { id: 1, ..raft::Config::default() };
    let storage = MemStorage::new_with_conf_state((vec![1, 3], vec![]));
    let mut node = RawNode::new(&config, storage, &Logger::root(StdoutDrain, slog::o!())).unwrap();
    let mut proposal = message(MessageType::MsgPropose, 1, "");
    proposal.set_entries(vec![Entry::default()].into());
    let mut beat = heartbeat(1, "");
    beat.term = 1;

    fake.write(MESSAGES, frame(&proposal));
    harness.woken.recv_timeout(TIMEOUT).unwrap();
    harness.client.deliver(&mut node).unwrap();
    assert!(!node.has_ready(), "{:?}", node.ready());

    fake.write(MESSAGES, frame(&beat));
    harness.woken.recv_timeout(TIMEOUT).unwrap();
    harness.client.deliver(&mut node).unwrap();
    let sent: Vec<_> = node.ready().take_persisted_messages().iter().map(Message::get_msg_type).collect();
    assert_eq!(sent, [MessageType::MsgHeartbeatResponse, MessageType::MsgPropose]);
}

#[test]
fn reports_unreachable_when_connection_breaks() {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    harness.send_until_queued(&fake, &heartbeat(3, "taken"));
    harness.client.shared.inbox.take().unwrap();
    fake.disconnect(POST);
    harness.expect("unreachable 3");
    harness.send_until_queued(&fake, &heartbeat(3, "again"));
}

#[test]
fn reports_drops_when_sidecar_is_unavailable() {
    let mut harness = TestClient::with(Config { url: "unix:/nowhere".into(), ..Config::default() });
    harness.client.send(vec![heartbeat(3, ""), message(MessageType::MsgSnapshot, 5, "")]);
    assert_eq!(harness.client.dropped(), 2);
    harness.expect("snapshot 5 Failure");
}

/// Runs a scenario that sends a snapshot to member 3, and asserts that its result is reported
/// exactly once.
fn assert_single_snapshot_report(end: impl FnOnce(&FakeSidecar, &TestClient), status: SnapshotStatus) {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    harness.send_until_queued(&fake, &heartbeat(2, "connected"));
    end(&fake, &harness);
    harness.expect(&format!("snapshot 3 {status:?}"));
    // Send another snapshot and wait for its result. If the previous snapshot were reported twice,
    // the duplicate would arrive first.
    fake.write(EVENTS, FINISHED);
    while fake.recorded.try_recv().is_ok() {}
    harness.send_until_queued(&fake, &heartbeat(2, "connected again"));
    harness.client.send(vec![message(MessageType::MsgSnapshot, 5, "next")]);
    fake.write(EVENTS, FINISHED.replace('3', "5"));
    harness.expect("snapshot 5 Finish");
}

#[test]
fn reports_inline_snapshot_once() {
    let snapshot = message(MessageType::MsgSnapshot, 3, "snapshot");
    assert_single_snapshot_report(
        |fake, harness| {
            harness.send_until_queued(fake, &snapshot);
            fake.write(EVENTS, FINISHED);
        },
        SnapshotStatus::Finish,
    );
    assert_single_snapshot_report(
        |fake, harness| {
            harness.send_until_queued(fake, &snapshot);
            fake.disconnect(POST);
        },
        SnapshotStatus::Failure,
    );
}

#[test]
fn reports_streamed_snapshot_once() {
    let snapshot = message(MessageType::MsgSnapshot, 3, "snapshot");
    assert_single_snapshot_report(
        |fake, harness| {
            harness.client.send_snapshot(&snapshot, "contents".as_bytes()).unwrap();
            expect(fake, "snapshot 3 snapshot contents");
            fake.write(EVENTS, FINISHED);
        },
        SnapshotStatus::Finish,
    );
    assert_single_snapshot_report(
        |fake, harness| {
            *fake.script.snapshot.lock().unwrap() = "503 Service Unavailable";
            let result = harness.client.send_snapshot(&snapshot, "contents".as_bytes());
            assert!(matches!(result, Err(Error::Status { status: 503, .. })), "{result:?}");
        },
        SnapshotStatus::Failure,
    );
    assert_single_snapshot_report(
        |fake, harness| {
            harness.client.send_snapshot(&snapshot, "contents".as_bytes()).unwrap();
            fake.disconnect(EVENTS);
        },
        SnapshotStatus::Failure,
    );
    assert_single_snapshot_report(
        |_, harness| {
            let failed = harness.client.send_snapshot(&snapshot, "data".as_bytes().chain(FailingReader));
            assert_eq!(failed.unwrap_err().to_string(), "disk failure");
        },
        SnapshotStatus::Failure,
    );
}

#[test]
fn reports_file_snapshot_once() {
    assert_single_snapshot_report(
        |fake, harness| {
            harness.client.send_snapshot_file(&message(MessageType::MsgSnapshot, 3, "snapshot"), "a&b").unwrap();
            expect(fake, "file 3 snapshot and 0 bytes");
            fake.write(EVENTS, FINISHED);
        },
        SnapshotStatus::Finish,
    );
}

#[test]
fn sets_snapshot_rate_and_reports_progress() {
    let fake = FakeSidecar::start();
    let (listener, recorded) = sync_channel(1);
    let config = Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() };
    let harness = TestClient::with(Config { snapshot_progress: Some(listener), ..config });
    harness.client.set_snapshot_rate(65536).unwrap();
    expect(&fake, r#"rate {"bytesPerSecond":65536}"#);
    let data = r#"{"peer":"b","state":"sending","phase":"resuming","remainingSeconds":1.5,"retries":{"damaged":2}}"#;
    fake.write(EVENTS, format!("event: snapshot-progress\ndata: {data}\n\n"));
    let progress = recorded.recv_timeout(TIMEOUT).unwrap();
    assert_eq!((progress.outbound, progress.peer, progress.state.as_str()), (true, 11, "resuming"));
    assert_eq!((progress.remaining, progress.retries["damaged"]), (Some(Duration::from_millis(1500)), 2));
}

#[test]
fn reports_sidecar_shutdown() {
    let fake = FakeSidecar::start();
    let (draining, reported) = sync_channel(1);
    let config = Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() };
    let _harness = TestClient::with(Config { draining: Some(draining), ..config });
    fake.write(EVENTS, "event: draining\ndata: {\"graceSeconds\":5.0}\n\n");
    reported.recv_timeout(TIMEOUT).unwrap();
}

struct FailingReader;

impl Read for FailingReader {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        Err(io::Error::other("disk failure"))
    }
}

#[test]
fn deletes_snapshot_data_after_complete_read() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    let receive = || harness.client.receive_snapshot(7, 1200, |data| io::read_to_string(data));
    *fake.script.snapshot.lock().unwrap() = "200 OK\r\nContent-Length: 9";
    assert!(matches!(receive(), Err(Error::Io(_))));
    *fake.script.snapshot.lock().unwrap() = "404 Not Found";
    assert!(matches!(receive(), Err(Error::Status { status: 404, .. })));
    *fake.script.snapshot.lock().unwrap() = "200 OK\r\nContent-Length: 8";
    assert_eq!(receive().unwrap(), "contents");
    expect(&fake, "DELETE /v1/snapshots/7-1200");
}

#[test]
fn resends_peers_after_reconnect() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    let urls = |url: &str| vec![url.to_string()];
    harness.client.set_peers([(31, urls("http://127.0.0.1:1"))], [4]);
    let expected = r#"peers {"peers":{"1f":{"urls":["http://127.0.0.1:1"]}},"removed":["4"]}"#;
    expect(&fake, expected);
    fake.disconnect(EVENTS);
    expect(&fake, expected);
}

#[test]
fn holds_messages_to_new_peers_until_update_succeeds() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    fake.await_session();
    let mut statuses = fake.script.peer_statuses.lock().unwrap();
    statuses.extend(["500 Internal Server Error", "401 Unauthorized"]);
    let result = harness.client.set_peers([(3, vec![]), (4, vec![])], []);
    harness.client.send(vec![heartbeat(4, "new"), heartbeat(3, "known")]);
    expect(&fake, "message 3 known");
    drop(statuses);
    for _ in 0..3 {
        expect(&fake, r#"peers {"peers":{"3":{"urls":[]},"4":{"urls":[]}},"removed":[]}"#);
    }
    expect(&fake, "message 4 new");
    result.recv_timeout(TIMEOUT).unwrap().unwrap();
}

#[test]
fn restores_previous_peers_when_update_is_invalid() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    harness.client.set_peers([], [7]).recv_timeout(TIMEOUT).unwrap().unwrap();
    fake.script.peer_statuses.lock().unwrap().push_back("400 Bad Request");
    let result = harness.client.set_peers([], [8]).recv_timeout(TIMEOUT).unwrap();
    assert!(matches!(result, Err(Error::Status { status: 400, .. })), "{result:?}");
    for removed in [7, 8, 7] {
        expect(&fake, &format!(r#"peers {{"peers":{{}},"removed":["{removed}"]}}"#));
    }
}

#[test]
fn heartbeat_overtakes_queued_entries() {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    fake.await_session();
    let gate = fake.script.read_gate.lock().unwrap();
    harness.client.send(vec![message(MessageType::MsgAppend, 3, &"x".repeat(1 << 20)); 40]);
    harness.expect("unreachable 3");
    harness.client.send(vec![heartbeat(3, "urgent")]);
    drop(gate);
    let position = fake.recorded.iter().take(10).position(|recorded| recorded == "message 3 urgent");
    assert!(position.is_some());
}

#[test]
fn discards_received_messages_when_any_request_closes() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    for request in [EVENTS, MESSAGES, SNAPSHOTS, POST] {
        fake.await_session();
        harness.client.take_arrivals().unwrap();
        while harness.woken.try_recv().is_ok() {}
        fake.write(MESSAGES, frame(&message(MessageType::MsgPropose, 1, "stale")));
        harness.woken.recv_timeout(TIMEOUT).unwrap();
        fake.disconnect(request);
        assert_eq!(harness.client.take_arrivals().unwrap().messages, []);
    }
}

#[test]
fn discards_stale_messages_after_suspension() {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    fake.expect_reconnect(MESSAGES, |connection| {
        harness.client.shared.inbox.simulate_suspension();
        // Ignore write errors, because the client may have detected the suspension and closed the
        // connection already.
        drop(connection.write_all(&frame(&heartbeat(1, "stale"))));
    });
    fake.write(MESSAGES, frame(&heartbeat(1, "fresh")));
    harness.expect("fresh");
}

#[test]
fn skips_undecodable_message() {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    fake.write(MESSAGES, [&1u64.to_be_bytes()[..], &[0xff], &frame(&heartbeat(1, "next"))].concat());
    harness.expect("next");
}

#[test]
fn reports_each_snapshot_to_same_replica() {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    fake.await_session();
    harness.client.send(vec![message(MessageType::MsgSnapshot, 3, ""); 2]);
    fake.write(EVENTS, FINISHED);
    harness.expect("snapshot 3 Finish");
    fake.write(EVENTS, "event: missed\ndata: {\"events\": 1}\n\n");
    harness.expect("snapshot 3 Failure");
}

#[test]
fn sends_large_snapshot_in_separate_request() {
    let data = "x".repeat(1 << 20);
    for (counts, status) in [(r#"{"accepted": 1}"#, SnapshotStatus::Finish), ("{}", SnapshotStatus::Failure)] {
        let send = |fake: &FakeSidecar, harness: &TestClient| {
            *fake.script.counts.lock().unwrap() = counts;
            harness.client.send(vec![message(MessageType::MsgSnapshot, 3, &data)]);
            expect(fake, &format!("large 3 {data}"));
            if status == SnapshotStatus::Finish {
                fake.write(EVENTS, FINISHED);
            }
        };
        assert_single_snapshot_report(send, status);
    }
}

fn marked_snapshot() -> Vec<u8> {
    let mut snapshot = message(MessageType::MsgSnapshot, 1, "marked");
    let metadata = snapshot.mut_snapshot().mut_metadata();
    (metadata.term, metadata.index) = (7, 1200);
    [b"SEPARATE", &8u64.to_be_bytes()[..], &frame(&snapshot)].concat()
}

#[test]
fn deletes_snapshot_data_when_no_listener_is_set() {
    let fake = FakeSidecar::start();
    let mut harness = TestClient::start(&fake);
    fake.write(SNAPSHOTS, [marked_snapshot(), frame(&heartbeat(1, "next"))].concat());
    expect(&fake, "DELETE /v1/snapshots/7-1200");
    harness.expect("next");
}

#[test]
fn passes_stored_snapshot_to_listener() {
    let fake = FakeSidecar::start();
    let (listener, snapshots) = sync_channel(1);
    let config = Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() };
    let _harness = TestClient::with(Config { separate_snapshots: Some(listener), ..config });
    fake.write(MESSAGES_WITH_SEPARATE_DATA, marked_snapshot());
    assert_eq!(snapshots.recv_timeout(TIMEOUT).unwrap().data_bytes, 8);
}

/// Waits for the client to stop and returns the reason.
fn await_stop(harness: &TestClient) -> Stop {
    loop {
        harness.woken.recv_timeout(TIMEOUT).expect("timed out waiting for the client to stop");
        if let Err(stop) = harness.client.shared.inbox.take() {
            return stop;
        }
    }
}

#[test]
fn stops_when_member_is_removed() {
    let fake = FakeSidecar::start();
    let harness = TestClient::start(&fake);
    let event = "id: 1\nevent: member-removed\ndata: {\"reportedBy\": \"3\", \"reason\": \"gone\"}\n\n";
    fake.write(EVENTS, event);
    let expected = "this member was removed from the cluster, as reported by member 3: gone";
    assert_eq!(await_stop(&harness).to_string(), expected);
}

#[test]
fn stops_when_sidecar_belongs_to_another_member() {
    let fake = FakeSidecar::start();
    let harness = TestClient::with(Config { url: fake.url.clone(), member: 5, cluster: 2, ..Config::default() });
    harness.client.set_peers([(3, Vec::new())], []);
    let expected = " belongs to member 1 in cluster 2, not to member 5 in cluster 2";
    let stop = await_stop(&harness).to_string();
    assert!(stop.ends_with(expected), "{stop}");
    assert!(fake.recorded.try_recv().is_err());
}

#[test]
fn connects_over_unix_socket_with_token() {
    let dir = env::temp_dir().join(format!("rafthttp-{}", process::id()));
    fs::create_dir(&dir).unwrap();
    let fake = FakeSidecar::start_at_socket(&dir.join("socket"), "secret");
    let token_file = dir.join("token");
    fs::write(&token_file, "secret\n").unwrap();
    let config =
        Config { url: fake.url.clone(), member: 1, cluster: 2, token_file: Some(token_file), ..Config::default() };
    TestClient::with(config).send_until_queued(&fake, &heartbeat(3, "hello"));
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn rejects_invalid_url() {
    for url in ["", "127.0.0.1:2381", "ftp://a:1", "http://", "http://a:1/v1", "unix:relative"] {
        let result = Client::start(Config { url: url.into(), ..Config::default() }, || ()).err().unwrap().to_string();
        assert!(result.ends_with("expected http(s)://HOST:PORT or unix:/PATH"), "{result}");
    }
}

/// Returns a message with every field set, including the fields that etcd's message format lacks or
/// interprets differently.
fn full_message(kind: MessageType, index: u64) -> Message {
    let mut entry = Entry { index: index + 1, term: 7, sync_log: true, ..Entry::default() };
    (entry.data, entry.context) = ("data".into(), "context of an entry".into());
    let mut message = message(kind, 2, "context");
    (message.term, message.log_term, message.index, message.commit) = (7, 7, index, index);
    (message.commit_term, message.request_snapshot, message.reject_hint) = (6, 1, 2);
    (message.reject, message.deprecated_priority, message.priority) = (true, 3, -4);
    message.set_entries(vec![entry].into());
    let snapshot = message.mut_snapshot();
    snapshot.data = "state".into();
    (snapshot.mut_metadata().index, snapshot.mut_metadata().term) = (index, 7);
    snapshot.mut_metadata().mut_conf_state().voters = vec![1, 2];
    message
}

/// Waits until both nodes are attached, and the streams from member 1 to member 2 are open.
fn await_streams(sender: &TestClient, receiver: &TestClient) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let shared = &sender.client.shared;
        let status = runtime.block_on(shared.api.call(hyper::Method::GET, "/v1/status", ""));
        let status = status.and_then(|json| crate::events::parse(&json)).unwrap_or_default();
        let lanes = &status["peers"][0]["lanes"];
        let is_connected = [sender, receiver].iter().all(|each| *each.client.shared.is_connected.borrow());
        if is_connected && lanes["msgapp"]["attached"] == true && lanes["message"]["attached"] == true {
            return;
        }
        assert!(Instant::now() < deadline, "timed out waiting for streams: {status}");
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
#[ignore = "requires two sidecars; run via RustClientIT"]
fn round_trips_messages_and_snapshots_through_real_sidecars() {
    let env_var = |name| env::var(name).unwrap();
    let (token_file, ca_file) = (Some(env_var("TOKEN_FILE").into()), Some(env_var("CA_FILE").into()));
    let config = Config { cluster: 1, ..Config::default() };
    let sender = Config { url: env_var("SIDECAR_1"), member: 1, token_file, ca_file, ..config.clone() };
    let mut sender = TestClient::with(sender);
    let (listener, separate) = sync_channel(1);
    let receiver =
        TestClient::with(Config { url: env_var("SIDECAR_2"), member: 2, separate_snapshots: Some(listener), ..config });
    await_streams(&sender, &receiver);
    let receive = || loop {
        receiver.woken.recv_timeout(5 * TIMEOUT).expect("timed out waiting for a message");
        if let Some(Envelope { message, .. }) = receiver.client.shared.inbox.take().unwrap().messages.pop() {
            return message;
        }
    };
    let kinds = [MessageType::MsgAppend, MessageType::MsgHeartbeat, MessageType::MsgSnapshot];
    for (index, kind) in (1..).zip(kinds) {
        let message = full_message(kind, index);
        sender.send_until_queued(None, &message);
        assert_eq!(receive(), message);
    }
    sender.expect("snapshot 2 Finish");

    let (snapshot, data) = (full_message(MessageType::MsgSnapshot, 9), vec![b'x'; 3 << 20]);
    sender.client.send_snapshot(&snapshot, &data[..]).unwrap();
    let marked = separate.recv_timeout(TIMEOUT).unwrap();
    assert_eq!((&marked.envelope.message, marked.data_bytes), (&snapshot, 3 << 20));
    let received = receiver.client.receive_snapshot(7, 9, |data| {
        let mut bytes = Vec::new();
        data.read_to_end(&mut bytes).map(|_| bytes)
    });
    assert!(received.unwrap() == data);
    sender.expect("snapshot 2 Finish");

    let take = || loop {
        receiver.woken.recv_timeout(TIMEOUT).expect("timed out waiting for a message");
        if let Some(envelope) = receiver.client.take_arrivals().unwrap().messages.pop() {
            return envelope;
        }
    };
    let mut beat = Envelope { group: u64::MAX, member: 2, message: heartbeat(9, "in a group") };
    sender.client.send_groups([beat.clone()]);
    beat.member = 1;
    assert_eq!(take(), beat);
    for group in [7, 8] {
        let snapshot = Envelope { group, member: 2, message: snapshot.clone() };
        if group == 7 {
            sender.client.send_group_snapshot(&snapshot, "of 7".as_bytes()).unwrap();
        } else {
            fs::write(env_var("SNAPSHOT_SOURCE_DIR") + "/data", "of 8").unwrap();
            sender.client.send_group_snapshot_file(&snapshot, "data").unwrap();
        }
        assert_eq!(separate.recv_timeout(TIMEOUT).unwrap().envelope.group, group);
        sender.expect("snapshot 2 Finish");
    }
    for group in [7, 8] {
        let received = receiver.client.receive_group_snapshot(group, 7, 9, |data| io::read_to_string(data));
        assert_eq!(received.unwrap(), format!("of {group}"));
    }

    // The snapshot is twice the size of either sidecar's heap.
    let mut large = full_message(MessageType::MsgSnapshot, 10);
    large.mut_snapshot().data = (0..251).collect::<Vec<u8>>().repeat((256 << 20) / 251 + 1).into();
    sender.client.send(vec![large.clone()]);
    assert!(receive() == large);
    sender.expect("snapshot 2 Finish");
    // Send another snapshot and wait for its result. If the previous snapshot were reported twice,
    // the duplicate would arrive first.
    sender.client.send(vec![message(MessageType::MsgSnapshot, 9, "to an unknown peer")]);
    sender.expect("snapshot 9 Failure");
}
