//! The core, against a scripted sidecar.

use std::time::Duration;

use rafthttp_sidecar::{Client, Config, Error, Event, Events, Message, Peer, Priority, Snapshot};
use tokio::io;
use tokio::task::JoinHandle;

use crate::fake::{Connection, In, Out, Sidecar, WELCOME, result};
use crate::proto::goodbye::Reason;
use crate::proto::member::Status;
use crate::proto::{Goodbye, Membership, Ping, RaftMessage, SnapshotOffer};
use crate::soon;

async fn connect() -> (Sidecar, Connection, Client, Events) {
    let (sidecar, config) = Sidecar::start().await;
    let (client, mut events) = Client::start(config).unwrap();
    let (session, _) = sidecar.session().await;
    assert!(matches!(next(&mut events).await, Event::Connected));
    (sidecar, session, client, events)
}

async fn next(events: &mut Events) -> Event {
    soon(events.recv()).await.unwrap()
}

async fn expect_loss(events: &mut Events, groups: &[u64], reason: &str) {
    let Event::Loss(loss) = next(events).await else { panic!("expected a loss") };
    assert_eq!((loss.member, &loss.groups[..], &loss.reason[..]), (2, groups, reason));
}

fn message(group: u64, bytes: usize) -> Message {
    Message { member: 2, group, raftpb: vec![0; bytes].into() }
}

fn incoming(group: u64, bytes: usize) -> Out {
    Out::Message(RaftMessage { member: 2, group, raftpb: vec![0; bytes].into() })
}

fn offer() -> Out {
    let message = Some(RaftMessage { member: 2, ..RaftMessage::default() });
    Out::SnapshotOffer(SnapshotOffer { message, ..SnapshotOffer::default() })
}

async fn groups_until_closed(mut session: Connection) -> Vec<u64> {
    let mut groups = Vec::new();
    while let Some(In::Message(message)) = session.read().await {
        groups.push(message.group);
    }
    groups
}

fn statuses(membership: &Membership) -> Vec<(u64, Status)> {
    membership.members.iter().map(|member| (member.id, member.status())).collect()
}

fn upload_forever(client: &Client) -> JoinHandle<Result<(), Error>> {
    let client = client.clone();
    tokio::spawn(async move { client.send_snapshot(Snapshot::default(), io::repeat(7)).await })
}

#[tokio::test]
async fn rejects_invalid_urls() {
    for url in ["", "localhost:1", "http://host", "http://:1", "ftp://host:1", "unix:", "https://host:1"] {
        assert!(matches!(Client::start(Config::new(url, 1, 1)), Err(Error::Config(_))), "{url}");
    }
}

#[tokio::test]
async fn pings_while_idle() {
    let (_sidecar, mut session, _client, _events) = connect().await;
    for _ in 0..3 {
        assert_eq!(session.read_any().await, Some(In::Ping(Ping {})));
        session.write(Out::Ping(Ping {})).await;
    }
}

#[tokio::test]
async fn flushes_urgent_messages_first_when_closing() {
    let (_sidecar, session, client, mut events) = connect().await;
    assert_eq!(client.max_message_bytes(), Some(1000));
    for (group, priority) in (1..).zip([Priority::Bulk, Priority::Urgent, Priority::Bulk, Priority::Urgent]) {
        client.send(message(group, 100_000), priority);
    }
    assert_eq!(tokio::join!(client.close(), groups_until_closed(session)).1, [2, 4, 1, 3]);
    assert!(matches!(events.recv().await, Err(Error::Closed)));
}

#[tokio::test]
async fn reports_full_queue_but_accepts_any_size_when_empty() {
    let (_sidecar, _session, client, mut events) = connect().await;
    client.send(message(1, 33 << 20), Priority::Bulk);
    client.send(message(2, 1), Priority::Bulk);
    (3..20_000).for_each(|group| client.send(message(group, 40), Priority::Urgent));
    expect_loss(&mut events, &[2], "queue_full").await;
}

#[tokio::test]
async fn queues_one_tick_of_heartbeats() {
    let (_sidecar, _session, client, mut events) = connect().await;
    // The runtime has one thread, so nothing is written until all are queued.
    (2..100_002).for_each(|group| client.send(message(group, 75), Priority::Urgent));
    client.send(message(1, 16 << 20), Priority::Urgent);
    expect_loss(&mut events, &[1], "queue_full").await;
}

#[tokio::test]
async fn reports_recipients_and_later_messages_when_session_ends() {
    let (_sidecar, session, client, mut events) = connect().await;
    client.send(message(5, 1), Priority::Urgent);
    drop(session);
    assert!(matches!(next(&mut events).await, Event::Disconnected));
    expect_loss(&mut events, &[], "no_session").await;
    client.send(message(5, 1), Priority::Urgent);
    expect_loss(&mut events, &[5], "no_session").await;
}

