// Package wal implements a write-ahead log that stores the persistent state of all of a member's Raft groups in one
// file.
//
// The file starts with a base, which a compaction writes: a record that contains the number of groups, and then one
// record with the whole state of each group. Later changes are appended. A group's record contains the group ID and a
// raftpb.Message with the new entries, an optional snapshot, and the hard state in its Term, Vote and Commit fields.
//
// The base is renamed into place when it is complete, so a crash can tear only the appended records at the end of the
// file. Open drops such a tail, which was never acknowledged. Any other bad record is damage, and Open fails, because a
// member that forgets a vote or an entry can make the cluster lose committed writes.
//
// A note beside the log distinguishes a torn tail from synced records that were lost. Two cases are ambiguous, both
// after a power loss. The note may be behind, so damage to the latest records is dropped like a torn tail. And if only
// the later of the unsynced records were kept, that is rejected like damage.
package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log"
	"math"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// The size of a group ID, and of the number of groups.
const numberBytes = 8

// A Log keeps each group's in-memory storage in sync with the file. It is not safe for concurrent use and must not be
// used after an error.
type Log struct {
	groups   map[uint64]*raft.MemoryStorage
	path     string
	file     *os.File
	noteFile *os.File
	base     uint32
	size     int
	pending  []byte
	mustSync bool
}

// Open replays the log file in dir into the groups' storage, or creates the file. It truncates a torn tail. If the file
// is damaged or has lost synced records, Open fails and changes nothing.
func Open(dir string, groups map[uint64]*raft.MemoryStorage) (*Log, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	l := &Log{groups: groups, path: filepath.Join(dir, "log")}
	synced, err := readNote(l.path)
	if err != nil {
		return nil, err
	}
	data, err := os.ReadFile(l.path)
	if errors.Is(err, os.ErrNotExist) {
		if synced != nil {
			return nil, fmt.Errorf("cannot load %s: the file is missing, but %s says that %d bytes were synced",
				l.path, l.path+noteSuffix, synced.length)
		}
		return l, l.writeBase(nil)
	}
	if err != nil {
		return nil, err
	}
	if err := l.replay(data, synced); err != nil {
		return nil, fmt.Errorf("cannot load %s: invalid record at offset %d: %w", l.path, l.size, err)
	}
	if l.size < len(data) {
		log.Printf("%s: truncating an incomplete record of %d bytes at offset %d", l.path, len(data)-l.size, l.size)
	}
	if l.file, err = os.OpenFile(l.path, os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return nil, err
	}
	// Sync even an intact file, because the previous process may have been killed between a write and its fsync.
	if err := errors.Join(l.file.Truncate(int64(l.size)), l.file.Sync(), syncDir(dir)); err != nil {
		return nil, err
	}
	return l, l.noteSynced()
}

// noteSynced notes that the whole file is durable. The first call creates the note, which must not precede the log.
func (l *Log) noteSynced() (err error) {
	if l.noteFile == nil {
		if l.noteFile, err = os.OpenFile(l.path+noteSuffix, os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
			return err
		}
	}
	return note{base: l.base, length: uint64(l.size)}.writeTo(l.noteFile)
}

// replay applies the records in data, and advances l.size to the end of the last one that it applied.
func (l *Log) replay(data []byte, synced *note) error {
	first, ok := readRecord(data)
	if !ok || len(first) != numberBytes {
		return errors.New("the start of the file is damaged, or the log has format version 1, which tools/ConvertLog.java converts")
	}
	l.size = headerBytes + len(first)
	baseRecords := binary.BigEndian.Uint64(first)
	for applied := uint64(0); ; applied++ {
		content, ok := readRecord(data[l.size:])
		switch {
		case ok:
			if err := l.replayRecord(content); err != nil {
				return err
			}
			l.size += headerBytes + len(content)
		case applied < baseRecords:
			return errors.New("the state that a compaction wrote is damaged")
		case !isTornTail(data[l.size:]):
			return errors.New("the record is damaged, and an intact one follows it")
		default:
			l.base = baseChecksum(data)
			if synced != nil && synced.base == l.base && synced.length > uint64(l.size) {
				return fmt.Errorf("the record is damaged or missing, but %s says that %d bytes were synced",
					l.path+noteSuffix, synced.length)
			}
			return nil
		}
	}
}

func (l *Log) replayRecord(content []byte) error {
	if len(content) < numberBytes {
		return errors.New("the record has no group ID")
	}
	record := &raftpb.Message{}
	if err := proto.Unmarshal(content[numberBytes:], record); err != nil {
		return err
	}
	return l.applyRecord(binary.BigEndian.Uint64(content), record)
}

