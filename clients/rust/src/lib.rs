#![cfg_attr(feature = "raft-rs", doc = include_str!("../README.md"))]
#![cfg_attr(not(feature = "raft-rs"), doc = "Connects a Raft node to its peers through a rafthttp sidecar.")]
#![forbid(unsafe_code)]
#![warn(missing_debug_implementations, missing_docs, unreachable_pub)]

mod client;
mod config;
mod connection;
mod error;
mod event;
mod memory;
#[cfg(feature = "openraft")]
pub mod openraft;
mod peer;
#[allow(unreachable_pub, clippy::enum_variant_names, dead_code)]
#[rustfmt::skip]
mod proto;
mod queue;
#[cfg(feature = "raft-rs")]
pub mod raft_rs;
mod session;
mod snapshot;
mod state;
mod system;
#[cfg(feature = "testing")]
pub mod testing;
mod throttle;
#[cfg(feature = "tls")]
mod tls;

#[cfg(feature = "tls")]
pub use tokio_rustls::rustls;

pub use crate::client::{Client, Events, MembershipChange};
pub use crate::config::Config;
pub use crate::error::{Error, Result};
pub use crate::event::{Event, Loss, Message, Priority};
pub use crate::peer::{Dialect, Peer};
pub use crate::snapshot::{Download, Offer, Snapshot};
