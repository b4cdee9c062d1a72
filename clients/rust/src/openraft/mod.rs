//! The network for [openraft](https://docs.rs/openraft) 0.10, for a node with one Raft group.
//!
//! ```no_run
//! # use std::{error::Error, io::Cursor, sync::Arc};
//! # use openraft::Raft;
//! # use openraft::storage::{RaftLogStorage, RaftStateMachine};
//! # openraft::declare_raft_types!(Types);
//! # async fn run(
//! #     config: Arc<openraft::Config>,
//! #     log: impl RaftLogStorage<Types>,
//! #     machine: impl RaftStateMachine<Types, SnapshotData = Cursor<Vec<u8>>>,
//! # ) -> Result<(), Box<dyn Error>> {
//! use rafthttp_sidecar::{Config, openraft::Network};
//!
//! let (network, server) = Network::start(Config::new("http://127.0.0.1:2381", 1, 1))?;
//! let raft = Raft::new(1, config, network, log, machine).await?;
//! let serving = tokio::spawn(server.serve(raft.clone(), || async { Ok(Cursor::default()) }, drop));
//! # Ok(serving.await??)
//! # }
//! ```

mod calls;
mod network;
mod peers;
mod pipeline;
mod server;
mod types;
mod wire;

pub use network::{Connection, Network};
pub use server::{Event, Forwarded, Server};
pub use types::{LogTerm, MemberId, PeerUrl, SnapshotData, TypeConfig};
