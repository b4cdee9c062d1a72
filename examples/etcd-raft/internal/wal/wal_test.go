package wal

import (
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, map[uint64]*raft.MemoryStorage{1: raft.NewMemoryStorage(), 2: raft.NewMemoryStorage()})
	check(t, err)
	t.Cleanup(func() { check(t, l.file.Close()) })
	return l
}

// write appends an entry to the group's log and sets the hard state's vote to the group ID.
func write(t *testing.T, l *Log, group, index uint64) {
	t.Helper()
	check(t, l.Add(group, raft.Ready{MustSync: true, HardState: &raftpb.HardState{Term: new(uint64(1)), Vote: &group},
		Entries: []*raftpb.Entry{{Term: new(uint64(1)), Index: &index}}}))
	check(t, l.Flush())
}

func expect(t *testing.T, l *Log, group, snapshot, last uint64) {
	t.Helper()
	got, err := fullRecord(l.groups[group])
	check(t, err)
	if got.GetVote() != group || got.Snapshot.GetMetadata().GetIndex() != snapshot ||
		uint64(len(got.Entries)) != last-snapshot {
		t.Errorf("group %d: got %v, want its own vote, a snapshot at %d and entries up to %d", group, got, snapshot, last)
	}
}

func TestOpenTruncatesTornRecord(t *testing.T) {
	for name, tear := range map[string]func(file []byte, last int) []byte{
		"cut":     func(file []byte, _ int) []byte { return file[:len(file)-1] },
		"changed": func(file []byte, _ int) []byte { return append(file[:len(file)-1], 0xff) },
		"zeros":   func(file []byte, last int) []byte { return append(file[:last], make([]byte, 64)...) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			l := open(t, dir)
			write(t, l, 1, 1)
			write(t, l, 2, 1)
			last := l.Size()
			write(t, l, 1, 2)
			file, err := os.ReadFile(filepath.Join(dir, "log"))
			check(t, err)
			check(t, os.WriteFile(filepath.Join(dir, "log"), tear(file, last), 0o600))

			write(t, open(t, dir), 2, 2)

			l = open(t, dir)
			expect(t, l, 1, 0, 1)
			expect(t, l, 2, 0, 2)
		})
	}
}

func TestRewritePreservesAllGroups(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	write(t, l, 2, 1)
	for index := range uint64(10) {
		write(t, l, 1, index+1)
	}
	before := l.Size()
	_, err := l.groups[1].CreateSnapshot(9, &raftpb.ConfState{}, nil)
	check(t, err)

	check(t, l.Rewrite())
	write(t, l, 2, 2)

	l = open(t, dir)
	expect(t, l, 1, 9, 10)
	expect(t, l, 2, 0, 2)
	if l.Size() >= before {
		t.Errorf("file size after compaction is %d bytes, want less than %d", l.Size(), before)
	}
}
