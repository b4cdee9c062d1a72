"""Raft's persistent state, stored in an SQLite database."""

import math
import sqlite3
from pathlib import Path

from raftpb import Entry, Snapshot


class Storage:
    """Stores the term, vote, commit index, latest snapshot, and subsequent entries.

    Changes are committed atomically by `sync`. SQLite does not checksum its pages, so it detects only some damage.
    """

    def __init__(self, directory: Path):
        directory.mkdir(parents=True, exist_ok=True)
        self._db = sqlite3.connect(directory / "raft.db")
        # Use a rollback journal, although WAL mode needs fewer fsyncs. SQLite treats a damaged frame as the end of its
        # write-ahead log, and silently drops all later transactions.
        self._db.executescript("""
            PRAGMA locking_mode = EXCLUSIVE;
            PRAGMA journal_mode = PERSIST;
            PRAGMA synchronous = FULL;
            CREATE TABLE IF NOT EXISTS state (id INTEGER PRIMARY KEY, term, vote, committed);
            CREATE TABLE IF NOT EXISTS snapshot (id INTEGER PRIMARY KEY, idx, term, data);
            CREATE TABLE IF NOT EXISTS entries (data, type, term, idx INTEGER PRIMARY KEY);
            INSERT OR IGNORE INTO state VALUES (1, 0, '0', 0);
            INSERT OR IGNORE INTO snapshot VALUES (1, 0, 0, x'');
        """)
        self.term, vote, self.commit = self._db.execute("SELECT term, vote, committed FROM state").fetchone()
        self.vote = int(vote)  # Stored as text, because SQLite's integers are signed.
        self.snapshot = Snapshot(*self._db.execute("SELECT idx, term, data FROM snapshot").fetchone())
        self._synced = (self.term, self.vote)

    @property
    def last_index(self) -> int:
        return self._db.execute("SELECT max(idx) FROM entries").fetchone()[0] or self.snapshot.index

    def term_at(self, index: int) -> int | None:
        """Returns the entry's term, or None if the entry is missing or compacted."""
        if index == self.snapshot.index:
            return self.snapshot.term
        row = self._db.execute("SELECT term FROM entries WHERE idx = ?", [index]).fetchone()
        return row[0] if row else None

    def entries(self, first: int, last: int, max_bytes: float = math.inf) -> list[Entry]:
        """Returns the entries from `first` to `last` inclusive, stopping once `max_bytes` is reached."""
        rows = self._db.execute("SELECT * FROM entries WHERE idx BETWEEN ? AND ? ORDER BY idx", [first, last])
        entries = []
        while max_bytes > 0 and (row := rows.fetchone()):
            entries.append(Entry(*row))
            max_bytes -= len(entries[-1].data)
        rows.close()
        return entries

    def append(self, entry: Entry):
        """Appends an entry, first truncating the log if it has a conflicting entry at that index."""
        if self.term_at(entry.index) != entry.term:
            self._db.execute("DELETE FROM entries WHERE idx >= ?", [entry.index])
            self._db.execute("INSERT INTO entries VALUES (?, ?, ?, ?)",
                             [entry.data, entry.type, entry.term, entry.index])

    def compact(self, snapshot: Snapshot):
        """Replaces the log prefix with a snapshot. Later entries are kept only if the log matches the snapshot."""
        last = snapshot.index if self.term_at(snapshot.index) == snapshot.term else self.last_index
        self._db.execute("DELETE FROM entries WHERE idx <= ?", [last])
        self._db.execute("UPDATE snapshot SET idx = ?, term = ?, data = ?",
                         [snapshot.index, snapshot.term, snapshot.data])
        self.snapshot = snapshot
        self.commit = max(self.commit, snapshot.index)

    def sync(self):
        # Skip the fsync if only the commit index changed, because the leader sends the commit index again after a
        # restart.
        if self._db.in_transaction or self._synced != (self.term, self.vote):
            self._db.execute("UPDATE state SET term = ?, vote = ?, committed = ?",
                             [self.term, str(self.vote), self.commit])
            self._db.commit()
            self._synced = (self.term, self.vote)

    def close(self):
        """Discards the changes since the last `sync`."""
        self._db.close()
