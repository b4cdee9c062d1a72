//! The note beside a log that says how much of it has been synced. Shared with examples/openraft.
//!
//! It is written after each sync, and never synced itself: a crash can leave an earlier note, which is still true, or a
//! torn one, which fails its checksum.

use std::fs::{self, File};
use std::io::{ErrorKind, Result};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// Says that a log has been synced up to a length.
pub struct Note {
    /// The checksum of the log's first record. It identifies the log, because a compaction writes another one.
    pub base: u32,
    pub length: u64,
}

impl Note {
    pub fn path(log: &Path) -> PathBuf {
        log.with_extension("synced")
    }

    /// Returns the note beside a log, unless it is missing or torn.
    pub fn read(log: &Path) -> Result<Option<Note>> {
        match fs::read(Note::path(log)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            data => Ok(Note::decode(&data?)),
        }
    }

    pub fn write_to(&self, file: &File) -> Result<()> {
        file.write_all_at(&self.encode(), 0)
    }

    fn encode(&self) -> Vec<u8> {
        let fields = [&self.base.to_be_bytes()[..], &self.length.to_be_bytes()].concat();
        [&fields[..], &crc32fast::hash(&fields).to_be_bytes()].concat()
    }

    fn decode(data: &[u8]) -> Option<Note> {
        let (base, rest) = data.split_first_chunk()?;
        let note = Note { base: u32::from_be_bytes(*base), length: u64::from_be_bytes(*rest.first_chunk()?) };
        data.starts_with(&note.encode()).then_some(note)
    }
}