#[tokio::test]
async fn delivers_in_order_beyond_inbox_capacity() {
    let (_sidecar, mut session, _client, mut events) = connect().await;
    let write = async {
        for group in 0..40 {
            session.write(incoming(group, 1 << 20)).await;
        }
    };
    let read = async {
        for group in 0..40 {
            assert!(matches!(next(&mut events).await, Event::Message(received) if received == message(group, 1 << 20)));
        }
    };
    tokio::join!(write, read);
}

#[tokio::test]
async fn discards_received_messages_after_suspension() {
    let (_sidecar, mut session, client, mut events) = connect().await;
    let changed = client.forget_peer(3);
    session.write(incoming(1, 1)).await;
    session.write(Out::MembershipResult(result(""))).await;
    changed.await.unwrap(); // The message is in the inbox now.
    std::thread::sleep(Duration::from_secs(4));
    assert!(matches!(next(&mut events).await, Event::Disconnected));
}

#[tokio::test]
async fn discards_received_messages_after_suspension_during_handshake() {
    let (sidecar, config) = Sidecar::start().await;
    let (_client, mut events) = Client::start(config).unwrap();
    let (mut session, _) = sidecar.session().await;
    session.write(incoming(1, 1)).await;
    std::thread::sleep(Duration::from_secs(4));
    assert!(matches!(next(&mut events).await, Event::Connected));
    assert!(matches!(next(&mut events).await, Event::Disconnected));
}

#[tokio::test]
async fn sends_whole_membership_on_each_change_and_in_each_hello() {
    let (sidecar, config) = Sidecar::start().await;
    let (client, _events) = Client::start(config.peers([Peer::new(2, ["http://b:1"])], [9])).unwrap();
    let (mut session, In::Hello(hello)) = sidecar.accept().await else { panic!("expected a Hello") };
    assert_eq!(statuses(&hello.membership.unwrap()), [(2, Status::Voter), (9, Status::Removed)]);

    let added = client.add_peer(Peer::new(3, ["invalid"]).learner(true));
    session.write(WELCOME).await;
    let Some(In::Membership(membership)) = session.read().await else { panic!("expected a Membership") };
    assert_eq!(statuses(&membership), [(2, Status::Voter), (3, Status::Learner), (9, Status::Removed)]);
    session.write(Out::MembershipResult(result(""))).await;
    session.write(Out::MembershipResult(result("invalid URL"))).await;
    assert!(matches!(soon(added).await, Err(Error::Rejected(error)) if error == "invalid URL"));

    let forgotten = client.forget_peer(3);
    drop(session);
    let (mut session, hello) = sidecar.session().await;
    let membership = hello.membership.unwrap();
    assert!(membership.complete);
    assert_eq!(statuses(&membership), [(2, Status::Voter), (3, Status::Forgotten), (9, Status::Removed)]);
    session.write(Out::MembershipResult(result(""))).await;
    soon(forgotten).await.unwrap();
}

#[tokio::test]
async fn stops_only_when_goodbye_is_final() {
    for reason in [Reason::Removed, Reason::WrongMember] {
        let (sidecar, mut session, client, mut events) = connect().await;
        let goodbye = |reason: Reason| Out::Goodbye(Goodbye { reason: reason.into(), detail: String::new() });
        session.write(goodbye(Reason::Replaced)).await;
        let (mut session, _) = sidecar.accept().await;
        let pending = client.remove_peer(2);
        session.write(goodbye(reason)).await;
        for error in [soon(pending).await.err(), events.recv().await.err(), client.connected().await.err()] {
            let is_removed = matches!(error, Some(Error::Removed(_)));
            assert!(if reason == Reason::Removed { is_removed } else { matches!(error, Some(Error::WrongMember(_))) });
        }
    }
}

#[tokio::test]
async fn starts_no_snapshot_before_membership_result() {
    let (sidecar, _session, client, _events) = connect().await;
    client.add_peer(Peer::new(2, ["http://b:1"]));
    let upload = upload_forever(&client);
    // The session times out, so the next connection is the next session unless the upload has started.
    let _next = sidecar.session().await;
    assert!(matches!(upload.await.unwrap(), Err(Error::Disconnected)));
}

#[tokio::test]
async fn queues_surplus_snapshots_without_delaying_other_members() {
    let (sidecar, mut session, client, _events) = connect().await;
    let upload = |member| {
        let snapshot = Snapshot { message: Message { member, ..Message::default() }, ..Snapshot::default() };
        let client = client.clone();
        tokio::spawn(async move { client.send_snapshot(snapshot, io::empty()).await });
    };
    let mut accept = async || {
        session.write(Out::Ping(Ping {})).await;
        let (transfer, In::SendSnapshot(request)) = sidecar.accept().await else { panic!("expected a snapshot") };
        assert!(request.report_progress);
        (transfer, request.message.unwrap().member)
    };
    let mut transfers = Vec::new();
    for _ in 0..32 {
        upload(2);
        transfers.push(accept().await.0);
    }

    upload(2);
    upload(3);
    assert_eq!(accept().await.1, 3);
    transfers[0].write(Out::Result(result(""))).await;
    let (_transfer, member) = accept().await;
    assert_eq!(member, 2);

    // A snapshot that waits for the recipient's node is no longer a transfer.
    upload(2);
    transfers[1].write(Out::Waiting(Default::default())).await;
    assert_eq!(accept().await.1, 2);
}

