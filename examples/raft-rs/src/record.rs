//! A log file of checksummed records. Shared with examples/openraft.
//!
//! The first record contains the whole state at the last compaction, and is empty in a new log. It is renamed into
//! place when it is complete, so a crash can tear only the appended records at the end of the file. Such a tail was
//! never acknowledged, and is dropped. Any other bad record is damage, and the log cannot be opened, because a member
//! that forgets a vote or an entry can make the cluster lose committed writes.
//!
//! A [`Note`] distinguishes a torn tail from synced records that were lost. Two cases are ambiguous, both after a power
//! loss. The note may be behind, so damage to the latest records is dropped like a torn tail. And if only the later of
//! the unsynced records were kept, that is rejected like damage.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{BufWriter, Error, Result, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use log::warn;

use crate::synced::Note;

/// A record's header contains the length of the content, the checksum of the content, and the checksum of those eight
/// bytes. The second checksum exposes a damaged length, and is never valid for a run of zeros.
const HEADER_BYTES: usize = 12;

/// Keeps other users from reading the stored values.
const PRIVATE: u32 = 0o600;

/// An open log file. It must not be used after an error.
pub struct RecordFile {
    path: PathBuf,
    file: File,
    note_file: File,
    /// What the note will say after the next sync.
    written: Note,
}

impl RecordFile {
    /// Opens or creates the file, passes the content of each record to `replay`, and truncates a torn tail. If the file
    /// is damaged or has lost synced records, this fails and changes nothing.
    pub fn open(path: &Path, mut replay: impl FnMut(&[u8]) -> Result<()>) -> Result<RecordFile> {
        let synced = Note::read(path)?;
        let claim = |note: &Note| format!("{} says that {} bytes were synced", Note::path(path).display(), note.length);
        if !path.try_exists()? {
            if let Some(claim) = synced.as_ref().map(claim) {
                return Err(Error::other(format!("cannot load {}: the file is missing, but {claim}", path.display())));
            }
            replace_file(path, |file| file.write_all(&encode(&[])?))?;
        }
        let invalid = |offset: usize, cause: &str| {
            Error::other(format!("cannot load {}: invalid record at offset {offset}: {cause}", path.display()))
        };
        let data = fs::read(path)?;
        let mut offset = 0;
        while let Some(content) = decode(&data[offset..]) {
            replay(content).map_err(|error| invalid(offset, &error.to_string()))?;
            offset += HEADER_BYTES + content.len();
        }
        let Some(first) = decode(&data) else {
            let cause = "the start of the file is damaged, or the log has format version 1, which tools/ConvertLog.java \
                         converts";
            return Err(invalid(offset, cause));
        };
        let tail = &data[offset..];
        if !is_torn(tail) {
            return Err(invalid(offset, "the record is damaged, and an intact one follows it"));
        }
        let written = Note { base: crc32fast::hash(first), length: offset as u64 };
        if let Some(note) = synced.filter(|note| note.base == written.base && note.length > written.length) {
            return Err(invalid(offset, &format!("the record is damaged or missing, but {}", claim(&note))));
        }
        if !tail.is_empty() {
            warn!("{}: truncating an incomplete record of {} bytes at offset {offset}", path.display(), tail.len());
        }
        let file = File::options().append(true).open(path)?;
        restrict(path, &file);
        file.set_len(offset as u64)?;
        // Sync even an intact file, because the previous process may have been killed between a write and its fsync.
        file.sync_all()?;
        sync_directory_of(path)?;
        let note_file =
            File::options().write(true).create(true).truncate(false).mode(PRIVATE).open(Note::path(path))?;
        written.write_to(&note_file)?;
        Ok(RecordFile { path: path.into(), file, note_file, written })
    }

    /// Appends a record, which is durable after the next `sync`.
    pub fn append(&mut self, content: &[u8]) -> Result<()> {
        self.written.length += (HEADER_BYTES + content.len()) as u64;
        self.file.write_all(&encode(content)?)
    }

