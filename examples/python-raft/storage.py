"""Raft's persistent state, stored in an SQLite database."""

import math
from pathlib import Path

from database import Database
from raftpb import Entry, Snapshot


class Storage:
    """Stores the term, vote, commit index, latest snapshot, and subsequent entries.

    Changes are committed atomically by `sync`. Any method raises a `StorageError` if it finds damage.
    """

    def __init__(self, directory: Path):
        self._db = Database(directory)
        _, self.term, vote, self.commit = self._db.get("state", 1)
        self.vote = int(vote)  # Stored as text, because SQLite's integers are signed.
        self.snapshot = Snapshot(*self._db.get("snapshot", 1)[1:])
        # The entries' terms, in index order. Reading one from the database would mean verifying its whole entry.
        self._terms = dict(self._db.execute("SELECT idx, term FROM entries ORDER BY idx"))
        self._synced = (self.term, self.vote)

    @property
    def last_index(self) -> int:
        return next(reversed(self._terms), self.snapshot.index)

    def term_at(self, index: int) -> int | None:
        """Returns the entry's term, or None if the entry is missing or compacted."""
        return self.snapshot.term if index == self.snapshot.index else self._terms.get(index)

    def entries(self, first: int, last: int, max_bytes: float = math.inf) -> list[Entry]:
        """Returns the entries from `first` to `last` inclusive, stopping once `max_bytes` is reached."""
        entries = []
        for index in range(first, last + 1):
            if max_bytes > 0 and index in self._terms:
                entries.append(Entry(*self._db.get("entries", index)))
                max_bytes -= len(entries[-1].data)
        return entries

    def append(self, entry: Entry):
        """Appends an entry, first truncating the log if it has a conflicting entry at that index."""
        if self.term_at(entry.index) != entry.term:
            self._db.execute("DELETE FROM entries WHERE idx >= ?", entry.index)
            while self._terms and self.last_index >= entry.index:
                self._terms.popitem()
            self._db.put("entries", entry.data, entry.type, entry.term, entry.index)
            self._terms[entry.index] = entry.term

    def compact(self, snapshot: Snapshot):
        """Replaces the log prefix with a snapshot. Later entries are kept only if the log matches the snapshot."""
        last = snapshot.index if self.term_at(snapshot.index) == snapshot.term else self.last_index
        self._db.execute("DELETE FROM entries WHERE idx <= ?", last)
        self._terms = {index: term for index, term in self._terms.items() if index > last}
        self._db.put("snapshot", 1, snapshot.index, snapshot.term, snapshot.data)
        self.snapshot = snapshot
        self.commit = max(self.commit, snapshot.index)

    def sync(self):
        # Skip the fsync if only the commit index changed, because the leader sends the commit index again after a
        # restart.
        if self._db.has_changes or self._synced != (self.term, self.vote):
            self._db.put("state", 1, self.term, str(self.vote), self.commit)
            self._db.commit()
            self._synced = (self.term, self.vote)

    def close(self):
        """Discards the changes since the last `sync`."""
        self._db.close()
