package wal

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestOpenRejectsLostEndOnlyIfItWasSynced(t *testing.T) {
	forEachSample(t, func(s sample) {
		ends := append(slices.Clone(s.starts[slices.Index(append(s.starts, len(s.data)), s.base):]), len(s.data))
		for i, synced := range ends {
			s.note = s.notes[i]
			s.expectTruncated(s.data, len(s.data))
			for size := s.base; size < len(s.data); size++ {
				for _, changed := range [][]byte{s.data[:size], slices.Concat(s.data[:size], bytes.Repeat([]byte{0xff}, 99))} {
					if size < synced {
						s.expectRejected(changed, s.startOf(size))
					} else {
						s.expectTruncated(changed, s.startOf(size))
					}
				}
			}
		}
	})
}

func TestOpenIgnoresTornNote(t *testing.T) {
	s := newSample(t, true, []byte("a"))
	for i := range noteBytes {
		flipped := bytes.Clone(s.notes[1])
		flipped[i] ^= 1
		for _, s.note = range [][]byte{s.notes[1][:i], flipped, make([]byte, noteBytes)} {
			s.expectTruncated(s.data[:s.base+1], s.base)
		}
	}
}

func TestOpenIgnoresNoteFromBeforeCompaction(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	// Both logs have a base with the same number of groups.
	check(t, l.Rewrite())
	for range 10 {
		write(t, l, 1, 1)
	}
	earlier := read(t, l.path+noteSuffix)
	check(t, l.Rewrite())
	check(t, os.WriteFile(l.path+noteSuffix, earlier, 0o600))

	expect(t, open(t, dir), 1, 0, 1)
}

func TestOpenNotesLogThatHadNoNote(t *testing.T) {
	s := newSample(t, true, []byte("a"))
	check(t, os.Remove(s.path+noteSuffix))

	open(t, filepath.Dir(s.path))

	s.note = read(t, s.path+noteSuffix)
	s.expectRejected(s.data[:s.base], s.base)
}

func TestOpenRejectsNoteWithoutLog(t *testing.T) {
	s := newSample(t, false)
	check(t, os.Remove(s.path))

	_, err := Open(filepath.Dir(s.path), newGroups())

	if err == nil || !strings.Contains(err.Error(), s.path+": the file is missing") {
		t.Errorf("got error %v, want one that names the missing log", err)
	}
	if _, err := os.Stat(s.path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the log was created again: %v", err)
	}
}
