package wal

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

func newGroups() map[uint64]*raft.MemoryStorage {
	return map[uint64]*raft.MemoryStorage{1: raft.NewMemoryStorage(), 2: raft.NewMemoryStorage()}
}

func open(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, newGroups())
	check(t, err)
	t.Cleanup(func() { check(t, l.Close()) })
	return l
}

// write appends an entry to the group's log and sets the hard state's vote to the group ID.
func write(t *testing.T, l *Log, group, index uint64, data ...byte) {
	t.Helper()
	check(t, l.Add(group, raft.Ready{MustSync: true, HardState: &raftpb.HardState{Term: new(uint64(1)), Vote: &group},
		Entries: []*raftpb.Entry{{Term: new(uint64(1)), Index: &index, Data: data}}}))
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

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	return data
}

// A sample is a log file that a test changes and reopens. Unless it has a note, any appended record may be unsynced.
type sample struct {
	*testing.T
	path   string
	data   []byte
	note   []byte
	notes  [][]byte // The note after the base, and after each appended record.
	starts []int    // The offset of each record.
	base   int      // The size of the base.
	logged *bytes.Buffer
}

// newSample writes a log that optionally starts with a compaction, and appends an entry of group 1 for each value.
func newSample(t *testing.T, isCompacted bool, values ...[]byte) sample {
	l, last := open(t, t.TempDir()), uint64(0)
	if isCompacted {
		write(t, l, 1, 1)
		write(t, l, 2, 1)
		_, err := l.groups[1].CreateSnapshot(1, &raftpb.ConfState{}, []byte("state"))
		check(t, err)
		check(t, l.Rewrite())
		last = 1
	}
	s := sample{T: t, path: l.path, base: l.Size(), logged: &bytes.Buffer{}}
	s.notes = append(s.notes, read(t, l.path+noteSuffix))
	for _, value := range values {
		last++
		write(t, l, 1, last, value...)
		s.notes = append(s.notes, read(t, l.path+noteSuffix))
	}
	s.data = read(t, l.path)
	for offset := 0; offset < len(s.data); {
		s.starts = append(s.starts, offset)
		size, ok := readHeader(s.data[offset:])
		if !ok {
			t.Fatalf("no record at offset %d", offset)
		}
		offset += size
	}
	log.SetOutput(s.logged)
	t.Cleanup(func() { log.SetOutput(os.Stderr) })
	return s
}

// forEachSample runs a test on a new and on a compacted log, each with and without appended records.
func forEachSample(t *testing.T, test func(sample)) {
	values := [][]byte{[]byte("a"), []byte("b"), []byte("c")}
	t.Run("new", func(t *testing.T) { test(newSample(t, false)) })
	t.Run("appended", func(t *testing.T) { test(newSample(t, false, values...)) })
	t.Run("compacted", func(t *testing.T) { test(newSample(t, true)) })
	t.Run("compacted and appended", func(t *testing.T) { test(newSample(t, true, values...)) })
}

// startOf returns the offset of the record that contains the byte at offset.
func (s sample) startOf(offset int) int {
	next, _ := slices.BinarySearch(s.starts, offset+1)
	return s.starts[next-1]
}

func (s sample) lastStart() int { return s.starts[len(s.starts)-1] }

func (s sample) store(changed []byte) {
	s.Helper()
	check(s.T, os.WriteFile(s.path, changed, 0o600))
	check(s.T, os.WriteFile(s.path+noteSuffix, s.note, 0o600))
}

// expectRejected expects Open to name the file and the offset, and to leave the file unchanged.
func (s sample) expectRejected(changed []byte, offset int) {
	s.Helper()
	s.store(changed)
	_, err := Open(filepath.Dir(s.path), newGroups())
	want := fmt.Sprintf("%s: invalid record at offset %d:", s.path, offset)
	if err == nil || !strings.Contains(err.Error(), want) {
		s.Fatalf("opening %x: got error %v, want %q", changed, err, want)
	}
	if !bytes.Equal(read(s.T, s.path), changed) || !bytes.Equal(read(s.T, s.path+noteSuffix), s.note) {
		s.Fatalf("opening %x changed a file", changed)
	}
}

