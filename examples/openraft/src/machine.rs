use std::collections::BTreeMap;
use std::io::{BufReader, Error, Result};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::{fmt, fs};

use futures_util::{Stream, TryStreamExt};
use log::info;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::{EntryPayload, Snapshot, StoredMembership};
use serde::{Deserialize, Serialize};
use tokio::fs::File;
use tokio::task::block_in_place;

use crate::{Types, record};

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

fn load(file: fs::File) -> Result<State> {
    block_in_place(|| rmp_serde::from_read(BufReader::new(file)).map_err(Error::other))
}

impl Machine {
    pub fn open(directory: &Path) -> Result<Machine> {
        let path = directory.join("snapshot");
        let state = if path.try_exists()? { load(fs::File::open(&path)?)? } else { State::default() };
        Ok(Machine { path: path.into(), saved: Arc::new(state.meta.clone().into()), state: Arc::new(state.into()) })
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Creates a file for an incoming snapshot. It has no name, so a failed transfer leaves nothing behind.
    pub async fn temporary_file(self) -> Result<File> {
        let (_lock, path) = (self.saved.lock().await, self.path.with_extension("incoming"));
        let file = File::options().read(true).write(true).create(true).truncate(true).open(&path).await?;
        tokio::fs::remove_file(path).await?;
        Ok(file)
    }

    /// Replaces the snapshot file, unless a newer snapshot was saved concurrently.
    async fn save(&self, state: &State) -> Result<()> {
        let mut saved = self.saved.lock().await;
        if saved.last_log_id < state.meta.last_log_id {
            let write = |file: &mut _| rmp_serde::encode::write(file, state).map_err(Error::other);
            block_in_place(|| record::replace_file(&self.path, write))?;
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

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, snapshot: File) -> Result<()> {
        let state = load(snapshot.into_std().await)?;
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
        Ok(Some(Snapshot { meta: saved.clone(), snapshot: File::open(&self.path).await? }))
    }
}