    pub fn sync(&self) -> Result<()> {
        self.file.sync_data()?;
        self.written.write_to(&self.note_file)
    }

    /// Durably replaces all records with one, which must contain the whole state.
    pub fn compact(&mut self, content: &[u8]) -> Result<()> {
        self.file = replace_file(&self.path, |file| file.write_all(&encode(content)?))?;
        self.written = Note { base: crc32fast::hash(content), length: (HEADER_BYTES + content.len()) as u64 };
        self.written.write_to(&self.note_file)
    }
}

/// Creates a private directory, unless it exists.
pub fn create_directory(path: &Path) -> Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Creates or replaces a private file atomically and durably, and returns it for appending.
pub fn replace_file(path: &Path, write: impl FnOnce(&mut BufWriter<File>) -> Result<()>) -> Result<File> {
    let new = path.with_extension("new");
    let file = File::options().write(true).create(true).truncate(true).mode(PRIVATE).open(&new)?;
    restrict(&new, &file);
    let mut writer = BufWriter::new(file);
    write(&mut writer)?;
    let file = writer.into_inner()?;
    file.sync_all()?;
    fs::rename(new, path)?;
    sync_directory_of(path)?;
    Ok(file)
}

/// Makes a file private that may have existed with another mode.
fn restrict(path: &Path, file: &File) {
    // Only the owner may change the mode, but a container can have access to its volume through a group.
    if let Err(error) = file.set_permissions(Permissions::from_mode(PRIVATE)) {
        warn!("cannot make {} private: {error}", path.display());
    }
}

fn sync_directory_of(path: &Path) -> Result<()> {
    File::open(path.with_file_name("."))?.sync_all()
}

fn encode(content: &[u8]) -> Result<Vec<u8>> {
    let length = u32::try_from(content.len())
        .map_err(|_| Error::other(format!("record is too large: {} bytes (limit 4 GiB)", content.len())))?;
    let fields = [length.to_be_bytes(), checksum(content)].concat();
    Ok([&fields[..], &checksum(&fields), content].concat())
}

/// Returns the size of the record at the start of `data`, including its header, if the header is intact.
fn decode_header(data: &[u8]) -> Option<usize> {
    let header = data.get(..HEADER_BYTES)?;
    let length = u32::from_be_bytes(*header.first_chunk()?);
    (header[8..] == checksum(&header[..8])).then(|| HEADER_BYTES + length as usize)
}

/// Returns the content of the record at the start of `data`, if the record is intact.
fn decode(data: &[u8]) -> Option<&[u8]> {
    let content = data.get(HEADER_BYTES..decode_header(data)?)?;
    (data[4..8] == checksum(content)).then_some(content)
}

/// Returns whether no intact record follows the bad record at the start of `tail`.
fn is_torn(tail: &[u8]) -> bool {
    // Skip the content if its length is known, because a client's value may itself look like a record.
    (decode_header(tail).unwrap_or(0)..tail.len()).all(|offset| decode(&tail[offset..]).is_none())
}

fn checksum(data: &[u8]) -> [u8; 4] {
    crc32fast::hash(data).to_be_bytes()
}

#[cfg(test)]
mod tests {
    use tempfile::{TempDir, tempdir};

    use super::*;

    const SECTOR_BYTES: usize = 512;

    /// A log file that a test changes and reopens. Unless it has a note, any appended record may be unsynced.
    struct Sample {
        directory: TempDir,
        data: Vec<u8>,
        contents: Vec<Vec<u8>>,
        /// The offset of each record, followed by the file size.
        starts: Vec<usize>,
        note: Vec<u8>,
        /// The note after each record.
        notes: Vec<Vec<u8>>,
    }

