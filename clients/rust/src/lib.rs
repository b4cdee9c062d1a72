//! Connects a [raft-rs](raft) node to its peers through a rafthttp sidecar, a separate process that
//! usually runs on the same machine.
//!
//! A [`RawNode`] is owned by one thread. The client queues incoming messages and wakes that thread
//! through a callback, which typically writes to the thread's event channel. The thread then calls
//! [`Client::deliver`] to step the messages into the node:
//!
//! ```no_run
//! use rafthttp_sidecar::{Client, Config};
//! use raft::{storage::MemStorage, RawNode};
//! use std::sync::mpsc::{channel, RecvTimeoutError::Timeout};
//! use std::time::Duration;
//!
//! enum Event {
//!     Arrived, // Add other events here, such as client requests.
//! }
//!
//! fn run(mut node: RawNode<MemStorage>) -> Result<(), Box<dyn std::error::Error>> {
//!     let (events, inbox) = channel();
//!     let config = Config { member: node.raft.id, cluster: 1, ..Config::default() };
//!     let client = Client::start(config, move || drop(events.send(Event::Arrived)))?;
//!     loop {
//!         match inbox.recv_timeout(Duration::from_millis(100)) {
//!             Ok(Event::Arrived) => client.deliver(&mut node)?,
//!             Err(Timeout) => drop(node.tick()), // See examples/rust-raft for accurate tick timing.
//!             Err(error) => return Err(error.into()),
//!         }
//!         if node.has_ready() {
//!             let mut ready = node.ready();
//!             client.send(ready.take_messages());
//!             // Persist ready.entries() and ready.hs() here.
//!             client.send(ready.take_persisted_messages());
//!             client.send(node.advance(ready).take_messages());
//!         }
//!     }
//! }
//! ```
//!
//! Multi-group nodes use [`Client::send_groups`] and [`Client::take_arrivals`] instead.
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
