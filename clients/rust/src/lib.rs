//! Connects a node of [raft-rs](raft) to its peers through a rafthttp sidecar, which is another process, usually on the same
//! machine.
//!
//! A [`RawNode`] belongs to one thread. What arrives for it waits in the client, which wakes that thread by a function, for
//! example through the channel that the thread reads anyway. [`Client::deliver`] then gives the node what has arrived:
//!
//! ```no_run
//! use rafthttp_sidecar::{Client, Config};
//! use raft::{storage::MemStorage, RawNode};
//! use std::sync::mpsc::{channel, RecvTimeoutError::Timeout};
//! use std::time::Duration;
//!
//! enum Event {
//!     Arrived, // and others, such as a request of a user
//! }
//!
//! fn run(mut node: RawNode<MemStorage>) -> Result<(), Box<dyn std::error::Error>> {
//!     let (events, inbox) = channel();
//!     let config = Config { member: node.raft.id, cluster: 1, ..Config::default() };
//!     let client = Client::start(config, move || drop(events.send(Event::Arrived)))?;
//!     loop {
//!         match inbox.recv_timeout(Duration::from_millis(100)) {
//!             Ok(Event::Arrived) => client.deliver(&mut node)?,
//!             Err(Timeout) => drop(node.tick()), // See examples/rust-raft for a clock that is right.
//!             Err(ended) => return Err(ended.into()),
//!         }
//!         if node.has_ready() {
//!             let mut ready = node.ready();
//!             client.send(ready.take_messages());
//!             // Store ready.entries() and ready.hs(), and then:
//!             client.send(ready.take_persisted_messages());
//!             client.send(node.advance(ready).take_messages());
//!         }
//!     }
//! }
//! ```
//!
//! A node with many groups uses [`Client::send_groups`] and [`Client::take_arrivals`] instead.
#![warn(missing_docs)]

mod api;
mod client;
mod config;
mod dialer;
mod envelope;
mod error;
mod events;
mod fair_queue;
#[cfg(all(test, unix))]
mod fake_sidecar;
mod frame;
mod inbox;
mod outbox;
mod peers;
mod progress;
mod session;
mod snapshot;
#[cfg(all(test, unix))]
mod tests;
mod throttled_log;
#[cfg(feature = "tls")]
mod tls;

pub use crate::client::Client;
pub use crate::config::Config;
pub use crate::envelope::{Address, Arrivals, Envelope, SeparateSnapshot};
pub use crate::error::{Error, Stop};
pub use crate::progress::SnapshotProgress;
