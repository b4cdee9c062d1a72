//! Tests the public API against a scripted sidecar, and against real ones.
#![cfg(unix)]

mod fake;
mod faulty_sidecar;
#[allow(clippy::enum_variant_names, dead_code)]
#[path = "../../src/proto.rs"]
#[rustfmt::skip]
mod proto;
#[cfg(feature = "raft-rs")]
mod raft_rs;
#[cfg(feature = "raft-rs")]
mod readme;
#[cfg(all(feature = "raft-rs", feature = "tls"))]
mod real_sidecars;
#[cfg(all(feature = "raft-rs", feature = "testing"))]
mod restarts;
mod session;
#[cfg(feature = "testing")]
mod testing;

use std::time::Duration;

/// Fails a test that would otherwise hang.
async fn soon<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(120), future).await.expect("timed out")
}