    impl Sample {
        fn new(compacted: Option<&[u8]>, appended: &[&[u8]]) -> Sample {
            let directory = tempdir().unwrap();
            let path = directory.path().join("log");
            let (mut file, _) = open(&path).unwrap();
            if let Some(state) = compacted {
                file.append(b"replaced").unwrap();
                file.compact(state).unwrap();
            }
            let mut contents = vec![compacted.unwrap_or_default().to_vec()];
            let mut starts = vec![0, fs::read(&path).unwrap().len()];
            let mut notes = vec![fs::read(Note::path(&path)).unwrap()];
            for content in appended {
                file.append(content).unwrap();
                file.sync().unwrap();
                notes.push(fs::read(Note::path(&path)).unwrap());
                contents.push(content.to_vec());
                starts.push(fs::read(&path).unwrap().len());
            }
            Sample { directory, data: fs::read(path).unwrap(), contents, starts, note: Vec::new(), notes }
        }

        /// A new and a compacted log, each with and without appended records.
        fn all() -> [Sample; 4] {
            let (state, appended): (&[u8], &[&[u8]]) = (b"state", &[b"a", b"b", b"c"]);
            [(None, &[][..]), (None, appended), (Some(state), &[]), (Some(state), appended)]
                .map(|(compacted, appended)| Sample::new(compacted, appended))
        }

        /// Returns the number of the record that contains the byte at `offset`.
        fn record_at(&self, offset: usize) -> usize {
            self.starts.partition_point(|&start| start <= offset) - 1
        }

        fn write(&self, changed: &[u8]) -> PathBuf {
            let path = self.directory.path().join("log");
            fs::write(&path, changed).unwrap();
            fs::write(Note::path(&path), &self.note).unwrap();
            path
        }

        /// Asserts that the error names the file and the record's offset, and that the file is unchanged.
        fn assert_rejects(&self, changed: &[u8], record: usize) {
            let path = self.write(changed);
            let Err(error) = open(&path) else { panic!("opened {changed:x?}") };
            let expected = format!("{}: invalid record at offset {}:", path.display(), self.starts[record]);
            assert!(error.to_string().contains(&expected), "{changed:x?}: {error}");
            assert_eq!(fs::read(Note::path(&path)).unwrap(), self.note);
            assert_eq!(fs::read(path).unwrap(), changed);
        }

        /// Asserts that only the first `records` remain, and that a new record directly follows them.
        fn assert_keeps(&self, changed: &[u8], records: usize) {
            let path = self.write(changed);
            let (mut file, replayed) = open(&path).unwrap();
            assert_eq!(replayed, self.contents[..records], "{changed:x?}");
            file.append(b"next").unwrap();
            assert_eq!(
                fs::read(path).unwrap(),
                [&self.data[..self.starts[records]], &encode(b"next").unwrap()].concat()
            );
        }
    }

    fn open(path: &Path) -> Result<(RecordFile, Vec<Vec<u8>>)> {
        let mut replayed = Vec::new();
        let file = RecordFile::open(path, |content| {
            replayed.push(content.to_vec());
            Ok(())
        })?;
        Ok((file, replayed))
    }

    #[test]
    fn rejects_changed_bit_except_in_last_appended_record() {
        for sample in Sample::all() {
            for bit in 0..8 * sample.data.len() {
                let mut changed = sample.data.clone();
                changed[bit / 8] ^= 1 << (bit % 8);
                let record = sample.record_at(bit / 8);
                if record > 0 && record == sample.contents.len() - 1 {
                    sample.assert_keeps(&changed, record);
                } else {
                    sample.assert_rejects(&changed, record);
                }
            }
        }
    }

    #[test]
    fn accepts_cut_only_after_first_record() {
        for sample in Sample::all() {
            for size in 0..sample.data.len() {
                match sample.record_at(size) {
                    0 => sample.assert_rejects(&sample.data[..size], 0),
                    record => sample.assert_keeps(&sample.data[..size], record),
                }
            }
        }
    }

