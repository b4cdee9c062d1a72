use std::collections::BTreeMap;
use std::fmt;
use std::io::{Error, Result};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

use futures_util::{Stream, TryStreamExt};
use log::info;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::{EntryPayload, Snapshot, StoredMembership};
use serde::{Deserialize, Serialize};
use tokio::fs::File;
use tokio::io::AsyncReadExt;
use tokio::task::block_in_place;

use crate::{Types, snapshot};

/// A key and its new value.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Put(pub String, pub Arc<str>);

impl fmt::Display for Put {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "put {}", self.0)
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    meta: SnapshotMetaOf<Types>,
    pub keys: BTreeMap<String, Arc<str>>,
}

/// Keeps the state in memory, and its latest snapshot in a file.
#[derive(Clone)]
pub struct Machine {
    path: Arc<Path>,
    state: Arc<Mutex<State>>,
    /// The metadata of the snapshot file. Locked while a file is created or opened.
    saved: Arc<tokio::sync::Mutex<SnapshotMetaOf<Types>>>,
}

impl Machine {
    pub fn open(directory: &Path) -> Result<Machine> {
        let path = directory.join("snapshot");
        let state = if path.try_exists()? { snapshot::load(&path)? } else { State::default() };
        Ok(Machine { path: path.into(), saved: Arc::new(state.meta.clone().into()), state: Arc::new(state.into()) })
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Creates a file for an incoming snapshot. It has no name, so a failed transfer leaves nothing behind.
    pub async fn temporary_file(self) -> Result<File> {
        let (_lock, path) = (self.saved.lock().await, self.path.with_extension("incoming"));
        let file = File::options().read(true).write(true).create(true).truncate(true).mode(0o600).open(&path).await?;
        tokio::fs::remove_file(path).await?;
        Ok(file)
    }

    /// Replaces the snapshot file, unless a newer snapshot was saved concurrently.
    async fn save(&self, state: &State) -> Result<()> {
        let mut saved = self.saved.lock().await;
        if saved.last_log_id < state.meta.last_log_id {
            block_in_place(|| snapshot::save(&self.path, state))?;
            *saved = state.meta.clone();
        }
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = File;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, File>> {
        let state = self.state().clone();
        self.save(&state).await?;
        self.get_current_snapshot().await?.ok_or(Error::other("cannot build a snapshot: no entry has been applied"))
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = File;
    type SnapshotBuilder = Machine;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let meta = self.state().meta.clone();
        Ok((meta.last_log_id, meta.last_membership))
    }

    async fn apply<S: Stream<Item = Result<EntryResponder<Types>>> + Unpin>(&mut self, mut entries: S) -> Result<()> {
        while let Some((entry, responder)) = entries.try_next().await? {
            let State { meta, keys } = &mut *self.state();
            meta.last_log_id = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(Put(key, value)) => drop(keys.insert(key, value)),
                EntryPayload::Membership(members) => {
                    meta.last_membership = StoredMembership::new(meta.last_log_id, members)
                }
            }
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, mut received: File) -> Result<()> {
        let mut data = Vec::new();
        received.read_to_end(&mut data).await?;
        let state = block_in_place(move || snapshot::decode(&data))
            .map_err(|cause| Error::other(format!("cannot install the leader's snapshot: {cause}")))?;
        self.save(&state).await?;
        *self.state() = state;
        info!("restored snapshot {meta}");
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<Types, File>>> {
        let saved = self.saved.lock().await;
        if saved.last_log_id.is_none() {
            return Ok(None);
        }
        // Damage must stop this member, and not the follower that would receive it.
        block_in_place(|| snapshot::verify(&self.path))?;
        Ok(Some(Snapshot { meta: saved.clone(), snapshot: File::open(&self.path).await? }))
    }
}
