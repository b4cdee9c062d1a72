"""Tests how examples/python-raft stores its state, detects damage, and migrates its database."""

import contextlib
import itertools
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from database import StorageError
from raftpb import Entry, Snapshot
from storage import Storage

SAMPLE = Path(__file__).parents[4] / "samples/9380d353b/python-raft"
SNAPSHOT = Snapshot(4, 2, b"keys")
ENTRIES = [Entry(b"balance=1000", "EntryNormal", 2, 5), Entry(b"", "EntryConfChange", 3, 6)]
CONTENTS = (3, 2**64 - 1, 4, SNAPSHOT, ENTRIES)

# Opens a directory, and exits abruptly before the given statement. Its tiny cache makes SQLite write before it commits.
KILLED = """
import itertools, os, pathlib, sys, database
statements, execute = itertools.count(), database.Database.execute
def execute_or_exit(self, *arguments):
    if next(statements) == int(sys.argv[2]):
        os._exit(9)
    execute(self, "PRAGMA cache_size = 1")
    return execute(self, *arguments)
database.Database.execute = execute_or_exit
database.Database(pathlib.Path(sys.argv[1]))
"""


def contents(directory):
    with contextlib.closing(Storage(directory)) as storage:
        entries = storage.entries(storage.snapshot.index + 1, storage.last_index)
        return storage.term, storage.vote, storage.commit, storage.snapshot, entries


def read_version_1(directory):
    with contextlib.closing(sqlite3.connect(directory / "raft.db")) as db:
        term, vote, commit = db.execute("SELECT term, vote, committed FROM state").fetchone()
        snapshot = Snapshot(*db.execute("SELECT idx, term, data FROM snapshot").fetchone())
        return term, int(vote), commit, snapshot, [Entry(*row) for row in db.execute("SELECT * FROM entries")]


class StorageTest(unittest.TestCase):
    def setUp(self):
        self.parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.data = self.parent / "data"
        self.file = self.data / "raft.db"
        with contextlib.closing(Storage(self.data)) as storage:
            storage.term, storage.vote = CONTENTS[:2]
            storage.compact(SNAPSHOT)
            for entry in ENTRIES:
                storage.append(entry)
            storage.sync()

    def open(self, directory):
        return self.enterContext(contextlib.closing(Storage(directory)))

    def execute(self, script):
        with contextlib.closing(sqlite3.connect(self.file)) as db:
            db.executescript(script)

    def assert_rejected(self, cause):
        with self.assertRaisesRegex(StorageError, cause) as raised:
            contents(self.data)
        self.assertIn(str(self.file), str(raised.exception))

    def test_should_keep_synced_entries_when_journal_is_damaged(self):
        storage = self.open(self.data)
        for index in range(7, 21):
            storage.append(Entry(b"value", "EntryNormal", 3, index))
            storage.sync()
        crashed = shutil.copytree(self.data, self.parent / "crashed")
        for journal in crashed.glob("raft.db-*"):
            data = bytearray(journal.read_bytes())
            data[len(data) // 2] ^= 1
            journal.write_bytes(data)

        self.assertEqual(self.open(crashed).last_index, 20)

    def test_should_reject_or_ignore_changed_bit(self):
        intact = self.file.read_bytes()
        for offset in (offset for offset, byte in enumerate(intact) if byte):
            changed = bytearray(intact)
            changed[offset] ^= 1 << offset % 8
            self.file.write_bytes(changed)
            try:
                self.assertEqual(contents(self.data), CONTENTS, f"offset {offset}")
            except StorageError as error:
                self.assertIn(str(self.file), str(error))

    def test_should_reject_changed_key(self):
        self.execute("UPDATE entries SET idx = 7 WHERE idx = 6")

        self.assert_rejected("wrong checksum in row 7 of table entries")

    def test_should_detect_damage_after_start(self):
        storage = self.open(self.data)
        self.file.write_bytes(self.file.read_bytes().replace(b"=1000", b"=9000"))
        storage._db.execute("PRAGMA shrink_memory")

        with self.assertRaisesRegex(StorageError, "raft.db is damaged: row 5 of table entries"):
            storage.entries(5, 6)

    def test_should_reject_newer_version(self):
        self.execute("PRAGMA user_version = 3")

        self.assert_rejected("format version 3, but this build supports versions up to 2")

    def test_should_migrate_version_1_after_kill_at_each_step(self):
        expected = read_version_1(shutil.copytree(SAMPLE, self.parent / "original"))
        self.assertTrue(expected[-1], "the sample has entries")
        for step in itertools.count():
            copy = shutil.copytree(SAMPLE, self.parent / str(step))
            status = subprocess.run([sys.executable, "-B", "-c", KILLED, copy, str(step)], check=False).returncode

            self.assertEqual(contents(copy), expected, f"step {step}")
            if status != 9:
                self.assertEqual(status, 0)
                break

    def test_should_keep_new_and_existing_files_private(self):
        def modes():
            return {path.name: path.stat().st_mode & 0o777 for path in (self.data, *self.data.iterdir())}

        private = {"data": 0o700, "raft.db": 0o600, "raft.db-journal": 0o600}
        self.assertEqual(modes(), private)
        for file in self.data.iterdir():
            file.chmod(0o644)

        self.open(self.data)

        self.assertEqual(modes(), private)


if __name__ == "__main__":
    unittest.main()