    #[test]
    fn truncates_tail_of_zeros() {
        for sample in Sample::all() {
            for zeros in [1, HEADER_BYTES, 4096] {
                sample.assert_keeps(&[sample.data.clone(), vec![0; zeros]].concat(), sample.contents.len());
            }
        }
    }

    #[test]
    fn accepts_sector_of_zeros_only_in_last_record() {
        let content = [b'v'; 2 * SECTOR_BYTES];
        let sample = Sample::new(Some(&content), &[&content, &content]);
        let with_zeros = |record: usize| {
            let mut changed = sample.data.clone();
            changed[sample.starts[record]..][..SECTOR_BYTES].fill(0);
            changed
        };

        sample.assert_rejects(&with_zeros(0), 0);
        sample.assert_rejects(&with_zeros(1), 1);
        sample.assert_keeps(&with_zeros(2), 2);
    }

    #[test]
    fn truncates_torn_record_that_contains_record() {
        let sample = Sample::new(None, &[&encode(b"value").unwrap().repeat(2)]);

        sample.assert_keeps(&sample.data[..sample.data.len() - 1], 1);
    }

    #[test]
    fn rejects_lost_end_only_if_it_was_synced() {
        for mut sample in Sample::all() {
            for synced in 0..sample.notes.len() {
                sample.note = sample.notes[synced].clone();
                sample.assert_keeps(&sample.data, sample.contents.len());
                for size in sample.starts[1]..sample.data.len() {
                    for tail in [&[][..], &[0xff; 99]] {
                        let changed = [&sample.data[..size], tail].concat();
                        match sample.record_at(size) {
                            record if record <= synced => sample.assert_rejects(&changed, record),
                            record => sample.assert_keeps(&changed, record),
                        }
                    }
                }
            }
        }
    }

    #[test]
    fn ignores_note_that_is_torn_or_for_another_log() {
        let mut sample = Sample::new(Some(b"state"), &[b"a"]);
        let intact = sample.notes[1].clone();
        let mut notes = vec![vec![0; intact.len()], Sample::new(Some(b"other"), &[b"a"]).notes[1].clone()];
        for i in 0..intact.len() {
            notes.push(intact[..i].to_vec());
            notes.push([&intact[..i], &[intact[i] ^ 1], &intact[i + 1..]].concat());
        }

        for note in notes {
            sample.note = note;
            sample.assert_keeps(&sample.data[..sample.data.len() - 1], 1);
        }
    }

    #[test]
    fn notes_log_that_had_no_note() {
        let mut sample = Sample::new(None, &[b"a"]);
        let path = sample.write(&sample.data);
        fs::remove_file(Note::path(&path)).unwrap();

        open(&path).unwrap();

        sample.note = fs::read(Note::path(&path)).unwrap();
        sample.assert_rejects(&sample.data[..sample.starts[1]], 1);
    }

    #[test]
    fn rejects_note_without_log() {
        let sample = Sample::new(None, &[]);
        let path = sample.directory.path().join("log");
        fs::remove_file(&path).unwrap();

        let Err(error) = open(&path) else { panic!("opened a missing log") };

        assert!(error.to_string().contains(&format!("{}: the file is missing", path.display())), "{error}");
        assert!(!path.exists());
    }

    #[test]
    fn makes_existing_log_private() {
        let sample = Sample::new(None, &[b"value"]);
        let path = sample.write(&sample.data);
        fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();

        open(&path).unwrap();

        assert_eq!(fs::metadata(path).unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn creates_log_after_crash_during_creation() {
        for leftover in [&[][..], &encode(&[]).unwrap()[..10], &[0; 4096]] {
            let directory = tempdir().unwrap();
            let path = directory.path().join("log");
            fs::write(path.with_extension("new"), leftover).unwrap();

            open(&path).unwrap().0.append(b"first").unwrap();

            assert_eq!(open(&path).unwrap().1, [&b""[..], b"first"]);
        }
    }
}
