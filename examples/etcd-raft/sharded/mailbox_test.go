package main

import (
	"context"
	"maps"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

func TestFloodingGroupLosesOnlyItsOwnMessages(t *testing.T) {
	var b mailboxes
	ended, end := context.WithCancel(context.Background())
	large := &raftpb.Message{Context: make([]byte, mailboxBytes)}
	for range mailboxMessages + 1 {
		b.put(t.Context(), 1, &raftpb.Message{})
		b.put(t.Context(), 2, large)
	}
	b.put(t.Context(), 3, &raftpb.Message{})
	b.put(ended, 4, &raftpb.Message{})
	end()

	got := map[uint64]int{}
	for group := range b.drain() {
		got[group]++
	}
	if want := map[uint64]int{1: mailboxMessages, 2: 1, 3: 1}; !maps.Equal(got, want) {
		t.Errorf("got %v messages per group, want %v", got, want)
	}
}