// expectTruncated expects Open to keep exactly the records before offset, and to log that it dropped the rest.
func (s sample) expectTruncated(changed []byte, offset int) {
	s.Helper()
	s.store(changed)
	s.logged.Reset()
	l, err := Open(filepath.Dir(s.path), newGroups())
	check(s.T, err)
	check(s.T, l.Close())
	if got := read(s.T, s.path); !bytes.Equal(got, s.data[:offset]) {
		s.Fatalf("opening %x left %d bytes, want the first %d", changed, len(got), offset)
	}
	if isLogged := strings.Contains(s.logged.String(), "truncating"); isLogged != (len(changed) > offset) {
		s.Fatalf("opening %x logged %q", changed, s.logged)
	}
}

func TestOpenRejectsChangedBitExceptInLastAppendedRecord(t *testing.T) {
	forEachSample(t, func(s sample) {
		for bit := range 8 * len(s.data) {
			changed := bytes.Clone(s.data)
			changed[bit/8] ^= 1 << (bit % 8)
			if start := s.startOf(bit / 8); start >= s.base && start == s.lastStart() {
				s.expectTruncated(changed, start)
			} else {
				s.expectRejected(changed, start)
			}
		}
	})
}

func TestOpenAcceptsCutOnlyAfterBase(t *testing.T) {
	forEachSample(t, func(s sample) {
		for size := range len(s.data) {
			if size >= s.base {
				s.expectTruncated(s.data[:size], s.startOf(size))
			} else {
				s.expectRejected(s.data[:size], s.startOf(size))
			}
		}
	})
}

func TestOpenTruncatesTailOfZeros(t *testing.T) {
	forEachSample(t, func(s sample) {
		for _, zeros := range []int{1, headerBytes, 4096} {
			s.expectTruncated(slices.Concat(s.data, make([]byte, zeros)), len(s.data))
		}
	})
}

func TestOpenAcceptsSectorOfZerosOnlyInLastRecord(t *testing.T) {
	const sectorBytes = 512
	value := bytes.Repeat([]byte("v"), 2*sectorBytes)
	s := newSample(t, true, value, value)
	withZeros := func(offset int) []byte {
		return slices.Concat(s.data[:offset], make([]byte, sectorBytes), s.data[offset+sectorBytes:])
	}

	s.expectTruncated(withZeros(s.lastStart()), s.lastStart())
	s.expectRejected(withZeros(s.base), s.base)
}

func TestOpenTruncatesTornRecordThatContainsRecord(t *testing.T) {
	inner, err := appendRecord(nil, []byte("value"))
	check(t, err)
	s := newSample(t, false, slices.Concat(inner, inner))

	s.expectTruncated(s.data[:bytes.LastIndex(s.data, inner)+1], s.lastStart())
}

func TestAppendsAfterTornRecord(t *testing.T) {
	s := newSample(t, true, []byte("kept"), []byte("torn"))
	s.note = s.notes[1]
	s.store(s.data[:len(s.data)-1])

	write(t, open(t, filepath.Dir(s.path)), 2, 2)

	l := open(t, filepath.Dir(s.path))
	expect(t, l, 1, 1, 2)
	expect(t, l, 2, 0, 2)
}

func TestOpenCreatesLogAfterCrashDuringCreation(t *testing.T) {
	for _, leftover := range [][]byte{nil, newSample(t, false).data[:5], make([]byte, 4096)} {
		dir := t.TempDir()
		check(t, os.WriteFile(filepath.Join(dir, "log.new"), leftover, 0o600))

		write(t, open(t, dir), 1, 1)

		expect(t, open(t, dir), 1, 0, 1)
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
