//! A log and a state machine in memory. The state consists only of the last applied entry and the membership.

use std::collections::BTreeMap;
use std::io::{Cursor, Result};
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use futures_util::{Stream, TryStreamExt};
use openraft::entry::RaftEntry;
use openraft::storage::*;
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::{LogIdOptionExt, StoredMembership};

use crate::Types;

pub type Data = Cursor<Vec<u8>>;

#[derive(Default)]
pub struct State<C: Types> {
    vote: Option<VoteOf<C>>,
    purged: Option<LogIdOf<C>>,
    entries: BTreeMap<u64, EntryOf<C>>,
    applied: SnapshotMetaOf<C>,
    pub snapshot: Option<SnapshotOf<C, Data>>,
}

#[derive(Clone, Default)]
pub struct Memory<C: Types> {
    state: Arc<Mutex<State<C>>>,
    /// Holding this lock stalls the state machine.
    pub stall: Arc<tokio::sync::Mutex<()>>,
}

impl<C: Types> Memory<C> {
    pub fn state(&self) -> MutexGuard<'_, State<C>> {
        self.state.lock().unwrap()
    }
}

impl<C: Types> RaftLogReader<C> for Memory<C> {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Vec<C::Entry>> {
        Ok(self.state().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<C>>> {
        Ok(self.state().vote.clone())
    }
}

impl<C: Types> RaftLogStorage<C> for Memory<C> {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<C>> {
        let state = self.state();
        let last_log_id = state.entries.values().next_back().map(|entry| entry.log_id()).or(state.purged.clone());
        Ok(LogState { last_purged_log_id: state.purged.clone(), last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> Result<()> {
        self.state().vote = Some(vote.clone());
        Ok(())
    }

    async fn append<I: IntoIterator<Item = C::Entry>>(&mut self, entries: I, flushed: IOFlushed<C>) -> Result<()> {
        self.state().entries.extend(entries.into_iter().map(|entry| (entry.index(), entry)));
        flushed.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> Result<()> {
        self.state().entries.retain(|index, _| *index < last.next_index());
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<C>) -> Result<()> {
        self.state().entries.retain(|index, _| *index > last.index);
        self.state().purged = Some(last);
        Ok(())
    }
}

impl<C: Types> RaftSnapshotBuilder<C> for Memory<C> {
    type SnapshotData = Data;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<C, Data>> {
        let meta = self.state().applied.clone();
        Ok(self.state().snapshot.insert(Snapshot { meta, snapshot: Data::default() }).clone())
    }
}

impl<C: Types> RaftStateMachine<C> for Memory<C> {
    type SnapshotData = Data;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>)> {
        let applied = self.state().applied.clone();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<S: Stream<Item = Result<EntryResponder<C>>> + Unpin>(&mut self, mut entries: S) -> Result<()> {
        drop(self.stall.lock().await);
        while let Some((entry, responder)) = entries.try_next().await? {
            self.state().applied.last_log_id = Some(entry.log_id());
            if let Some(membership) = entry.get_membership() {
                self.state().applied.last_membership = StoredMembership::new(Some(entry.log_id()), membership);
            }
            if let Some(responder) = responder {
                responder.send(String::new());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<C>, snapshot: Data) -> Result<()> {
        drop(self.stall.lock().await);
        self.state().applied = meta.clone();
        self.state().snapshot = Some(Snapshot { meta: meta.clone(), snapshot });
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<C, Data>>> {
        Ok(self.state().snapshot.clone())
    }
}
