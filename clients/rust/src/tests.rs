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
struct Tested {
    client: Client,
    woken: Receiver<()>,
    reports: Vec<String>,
}

impl Tested {
    fn start(fake: &FakeSidecar) -> Tested {
        Tested::with(Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() })
    }

    fn with(config: Config) -> Tested {
        let (wake, woken) = channel();
        let config = Config { log: Logger::root(Printed, slog::o!()), ..config };
        let client = Client::start(config, move || wake.send(()).unwrap_or_default()).unwrap();
        Tested { client, woken, reports: Vec::new() }
    }

    /// Waits for the given message or report, skipping unreachable reports, which can occur at any
    /// time.
    fn expect(&mut self, wanted: &str) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            while !self.reports.is_empty() {
                let report = self.reports.remove(0);
                if report == wanted {
                    return;
                }
                assert!(report.starts_with("unreachable"), "{report}, expected {wanted}");
            }
            let left = deadline.saturating_duration_since(Instant::now());
            self.woken.recv_timeout(left).unwrap_or_else(|_| panic!("no {wanted}"));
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
    fn send_until_taken<'a>(&self, fake: impl Into<Option<&'a FakeSidecar>>, message: &Message) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let before = self.client.dropped();
            self.client.send(vec![message.clone()]);
            if self.client.dropped() == before {
                break;
            }
            assert!(Instant::now() < deadline, "every message is dropped");
            thread::sleep(Duration::from_millis(1));
        }
        if let Some(fake) = fake.into() {
            expect(fake, &format!("message {} {}", message.to, String::from_utf8_lossy(&message.context)));
        }
    }
}

struct Printed;

impl Drain for Printed {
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

fn expect(fake: &FakeSidecar, wanted: &str) {
    let told = fake.told.recv_timeout(TIMEOUT).unwrap_or_else(|_| panic!("no {wanted}"));
    assert!(told == wanted, "{told}, expected {wanted}");
}

#[test]
fn messages_keep_their_order_in_both_directions() {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    tested.send_until_taken(&fake, &heartbeat(3, "first"));
    let large = "x".repeat(1 << 20);
    tested.client.send(vec![heartbeat(3, "second"), heartbeat(3, &large), heartbeat(3, "")]);
    for text in ["second", &large, ""] {
        expect(&fake, &format!("message 3 {text}"));
    }
    fake.write(MESSAGES, [frame(&heartbeat(1, "one")), frame(&heartbeat(1, &large))].concat());
    tested.expect("one");
    tested.expect(&large);
}

#[test]
fn groups_arrive_with_their_member_and_are_told_of_their_drops() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    let message = message(MessageType::MsgPropose, 1, "in a group");
    fake.write(MESSAGES, [b"ENVELOPE", &7u64.to_be_bytes()[..], &11u64.to_be_bytes(), &frame(&message)].concat());
    fake.write(EVENTS, "event: groups-dropped\ndata: {\"peer\": \"b\", \"groups\": [\"8\"]}\n\n");
    let (mut messages, mut dropped) = (Vec::new(), Vec::new());
    while messages.is_empty() || dropped.is_empty() {
        tested.woken.recv_timeout(TIMEOUT).expect("a message and a drop");
        let arrivals = tested.client.take_arrivals().unwrap();
        messages.extend(arrivals.messages);
        dropped.extend(arrivals.dropped);
    }
    assert_eq!(messages, [Envelope { group: 7, member: 11, message }]);
    assert_eq!(dropped, [(11, 8)]);
}

#[test]
fn messages_pass_proposals_that_wait_for_a_leader() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    let config = raft::Config { id: 1, ..raft::Config::default() };
    let storage = MemStorage::new_with_conf_state((vec![1, 3], vec![]));
    let mut node = RawNode::new(&config, storage, &Logger::root(Printed, slog::o!())).unwrap();
    let mut proposal = message(MessageType::MsgPropose, 1, "");
    proposal.set_entries(vec![Entry::default()].into());
    let mut beat = heartbeat(1, "");
    beat.term = 1;

    fake.write(MESSAGES, frame(&proposal));
    tested.woken.recv_timeout(TIMEOUT).unwrap();
    tested.client.deliver(&mut node).unwrap();
    assert!(!node.has_ready(), "{:?}", node.ready());

    fake.write(MESSAGES, frame(&beat));
    tested.woken.recv_timeout(TIMEOUT).unwrap();
    tested.client.deliver(&mut node).unwrap();
    let sent: Vec<_> = node.ready().take_persisted_messages().iter().map(Message::get_msg_type).collect();
    assert_eq!(sent, [MessageType::MsgHeartbeatResponse, MessageType::MsgPropose]);
}

