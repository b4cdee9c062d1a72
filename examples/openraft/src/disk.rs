use std::collections::BTreeMap;
use std::io::{Error, Result};
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::{iter, process, thread};

use openraft::LogIdOptionExt;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use serde::{Deserialize, Serialize};

use crate::Types;
use crate::record::RecordFile;

#[derive(Clone, Serialize, Deserialize)]
enum Change {
    Vote(VoteOf<Types>),
    Append(EntryOf<Types>),
    TruncateAfter(Option<LogIdOf<Types>>),
    Purge(LogIdOf<Types>),
}

#[derive(Default)]
struct Log {
    vote: Option<VoteOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    entries: BTreeMap<u64, EntryOf<Types>>,
}

impl Log {
    fn apply(&mut self, change: Change) {
        match change {
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Append(entry) => drop(self.entries.insert(entry.log_id.index, entry)),
            Change::TruncateAfter(last) => drop(self.entries.split_off(&last.next_index())),
            Change::Purge(last) => {
                (self.purged, self.entries) = (Some(last), self.entries.split_off(&(last.index + 1)))
            }
        }
    }
}

enum Job {
    Append(Vec<Change>, IOFlushed<Types>),
    Replace(Vec<Change>),
}

/// Keeps the vote and the log in memory, and their changes in one file. A thread writes the file, because openraft
/// processes no heartbeats while it waits for one of these methods.
#[derive(Clone)]
pub struct Disk {
    log: Arc<Mutex<Log>>,
    jobs: Sender<Job>,
}

impl Disk {
    /// Loads or creates the log file. Fails if the file is damaged.
    pub fn open(directory: &Path) -> Result<Disk> {
        let (path, mut log) = (directory.join("log"), Log::default());
        let file = RecordFile::open(&path, |mut content| {
            while !content.is_empty() {
                log.apply(rmp_serde::from_read(&mut content).map_err(Error::other)?);
            }
            Ok(())
        })?;
        let (jobs, queue) = channel();
        thread::spawn(move || {
            if let Err(error) = run_jobs(file, &queue) {
                eprintln!("failed to write {}: {error}", path.display());
                process::exit(1);
            }
        });
        Ok(Disk { log: Arc::new(Mutex::new(log)), jobs })
    }

    fn change(&self, changes: Vec<Change>, flushed: IOFlushed<Types>) -> Result<()> {
        let mut log = self.log.lock().unwrap();
        changes.iter().for_each(|change| log.apply(change.clone()));
        self.jobs.send(Job::Append(changes, flushed)).map_err(Error::other)
    }
}

fn run_jobs(mut file: RecordFile, jobs: &Receiver<Job>) -> Result<()> {
    for first in jobs {
        let mut callbacks = Vec::new();
        // The waiting jobs share one sync.
        for job in iter::once(first).chain(jobs.try_iter()).collect::<Vec<_>>() {
            match job {
                Job::Append(changes, flushed) => {
                    file.append(&encode(&changes)?)?;
                    callbacks.push(flushed);
                }
                Job::Replace(changes) => file.compact(&encode(&changes)?)?,
            }
        }
        file.sync()?;
        callbacks.into_iter().for_each(|flushed| flushed.io_completed(Ok(())));
    }
    Ok(())
}

/// Returns the content of one record.
fn encode(changes: &[Change]) -> Result<Vec<u8>> {
    let mut content = Vec::new();
    for change in changes {
        rmp_serde::encode::write(&mut content, change).map_err(Error::other)?;
    }
    Ok(content)
}

impl RaftLogReader<Types> for Disk {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Vec<EntryOf<Types>>> {
        Ok(self.log.lock().unwrap().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        Ok(self.log.lock().unwrap().vote)
    }
}

impl RaftLogStorage<Types> for Disk {
    type LogReader = Disk;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let log = self.log.lock().unwrap();
        let last_log_id = log.entries.values().next_back().map(|entry| entry.log_id).or(log.purged);
        Ok(LogState { last_purged_log_id: log.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Disk {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        let (sender, flushed) = Types::oneshot();
        self.change(vec![Change::Vote(*vote)], IOFlushed::signal(sender))?;
        flushed.await.map_err(Error::other)?
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>>,
    {
        self.change(entries.into_iter().map(Change::Append).collect(), flushed)
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<()> {
        self.change(vec![Change::TruncateAfter(last)], IOFlushed::noop())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> Result<()> {
        let mut log = self.log.lock().unwrap();
        log.apply(Change::Purge(last));
        let entries = log.entries.values().cloned().map(Change::Append);
        let all = iter::once(Change::Purge(last)).chain(log.vote.map(Change::Vote)).chain(entries);
        self.jobs.send(Job::Replace(all.collect())).map_err(Error::other)
    }
}
