use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::path::{Path, PathBuf};

use protobuf::Message as _;
use raft::eraftpb::{Entry, HardState, Message, Snapshot};
use raft::{Error, GetEntriesContext as Context, RaftState, Storage, StorageError};

use crate::{Result, record};

/// Persists the Raft state in one file. Each record consists of a length, a checksum, and a
/// `Message`. The message stores the new entries in `entries` and the hard state in `context`. The
/// first record may also contain a snapshot.
pub struct Disk {
    path: PathBuf,
    file: File,
    state: HardState,
    snapshot: Snapshot,
    /// The log. The first entry is a placeholder: only its index and term are used.
    entries: Vec<Entry>,
}

impl Disk {
    /// Loads the log file, truncating an incomplete last record left by a crash.
    pub fn open(dir: &str) -> Result<Disk> {
        fs::create_dir_all(dir)?;
        let path = Path::new(dir).join("log");
        let file = OpenOptions::new().create(true).append(true).open(&path)?;
        let (state, snapshot, entries) = (HardState::default(), Snapshot::default(), vec![Entry::default()]);
        let mut disk = Disk { path, file, state, snapshot, entries };
        let all = fs::read(&disk.path)?;
        let mut rest = &all[..];
        while let Some((bytes, next)) = record::decode(rest) {
            let mut record = Message::parse_from_bytes(bytes)?;
            disk.state = HardState::parse_from_bytes(&record.context)?;
            if !record.get_snapshot().is_empty() {
                disk.snapshot = record.take_snapshot();
                disk.entries.clear();
            }
            disk.append(&record.entries);
            rest = next;
        }
        disk.file.set_len((all.len() - rest.len()) as u64)?;
        Ok(disk)
    }

    /// Appends entries, replacing any existing entries from the same index onward.
    fn append(&mut self, entries: &[Entry]) {
        self.entries.retain(|old| entries.first().is_none_or(|new| old.index < new.index));
        self.entries.extend_from_slice(entries);
    }

    /// Persists new entries and, if given, a new hard state.
    pub fn write(&mut self, state: Option<&HardState>, entries: &[Entry]) -> Result<()> {
        self.state = state.unwrap_or(&self.state).clone();
        self.append(entries);
        self.file.write_all(&record(&self.state, entries, Snapshot::default())?)?;
        Ok(self.file.sync_data()?)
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
        let new = self.path.with_extension("new");
        self.file = File::create(&new)?;
        self.file.write_all(&record(&self.state, &self.entries, self.snapshot.clone())?)?;
        self.file.sync_all()?;
        fs::rename(new, &self.path)?;
        Ok(File::open(self.path.parent().unwrap_or(Path::new(".")))?.sync_all()?)
    }
}

fn record(state: &HardState, entries: &[Entry], snapshot: Snapshot) -> Result<Vec<u8>> {
    let mut record = Message { context: state.write_to_bytes()?.into(), ..Message::default() };
    record.set_entries(entries.to_vec().into());
    record.set_snapshot(snapshot);
    Ok(record::encode(&record.write_to_bytes()?))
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