#[test]
fn peers_are_unreachable_when_their_messages_were_in_a_broken_connection() {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    tested.send_until_taken(&fake, &heartbeat(3, "taken"));
    tested.client.shared.inbox.take().unwrap();
    fake.cut(POST);
    tested.expect("unreachable 3");
    tested.send_until_taken(&fake, &heartbeat(3, "again"));
}

#[test]
fn what_is_sent_without_a_sidecar_is_reported() {
    let mut tested = Tested::with(Config { url: "unix:/nowhere".into(), ..Config::default() });
    tested.client.send(vec![heartbeat(3, ""), message(MessageType::MsgSnapshot, 5, "")]);
    assert_eq!(tested.client.dropped(), 2);
    tested.expect("snapshot 5 Failure");
}

/// Runs a scenario that completes a snapshot to member 3, and asserts exactly one report.
fn end_snapshot(end: impl FnOnce(&FakeSidecar, &Tested), status: SnapshotStatus) {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    tested.send_until_taken(&fake, &heartbeat(2, "connected"));
    end(&fake, &tested);
    tested.expect(&format!("snapshot 3 {status:?}"));
    // A duplicate report would arrive before the next snapshot's report.
    fake.write(EVENTS, FINISHED);
    while fake.told.try_recv().is_ok() {}
    tested.send_until_taken(&fake, &heartbeat(2, "connected again"));
    tested.client.send(vec![message(MessageType::MsgSnapshot, 5, "next")]);
    fake.write(EVENTS, FINISHED.replace('3', "5"));
    tested.expect("snapshot 5 Finish");
}

#[test]
fn a_snapshot_as_a_message_ends_once() {
    let snapshot = message(MessageType::MsgSnapshot, 3, "snapshot");
    end_snapshot(
        |fake, tested| {
            tested.send_until_taken(fake, &snapshot);
            fake.write(EVENTS, FINISHED);
        },
        SnapshotStatus::Finish,
    );
    end_snapshot(
        |fake, tested| {
            tested.send_until_taken(fake, &snapshot);
            fake.cut(POST);
        },
        SnapshotStatus::Failure,
    );
}

#[test]
fn a_snapshot_with_data_ends_once() {
    let snapshot = message(MessageType::MsgSnapshot, 3, "snapshot");
    end_snapshot(
        |fake, tested| {
            tested.client.send_snapshot(&snapshot, "contents".as_bytes()).unwrap();
            expect(fake, "snapshot 3 snapshot contents");
            fake.write(EVENTS, FINISHED);
        },
        SnapshotStatus::Finish,
    );
    end_snapshot(
        |fake, tested| {
            *fake.script.snapshot.lock().unwrap() = "503 Service Unavailable";
            let refused = tested.client.send_snapshot(&snapshot, "contents".as_bytes());
            assert!(matches!(refused, Err(Error::Refused { status: 503, .. })), "{refused:?}");
        },
        SnapshotStatus::Failure,
    );
    end_snapshot(
        |fake, tested| {
            tested.client.send_snapshot(&snapshot, "contents".as_bytes()).unwrap();
            fake.cut(EVENTS);
        },
        SnapshotStatus::Failure,
    );
    end_snapshot(
        |_, tested| {
            let failed = tested.client.send_snapshot(&snapshot, "data".as_bytes().chain(Unreadable));
            assert_eq!(failed.unwrap_err().to_string(), "the disk has failed");
        },
        SnapshotStatus::Failure,
    );
}

#[test]
fn a_snapshot_from_a_file_ends_once() {
    end_snapshot(
        |fake, tested| {
            tested.client.send_snapshot_file(&message(MessageType::MsgSnapshot, 3, "snapshot"), "a&b").unwrap();
            expect(fake, "file 3 snapshot and 0 bytes");
            fake.write(EVENTS, FINISHED);
        },
        SnapshotStatus::Finish,
    );
}

