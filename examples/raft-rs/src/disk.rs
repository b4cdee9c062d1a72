use std::io;
use std::path::Path;

use protobuf::Message as _;
use raft::eraftpb::{Entry, HardState, Message, Snapshot};
use raft::{Error, GetEntriesContext as Context, RaftState, Storage, StorageError};

use crate::Result;
use crate::record::{RecordFile, create_directory};

/// Persists the Raft state in one file. Each record is a `Message`, which stores the new entries in
/// `entries` and the hard state in `context`. The first record may also contain a snapshot.
pub struct Disk {
    file: RecordFile,
    state: HardState,
    snapshot: Snapshot,
    /// The log. The first entry is a placeholder: only its index and term are used.
    entries: Vec<Entry>,
}

impl Disk {
    /// Loads or creates the log file. Fails if the file is damaged.
    pub fn open(dir: &str) -> Result<Disk> {
        create_directory(Path::new(dir))?;
        let (mut state, mut snapshot, mut entries) =
            (HardState::default(), Snapshot::default(), vec![Entry::default()]);
        let file = RecordFile::open(&Path::new(dir).join("log"), |content| {
            let mut record = Message::parse_from_bytes(content).map_err(io::Error::other)?;
            state = HardState::parse_from_bytes(&record.context).map_err(io::Error::other)?;
            if !record.get_snapshot().is_empty() {
                snapshot = record.take_snapshot();
                entries.clear();
            }
            append(&mut entries, &record.entries);
            Ok(())
        })?;
        Ok(Disk { file, state, snapshot, entries })
    }

    /// Persists new entries and, if given, a new hard state.
    pub fn write(&mut self, state: Option<&HardState>, entries: &[Entry]) -> Result<()> {
        self.state = state.unwrap_or(&self.state).clone();
        append(&mut self.entries, entries);
        self.file.append(&record(&self.state, entries, Snapshot::default())?)?;
        Ok(self.file.sync()?)
    }

    /// Rewrites the file so that it contains the snapshot and all later entries. Up to `kept`
    /// entries before the snapshot index are also retained.
    pub fn compact(&mut self, snapshot: Snapshot, kept: u64) -> Result<()> {
        let (index, term) = (snapshot.get_metadata().index, snapshot.get_metadata().term);
        if self.term(index) != Ok(term) {
            // The snapshot is from the leader and supersedes the local log.
            self.entries = vec![Entry { index, term, ..Entry::default() }];
        }
        self.entries.retain(|entry| entry.index + kept >= index);
        (self.state.term, self.state.commit) = (self.state.term.max(term), self.state.commit.max(index));
        self.snapshot = snapshot;
        Ok(self.file.compact(&record(&self.state, &self.entries, self.snapshot.clone())?)?)
    }
}

/// Appends entries, replacing any existing entries from the same index onward.
fn append(log: &mut Vec<Entry>, entries: &[Entry]) {
    log.retain(|old| entries.first().is_none_or(|new| old.index < new.index));
    log.extend_from_slice(entries);
}

fn record(state: &HardState, entries: &[Entry], snapshot: Snapshot) -> Result<Vec<u8>> {
    let mut record = Message { context: state.write_to_bytes()?.into(), ..Message::default() };
    record.set_entries(entries.to_vec().into());
    record.set_snapshot(snapshot);
    Ok(record.write_to_bytes()?)
}

impl Storage for Disk {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.state.clone(), self.snapshot.get_metadata().get_conf_state().clone()))
    }

    fn entries(&self, low: u64, high: u64, max: impl Into<Option<u64>>, _: Context) -> raft::Result<Vec<Entry>> {
        let first = self.entries[0].index;
        if low <= first {
            return Err(Error::Store(StorageError::Compacted));
        }
        let mut entries = self.entries[(low - first) as usize..(high - first) as usize].to_vec();
        raft::util::limit_size(&mut entries, max.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        let offset = index.checked_sub(self.entries[0].index).ok_or(Error::Store(StorageError::Compacted))?;
        self.entries.get(offset as usize).map(|entry| entry.term).ok_or(Error::Store(StorageError::Unavailable))
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.entries[0].index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.entries[self.entries.len() - 1].index)
    }

    fn snapshot(&self, _: u64, _: u64) -> raft::Result<Snapshot> {
        Ok(self.snapshot.clone())
    }
}