#[tokio::test]
async fn cancels_snapshot_when_future_is_dropped() {
    let (sidecar, _session, client, _events) = connect().await;
    let upload = upload_forever(&client);
    let (mut transfer, _) = sidecar.accept().await;
    transfer.write(Out::Ready(Default::default())).await;
    upload.abort();
    while let Some(frame) = transfer.read().await {
        assert!(matches!(frame, In::Chunk(_)));
    }
    assert!(client.is_connected());
}

#[tokio::test]
async fn returns_snapshot_failure_before_end_of_data() {
    let (sidecar, _session, client, _events) = connect().await;
    let upload = upload_forever(&client);
    let (mut transfer, _) = sidecar.accept().await;
    transfer.write(Out::Ready(Default::default())).await;
    transfer.write(Out::Result(result("too large"))).await;
    assert!(matches!(soon(upload).await.unwrap(), Err(Error::Rejected(error)) if error == "too large"));
}

#[tokio::test]
async fn sends_no_snapshot_data_before_sidecar_is_ready() {
    let (sidecar, _session, client, _events) = connect().await;
    let _upload = upload_forever(&client);
    let (mut transfer, _) = sidecar.accept().await;
    transfer.write(Out::Result(result("peer is down"))).await;
    assert_eq!(transfer.read().await, None);
}

#[tokio::test]
async fn reads_snapshots_in_order_when_total_has_room() {
    let (sidecar, config) = Sidecar::start().await;
    let (_client, mut events) = Client::start(config.snapshot_memory_bytes(10 << 10)).unwrap();
    let (mut session, _) = sidecar.session().await;
    assert!(matches!(next(&mut events).await, Event::Connected));
    let mut fetch = async |size: usize| {
        let message = Some(RaftMessage { member: 2, ..RaftMessage::default() });
        session.write(Out::SnapshotOffer(SnapshotOffer { message, size: size as u64, ..Default::default() })).await;
        let Event::Snapshot(offer) = next(&mut events).await else { panic!("expected an offer") };
        let (download, (mut transfer, _)) = tokio::join!(offer.fetch(), sidecar.accept());
        transfer.write(Out::Chunk(vec![0; size].into())).await;
        transfer.write(Out::End(Default::default())).await;
        (download.unwrap(), transfer)
    };
    let (mut first, _first) = fetch(6 << 10).await;
    let (mut oversized, _oversized) = fetch(11 << 10).await;
    let (mut small, _small) = fetch(1).await;
    let (mut empty, _empty) = fetch(0).await;
    let a_while = Duration::from_millis(50);

    first.read_to_end().await.unwrap();
    let (mut reading_oversized, mut reading_small) = (Box::pin(oversized.read_to_end()), Box::pin(small.read_to_end()));
    assert!(tokio::time::timeout(a_while, &mut reading_oversized).await.is_err());
    assert!(tokio::time::timeout(a_while, &mut reading_small).await.is_err());
    assert!(soon(empty.read_to_end()).await.unwrap().is_empty());

    drop(first);
    assert_eq!(soon(reading_oversized).await.unwrap().len(), 11 << 10);
    assert!(tokio::time::timeout(a_while, &mut reading_small).await.is_err());
    drop(oversized);
    assert_eq!(soon(reading_small).await.unwrap().len(), 1);
}

#[tokio::test]
async fn ignores_surplus_offers() {
    let (_sidecar, mut session, _client, mut events) = connect().await;
    let mut held = Vec::new();
    for _ in 0..512 {
        session.write(offer()).await;
        held.push(next(&mut events).await);
    }
    session.write(offer()).await;
    session.write(incoming(0, 1)).await;
    assert!(matches!(next(&mut events).await, Event::Message(_)));
    held.pop();
    session.write(offer()).await;
    assert!(matches!(next(&mut events).await, Event::Snapshot(_)));
}

#[tokio::test]
async fn ends_all_pending_calls_when_closed_while_sidecar_is_frozen() {
    let (sidecar, mut session, client, mut events) = connect().await;
    let upload = upload_forever(&client);
    let _upload = sidecar.accept().await;
    session.write(offer()).await;
    let Event::Snapshot(offer) = next(&mut events).await else { panic!("expected an offer") };
    let (download, _download) = tokio::join!(offer.fetch(), sidecar.accept());
    let mut download = download.unwrap();
    client.send(message(0, 16 << 20), Priority::Bulk);
    let changed = client.forget_peer(3);

    let ((), chunk, upload, changed) =
        soon(async { tokio::join!(client.close(), download.chunk(), upload, changed) }).await;
    assert!(chunk.is_err() && upload.unwrap().is_err() && changed.is_err());
}