#[test]
fn the_rate_of_snapshots_is_set_and_their_progress_is_told() {
    let fake = FakeSidecar::start();
    let (tell, told) = sync_channel(1);
    let config = Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() };
    let tested = Tested::with(Config { snapshot_progress: Some(tell), ..config });
    tested.client.set_snapshot_rate(65536).unwrap();
    expect(&fake, r#"rate {"bytesPerSecond":65536}"#);
    let data = r#"{"peer":"b","state":"sending","phase":"resuming","remainingSeconds":1.5,"retries":{"damaged":2}}"#;
    fake.write(EVENTS, format!("event: snapshot-progress\ndata: {data}\n\n"));
    let progress = told.recv_timeout(TIMEOUT).unwrap();
    assert_eq!((progress.outbound, progress.peer, progress.state.as_str()), (true, 11, "resuming"));
    assert_eq!((progress.remaining, progress.retries["damaged"]), (Some(Duration::from_millis(1500)), 2));
}

#[test]
fn draining_is_reported() {
    let fake = FakeSidecar::start();
    let (draining, reported) = sync_channel(1);
    let config = Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() };
    let _tested = Tested::with(Config { draining: Some(draining), ..config });
    fake.write(EVENTS, "event: draining\ndata: {\"graceSeconds\":5.0}\n\n");
    reported.recv_timeout(TIMEOUT).unwrap();
}

struct Unreadable;

impl Read for Unreadable {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        Err(io::Error::other("the disk has failed"))
    }
}

#[test]
fn received_data_is_deleted_when_all_of_it_was_taken() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    let receive = || tested.client.receive_snapshot(7, 1200, |data| io::read_to_string(data));
    *fake.script.snapshot.lock().unwrap() = "200 OK\r\nContent-Length: 9";
    assert!(matches!(receive(), Err(Error::Io(_))));
    *fake.script.snapshot.lock().unwrap() = "404 Not Found";
    assert!(matches!(receive(), Err(Error::Refused { status: 404, .. })));
    *fake.script.snapshot.lock().unwrap() = "200 OK\r\nContent-Length: 8";
    assert_eq!(receive().unwrap(), "contents");
    expect(&fake, "DELETE /v1/snapshots/7-1200");
}

#[test]
fn peers_are_set_again_when_the_sidecar_was_started_again() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    let urls = |url: &str| vec![url.to_string()];
    tested.client.set_peers([(31, urls("http://127.0.0.1:1"))], [4]);
    let wanted = r#"peers {"peers":{"1f":{"urls":["http://127.0.0.1:1"]}},"removed":["4"]}"#;
    expect(&fake, wanted);
    fake.cut(EVENTS);
    expect(&fake, wanted);
}

#[test]
fn peers_are_retried_and_messages_to_new_peers_wait() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    fake.await_session();
    let mut statuses = fake.script.peer_statuses.lock().unwrap();
    statuses.extend(["500 Internal Server Error", "401 Unauthorized"]);
    let result = tested.client.set_peers([(3, vec![]), (4, vec![])], []);
    tested.client.send(vec![heartbeat(4, "new"), heartbeat(3, "known")]);
    expect(&fake, "message 3 known");
    drop(statuses);
    for _ in 0..3 {
        expect(&fake, r#"peers {"peers":{"3":{"urls":[]},"4":{"urls":[]}},"removed":[]}"#);
    }
    expect(&fake, "message 4 new");
    result.recv_timeout(TIMEOUT).unwrap().unwrap();
}

#[test]
fn invalid_peers_fail_and_the_previous_set_applies() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    tested.client.set_peers([], [7]).recv_timeout(TIMEOUT).unwrap().unwrap();
    fake.script.peer_statuses.lock().unwrap().push_back("400 Bad Request");
    let result = tested.client.set_peers([], [8]).recv_timeout(TIMEOUT).unwrap();
    assert!(matches!(result, Err(Error::Refused { status: 400, .. })), "{result:?}");
    for removed in [7, 8, 7] {
        expect(&fake, &format!(r#"peers {{"peers":{{}},"removed":["{removed}"]}}"#));
    }
}

#[test]
fn heartbeat_overtakes_a_full_queue_of_entries() {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    fake.await_session();
    let gate = fake.script.read_gate.lock().unwrap();
    tested.client.send(vec![message(MessageType::MsgAppend, 3, &"x".repeat(1 << 20)); 40]);
    tested.expect("unreachable 3");
    tested.client.send(vec![heartbeat(3, "urgent")]);
    drop(gate);
    let position = fake.told.iter().take(10).position(|told| told == "message 3 urgent");
    assert!(position.is_some());
}

#[test]
fn end_of_any_request_discards_received_messages() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    for request in [EVENTS, MESSAGES, SNAPSHOTS, POST] {
        fake.await_session();
        tested.client.take_arrivals().unwrap();
        while tested.woken.try_recv().is_ok() {}
        fake.write(MESSAGES, frame(&message(MessageType::MsgPropose, 1, "stale")));
        tested.woken.recv_timeout(TIMEOUT).unwrap();
        fake.cut(request);
        assert_eq!(tested.client.take_arrivals().unwrap().messages, []);
    }
}

