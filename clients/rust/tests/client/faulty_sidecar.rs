//! The cases that all clients share. Their file describes the steps.

use std::time::Instant;

use rafthttp_sidecar::{Client, Event, Events, Offer, Result};
use tokio::io::AsyncWriteExt;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

use crate::fake::{Connection, In, Sidecar};
use crate::soon;

#[tokio::test]
async fn passes_shared_cases() {
    let lines = include_str!("../../../protocol/faulty-sidecar.txt").lines().filter(|line| !line.starts_with('#'));
    let text = lines.collect::<Vec<_>>().join("\n");
    let (names, cases) = text.split_once("\n\n").unwrap();
    let names = names.lines().chain(["STREAMING_CALL Download::chunk"]).map(|line| line.split_once(' ').unwrap());
    let cases = names.fold(cases.to_owned(), |cases, (name, value)| cases.replace(name, value));
    let (cases, recovery) = cases.rsplit_once("\n\n").unwrap();
    for case in cases.split("\n\n") {
        let (name, steps) = case.split_once('\n').unwrap();
        println!("{name}");
        play(steps.lines().chain(["shutdown all"]).chain(recovery.lines())).await;
    }
}

async fn play(steps: impl Iterator<Item = &str>) {
    let (start, (sidecar, config), (node, mut delivered)) =
        (Instant::now(), Sidecar::start().await, unbounded_channel());
    let (_client, events) = Client::start(config).unwrap();
    let node = tokio::spawn(run_node(events, node));
    let mut connections = Vec::<Connection>::new();
    for line in steps {
        println!("  {line}");
        match (line.split_once(' ').unwrap_or((line, "")), connections.last_mut()) {
            (("accept", _), _) => connections.push(sidecar.accept().await.0),
            (("respond", text), _) => connections.push(sidecar.respond(&text.replace('|', "\r\n")).await),
            (("send", hex), Some(latest)) => {
                let hex = hex.replace(' ', "");
                let bytes = (0..hex.len()).step_by(2).map(|i| u8::from_str_radix(&hex[i..i + 2], 16).unwrap());
                latest.0.write_all(&bytes.collect::<Vec<_>>()).await.unwrap();
            }
            (("shutdown", ""), Some(latest)) => latest.0.shutdown().await.unwrap(),
            (("shutdown", "all"), _) => {
                for connection in &mut connections {
                    let _ = connection.0.shutdown().await; // Fails if the client has reset the connection.
                }
            }
            (("dropped", _), Some(latest)) => assert!(soon(latest.0.write_all(&vec![b'x'; 32 << 20])).await.is_err()),
            (("delivered", event), _) => assert_eq!(soon(delivered.recv()).await.unwrap(), event),
            ((step @ ("accepted" | "rejected"), text), Some(latest)) => {
                let Some(In::Result(result)) = latest.read().await else { panic!("expected a Result") };
                assert!(result.error.is_empty() == (step == "accepted") && result.error.contains(text), "{result:?}");
            }
            (("elapsed", millis), _) => assert!(start.elapsed().as_millis() >= millis.parse().unwrap()),
            _ => panic!("unknown step"),
        }
    }
    node.abort();
}

async fn run_node(mut events: Events, delivered: UnboundedSender<String>) {
    loop {
        match events.recv().await.unwrap() {
            Event::Message(message) => delivered.send(format!("message from {}", message.member)).unwrap(),
            Event::Down(member) => delivered.send(format!("down {member}")).unwrap(),
            Event::Snapshot(offer) => drop(tokio::spawn(receive(offer, delivered.clone()))),
            _ => {}
        }
    }
}

async fn receive(offer: Offer, delivered: UnboundedSender<String>) -> Result<()> {
    let mut download = offer.fetch().await?;
    match download.read_to_end().await {
        Ok(data) => delivered.send(format!("snapshot of {}", data.len())).unwrap(),
        Err(error) => return download.reject(&error.to_string()).await,
    }
    download.accept().await
}
