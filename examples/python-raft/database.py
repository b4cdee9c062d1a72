"""The SQLite database behind storage.py: its tables, format version and checksums.

SQLite does not checksum its pages, so a flipped bit would be served and replicated. Each row therefore ends with a
checksum of all its other columns, including its key.
"""

import logging
import sqlite3
import zlib
from pathlib import Path
from typing import Any

log = logging.getLogger("database")

VERSION = 2  # The format version, which is stored as SQLite's user_version.
UNVERSIONED = 0  # The user_version of a new database, and of format version 1, which has no checksums.
COLUMNS = {"state": "id, term, vote, committed", "snapshot": "id, idx, term, data", "entries": "data, type, term, idx"}

Value = int | str | bytes | bytearray | memoryview


class StorageError(Exception):
    """The database is damaged, locked, too new or not writable. The member must stop."""


class Database:
    """A locked database. Changes form one transaction until `commit`."""

    def __init__(self, directory: Path) -> None:
        self._path = directory / "raft.db"
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        for file in self._path, directory / "raft.db-journal":
            _create_or_restrict(file)
        self._db = sqlite3.connect(self._path)
        self._db.create_function("crc", -1, _crc)
        try:
            self._prepare()
        except StorageError:
            self._db.close()
            raise

    def _prepare(self) -> None:
        self.execute("PRAGMA locking_mode = EXCLUSIVE")
        # Use a rollback journal, although WAL mode needs fewer fsyncs. SQLite treats a damaged frame as the end of its
        # write-ahead log, and silently drops all later transactions.
        self.execute("PRAGMA journal_mode = PERSIST")
        self.execute("PRAGMA synchronous = FULL")
        self.execute("BEGIN EXCLUSIVE")  # Also makes the migration atomic.
        [(version,)] = self.execute("PRAGMA user_version")
        if version not in (UNVERSIONED, VERSION):
            raise StorageError(
                f"{self._path} has format version {version}, but this build supports versions up to {VERSION}"
            )
        # A checksum cannot reveal a row that a damaged page hides.
        [(structure,)] = self.execute("PRAGMA integrity_check(1)")
        if structure != "ok":
            raise self._damaged(structure)
        if version == UNVERSIONED:
            self._migrate()
        for table, columns in COLUMNS.items():
            if rows := self.execute(f"SELECT rowid FROM {table} WHERE checksum IS NOT crc({columns})"):
                raise self._damaged(f"wrong checksum in row {rows[0][0]} of table {table}")
        self.commit()

    def _migrate(self) -> None:
        self.execute("CREATE TABLE IF NOT EXISTS state (id INTEGER PRIMARY KEY, term, vote, committed)")
        self.execute("CREATE TABLE IF NOT EXISTS snapshot (id INTEGER PRIMARY KEY, idx, term, data)")
        self.execute("CREATE TABLE IF NOT EXISTS entries (data, type, term, idx INTEGER PRIMARY KEY)")
        self.execute("INSERT OR IGNORE INTO state VALUES (1, 0, '0', 0)")
        self.execute("INSERT OR IGNORE INTO snapshot VALUES (1, 0, 0, x'')")
        for table, columns in COLUMNS.items():
            self.execute(f"ALTER TABLE {table} ADD COLUMN checksum")
            self.execute(f"UPDATE {table} SET checksum = crc({columns})")
        self.execute(f"PRAGMA user_version = {VERSION}")

    def get(self, table: str, key: int) -> list[Any]:
        """Returns the columns of a row that must exist. Verifies it again, because it may come from the disk again."""
        match self.execute(f"SELECT {COLUMNS[table]}, checksum FROM {table} WHERE rowid = ?", key):
            case [(*row, checksum)] if checksum == _crc(*row):
                return row
            case _:
                raise self._damaged(f"row {key} of table {table} is missing or has a wrong checksum")

    def put(self, table: str, *row: Value) -> None:
        """Inserts or replaces a row."""
        self.execute(f"INSERT OR REPLACE INTO {table} VALUES ({'?, ' * len(row)}?)", *row, _crc(*row))

    def execute(self, sql: str, *parameters: Value) -> list[Any]:
        try:
            return self._db.execute(sql, parameters).fetchall()
        except (sqlite3.Error, UnicodeDecodeError) as error:  # SQLite's message may quote a damaged schema.
            raise StorageError(f"cannot use {self._path}: {error}") from error

    @property
    def has_changes(self) -> bool:
        return self._db.in_transaction

    def commit(self) -> None:
        self.execute("COMMIT")

    def close(self) -> None:
        """Discards the changes since the last `commit`."""
        self._db.close()

    def _damaged(self, cause: str) -> StorageError:
        return StorageError(f"{self._path} is damaged: {cause}")


def _crc(*row: Value) -> int:
    """Returns the CRC-32 of each value's type, length and content."""
    crc = 0
    for value in row:
        if isinstance(value, bytes | bytearray | memoryview):
            crc = zlib.crc32(value, zlib.crc32(b"blob %d " % len(value), crc))
        else:
            crc = zlib.crc32(f"{value!a} ".encode(), crc)
    return crc


def _create_or_restrict(file: Path) -> None:
    """Keeps other users from reading the stored values."""
    try:
        file.touch(mode=0o600)
        file.chmod(0o600)
    except PermissionError as error:
        # Only the owner may change the mode, but a container can have access to its volume through a group.
        log.warning("cannot make %s private: %s", file, error)