#[test]
fn suspension_ends_the_session_without_delivering() {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    fake.expect_reconnect(MESSAGES, |connection| {
        tested.client.shared.inbox.simulate_suspension();
        // The ticker may have closed the connection already.
        drop(connection.write_all(&frame(&heartbeat(1, "stale"))));
    });
    fake.write(MESSAGES, frame(&heartbeat(1, "fresh")));
    tested.expect("fresh");
}

#[test]
fn undecodable_message_is_skipped() {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    fake.write(MESSAGES, [&1u64.to_be_bytes()[..], &[0xff], &frame(&heartbeat(1, "next"))].concat());
    tested.expect("next");
}

#[test]
fn two_snapshots_to_one_replica_get_two_reports() {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    fake.await_session();
    tested.client.send(vec![message(MessageType::MsgSnapshot, 3, ""); 2]);
    fake.write(EVENTS, FINISHED);
    tested.expect("snapshot 3 Finish");
    fake.write(EVENTS, "event: missed\ndata: {\"events\": 1}\n\n");
    tested.expect("snapshot 3 Failure");
}

#[test]
fn large_snapshot_has_its_own_request_and_ends_once() {
    let data = "x".repeat(1 << 20);
    for (counts, status) in [(r#"{"accepted": 1}"#, SnapshotStatus::Finish), ("{}", SnapshotStatus::Failure)] {
        let send = |fake: &FakeSidecar, tested: &Tested| {
            *fake.script.counts.lock().unwrap() = counts;
            tested.client.send(vec![message(MessageType::MsgSnapshot, 3, &data)]);
            expect(fake, &format!("large 3 {data}"));
            if status == SnapshotStatus::Finish {
                fake.write(EVENTS, FINISHED);
            }
        };
        end_snapshot(send, status);
    }
}

fn marked_snapshot() -> Vec<u8> {
    let mut snapshot = message(MessageType::MsgSnapshot, 1, "marked");
    let metadata = snapshot.mut_snapshot().mut_metadata();
    (metadata.term, metadata.index) = (7, 1200);
    [b"SEPARATE", &8u64.to_be_bytes()[..], &frame(&snapshot)].concat()
}

#[test]
fn separate_data_is_deleted_without_opt_in() {
    let fake = FakeSidecar::start();
    let mut tested = Tested::start(&fake);
    fake.write(SNAPSHOTS, [marked_snapshot(), frame(&heartbeat(1, "next"))].concat());
    expect(&fake, "DELETE /v1/snapshots/7-1200");
    tested.expect("next");
}

#[test]
fn separate_data_is_announced_after_opt_in() {
    let fake = FakeSidecar::start();
    let (listener, snapshots) = sync_channel(1);
    let config = Config { url: fake.url.clone(), member: 1, cluster: 2, ..Config::default() };
    let _tested = Tested::with(Config { separate_snapshots: Some(listener), ..config });
    fake.write(MESSAGES_WITH_SEPARATE_DATA, marked_snapshot());
    assert_eq!(snapshots.recv_timeout(TIMEOUT).unwrap().data_bytes, 8);
}

/// Waits for the client to stop and returns the reason.
fn stopped(tested: &Tested) -> Stop {
    loop {
        tested.woken.recv_timeout(TIMEOUT).expect("a reason to stop");
        if let Err(stop) = tested.client.shared.inbox.take() {
            return stop;
        }
    }
}

#[test]
fn a_removed_member_stops() {
    let fake = FakeSidecar::start();
    let tested = Tested::start(&fake);
    let event = "id: 1\nevent: member-removed\ndata: {\"reportedBy\": \"3\", \"reason\": \"gone\"}\n\n";
    fake.write(EVENTS, event);
    let wanted = "this member has been removed from the cluster, as member 3 says: gone";
    assert_eq!(stopped(&tested).to_string(), wanted);
}

#[test]
fn a_node_says_nothing_to_the_sidecar_of_another_member() {
    let fake = FakeSidecar::start();
    let tested = Tested::with(Config { url: fake.url.clone(), member: 5, cluster: 2, ..Config::default() });
    tested.client.set_peers([(3, Vec::new())], []);
    let wanted = " is that of member 1 in cluster 2: expected member 5 in cluster 2";
    let stop = stopped(&tested).to_string();
    assert!(stop.ends_with(wanted), "{stop}");
    assert!(fake.told.try_recv().is_err());
}

#[test]
fn an_address_can_be_a_unix_socket_and_need_a_token() {
    let folder = env::temp_dir().join(format!("rafthttp-{}", process::id()));
    fs::create_dir(&folder).unwrap();
    let fake = FakeSidecar::start_at_socket(&folder.join("socket"), "secret");
    let token_file = folder.join("token");
    fs::write(&token_file, "secret\n").unwrap();
    let config =
        Config { url: fake.url.clone(), member: 1, cluster: 2, token_file: Some(token_file), ..Config::default() };
    Tested::with(config).send_until_taken(&fake, &heartbeat(3, "hello"));
    fs::remove_dir_all(folder).unwrap();
}

#[test]
fn an_address_of_another_form_is_refused() {
    for url in ["", "127.0.0.1:2381", "ftp://a:1", "http://", "http://a:1/v1", "unix:relative"] {
        let refused = Client::start(Config { url: url.into(), ..Config::default() }, || ()).err().unwrap().to_string();
        assert!(refused.ends_with("expected http(s)://HOST:PORT or unix:/PATH"), "{refused}");
    }
}

/// Returns a message with every field set, including those that etcd lacks or uses differently.
fn full(kind: MessageType, index: u64) -> Message {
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
fn await_streams(sender: &Tested, receiver: &Tested) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let shared = &sender.client.shared;
        let status = runtime.block_on(shared.api.ask(hyper::Method::GET, "/v1/status", ""));
        let status = status.and_then(|json| crate::events::parse(&json)).unwrap_or_default();
        let lanes = &status["peers"][0]["lanes"];
        let is_connected = [sender, receiver].iter().all(|each| *each.client.shared.is_connected.borrow());
        if is_connected && lanes["msgapp"]["attached"] == true && lanes["message"]["attached"] == true {
            return;
        }
        assert!(Instant::now() < deadline, "no streams: {status}");
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
#[ignore = "needs two sidecars, which RustClientIT starts"]
fn messages_and_snapshots_arrive_unchanged_between_real_sidecars() {
    let of_test = |name| env::var(name).unwrap();
    let (token_file, ca_file) = (Some(of_test("TOKEN_FILE").into()), Some(of_test("CA_FILE").into()));
    let config = Config { cluster: 1, ..Config::default() };
    let sender = Config { url: of_test("SIDECAR_1"), member: 1, token_file, ca_file, ..config.clone() };
    let mut sender = Tested::with(sender);
    let (listener, separate) = sync_channel(1);
    let receiver =
        Tested::with(Config { url: of_test("SIDECAR_2"), member: 2, separate_snapshots: Some(listener), ..config });
    await_streams(&sender, &receiver);
    let receive = || loop {
        receiver.woken.recv_timeout(5 * TIMEOUT).expect("a message");
        if let Some(Envelope { message, .. }) = receiver.client.shared.inbox.take().unwrap().messages.pop() {
            return message;
        }
    };
    let kinds = [MessageType::MsgAppend, MessageType::MsgHeartbeat, MessageType::MsgSnapshot];
    for (index, kind) in (1..).zip(kinds) {
        let message = full(kind, index);
        sender.send_until_taken(None, &message);
        assert_eq!(receive(), message);
    }
    sender.expect("snapshot 2 Finish");

    let (snapshot, data) = (full(MessageType::MsgSnapshot, 9), vec![b'x'; 3 << 20]);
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
        receiver.woken.recv_timeout(TIMEOUT).expect("a message");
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
            fs::write(of_test("SNAPSHOT_SOURCE_DIR") + "/data", "of 8").unwrap();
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
    let mut large = full(MessageType::MsgSnapshot, 10);
    large.mut_snapshot().data = (0..251).collect::<Vec<u8>>().repeat((256 << 20) / 251 + 1).into();
    sender.client.send(vec![large.clone()]);
    assert!(receive() == large);
    sender.expect("snapshot 2 Finish");
    // A duplicate report would arrive before the next snapshot's report.
    sender.client.send(vec![message(MessageType::MsgSnapshot, 9, "to an unknown peer")]);
    sender.expect("snapshot 9 Failure");
}
