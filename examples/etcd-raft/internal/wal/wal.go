// Package wal implements a write-ahead log that stores the persistent state of all of a member's Raft groups in one
// file.
//
// A record consists of a length, a checksum, a group ID, and a raftpb.Message. The message contains the new entries, an
// optional snapshot, and the hard state in its Term, Vote and Commit fields.
package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"log"
	"math"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const (
	headerBytes = 8
	groupBytes  = 8
)

// A Log keeps each group's in-memory storage in sync with the file. It is not safe for concurrent use and must not be
// used after an error.
type Log struct {
	groups   map[uint64]*raft.MemoryStorage
	path     string
	file     *os.File
	size     int
	pending  []byte
	mustSync bool
}

// Open replays the log file in dir into the groups' storage, truncating an incomplete last record left by a crash.
func Open(dir string, groups map[uint64]*raft.MemoryStorage) (*Log, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	l := &Log{groups: groups, path: filepath.Join(dir, "log")}
	rest, err := os.ReadFile(l.path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	for len(rest) >= headerBytes {
		length, sum, body := int(binary.BigEndian.Uint32(rest)), binary.BigEndian.Uint32(rest[4:]), rest[headerBytes:]
		if length < groupBytes || length > len(body) || crc32.ChecksumIEEE(body[:length]) != sum {
			break
		}
		record := &raftpb.Message{}
		if err = proto.Unmarshal(body[groupBytes:length], record); err == nil {
			err = l.applyRecord(binary.BigEndian.Uint64(body), record)
		}
		if err != nil {
			return nil, fmt.Errorf("invalid record in %s at offset %d: %w", l.path, l.size, err)
		}
		rest = body[length:]
		l.size += headerBytes + length
	}
	if len(rest) > 0 {
		log.Printf("%s: truncating an incomplete record of %d bytes at offset %d", l.path, len(rest), l.size)
	}
	if l.file, err = os.OpenFile(l.path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600); err != nil {
		return nil, err
	}
	// Sync the file, because the previous process may have been killed between a write and its fsync.
	return l, errors.Join(l.file.Truncate(int64(l.size)), l.file.Sync(), syncDir(dir))
}

// Close closes the file without flushing the buffered records.
func (l *Log) Close() error { return l.file.Close() }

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
	if err == nil && l.mustSync {
		err = l.file.Sync()
	}
	l.size, l.pending, l.mustSync = l.size+written, nil, false
	return err
}

// Rewrite replaces the file with one that contains only each group's snapshot and the entries after it.
func (l *Log) Rewrite() error {
	l.pending = nil
	for group, storage := range l.groups {
		record, err := fullRecord(storage)
		if err == nil {
			err = l.encode(group, record)
		}
		if err != nil {
			return err
		}
	}
	file, err := os.OpenFile(l.path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	old := l.file
	l.file, l.size, l.mustSync = file, 0, true
	if err := errors.Join(old.Close(), l.Flush()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), l.path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(l.path))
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
	body, err := proto.MarshalOptions{}.MarshalAppend(binary.BigEndian.AppendUint64(nil, group), record)
	if len(body) > math.MaxUint32 {
		return fmt.Errorf("record for group %d is too large: %d bytes (limit 4 GiB)", group, len(body))
	}
	l.pending = binary.BigEndian.AppendUint32(l.pending, uint32(len(body)))
	l.pending = binary.BigEndian.AppendUint32(l.pending, crc32.ChecksumIEEE(body))
	l.pending = append(l.pending, body...)
	return err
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

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