// Close closes the files without flushing the buffered records.
func (l *Log) Close() error { return errors.Join(l.file.Close(), l.noteFile.Close()) }

// Size returns the file size in bytes.
func (l *Log) Size() int { return l.size }

// Add buffers the snapshot, entries and hard state of a Ready. They are durable after the next Flush.
func (l *Log) Add(group uint64, ready raft.Ready) error {
	hasSnapshot := !raft.IsEmptySnap(ready.Snapshot)
	state := ready.HardState
	if raft.IsEmptyHardState(state) {
		if !hasSnapshot && len(ready.Entries) == 0 {
			return nil
		}
		var err error
		if state, _, err = l.groups[group].InitialState(); err != nil {
			return err
		}
	}
	l.mustSync = l.mustSync || ready.MustSync || hasSnapshot
	record := newRecord(state, ready.Snapshot, ready.Entries)
	return errors.Join(l.encode(group, record), l.applyRecord(group, record))
}

// Flush writes the buffered records of all groups with one write and at most one fsync.
func (l *Log) Flush() error {
	if len(l.pending) == 0 {
		return nil
	}
	written, err := l.file.Write(l.pending)
	mustSync := l.mustSync
	l.size, l.pending, l.mustSync = l.size+written, nil, false
	if err != nil || !mustSync {
		return err
	}
	if err := l.file.Sync(); err != nil {
		return err
	}
	return l.noteSynced()
}

// Rewrite replaces the file with one that contains only each group's snapshot and the entries after it.
func (l *Log) Rewrite() error {
	if err := l.file.Close(); err != nil {
		return err
	}
	return l.writeBase(l.groups)
}

// writeBase replaces the file and the buffered records with the state of the given groups, and opens the new file.
func (l *Log) writeBase(groups map[uint64]*raft.MemoryStorage) (err error) {
	if l.pending, err = appendRecord(nil, binary.BigEndian.AppendUint64(nil, uint64(len(groups)))); err != nil {
		return err
	}
	for group, storage := range groups {
		record, err := fullRecord(storage)
		if err == nil {
			err = l.encode(group, record)
		}
		if err != nil {
			return err
		}
	}
	if err := ReplaceFile(l.path, l.pending); err != nil {
		return err
	}
	l.base = baseChecksum(l.pending)
	l.size, l.pending, l.mustSync = len(l.pending), nil, false
	if l.file, err = os.OpenFile(l.path, os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return err
	}
	return l.noteSynced()
}

func fullRecord(storage *raft.MemoryStorage) (*raftpb.Message, error) {
	state, _, stateErr := storage.InitialState()
	snapshot, snapshotErr := storage.Snapshot()
	last, lastErr := storage.LastIndex()
	record, err := newRecord(state, snapshot, nil), errors.Join(stateErr, snapshotErr, lastErr)
	if next := snapshot.GetMetadata().GetIndex() + 1; err == nil && next <= last {
		record.Entries, err = storage.Entries(next, last+1, math.MaxUint64)
	}
	return record, err
}

func newRecord(state *raftpb.HardState, snapshot *raftpb.Snapshot, entries []*raftpb.Entry) *raftpb.Message {
	return &raftpb.Message{Term: new(state.GetTerm()), Vote: new(state.GetVote()), Commit: new(state.GetCommit()),
		Snapshot: snapshot, Entries: entries}
}

func (l *Log) encode(group uint64, record *raftpb.Message) error {
	content, err := proto.MarshalOptions{}.MarshalAppend(binary.BigEndian.AppendUint64(nil, group), record)
	if err == nil {
		l.pending, err = appendRecord(l.pending, content)
	}
	if err != nil {
		return fmt.Errorf("cannot encode a record of group %d: %w", group, err)
	}
	return nil
}

func (l *Log) applyRecord(group uint64, record *raftpb.Message) error {
	storage := l.groups[group]
	if storage == nil {
		return fmt.Errorf("unknown group %d", group)
	}
	if !raft.IsEmptySnap(record.Snapshot) {
		// Ignore ErrSnapOutOfDate, because the caller may have initialized the storage with the same snapshot.
		if err := storage.ApplySnapshot(record.Snapshot); err != nil && !errors.Is(err, raft.ErrSnapOutOfDate) {
			return err
		}
	}
	return errors.Join(storage.Append(record.Entries),
		storage.SetHardState(&raftpb.HardState{Term: record.Term, Vote: record.Vote, Commit: record.Commit}))
}
