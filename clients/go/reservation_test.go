package sidecar

import (
	"bytes"
	"context"
	"runtime"
	"testing"
	"time"
)

// A loader reads each snapshot into memory, and holds it until it is told to return.
type loader struct {
	read   chan int
	loaded chan struct{}
}

func (loader) Receive(context.Context, Message) error { return nil }

func (l loader) ReceiveSnapshot(_ context.Context, s Snapshot) error {
	data, err := s.ReadAll()
	if err == nil {
		l.read <- len(data)
		<-l.loaded
	}
	return err
}

func TestSnapshotsWaitForMemoryInOrder(t *testing.T) {
	node, memory := loader{make(chan int, 3), make(chan struct{})}, newSnapshotMemory(10)
	s := &session{Context: context.Background(), client: &Client{handler: node, snapshotMemory: memory}}
	receive := func(size int) {
		go s.handleSnapshot(Snapshot{Data: bytes.NewReader(make([]byte, size)), Size: int64(size)})
	}
	receive(6)
	equal(t, next(t, node.read), 6)
	receive(11)
	for len(memory.turn) == 0 && len(node.read) == 0 {
		runtime.Gosched()
	}
	receive(1)

	for _, size := range []int{11, 1} {
		select {
		case early := <-node.read:
			t.Fatalf("read %d bytes before the earlier snapshot was accepted", early)
		case <-time.After(50 * time.Millisecond):
		}
		node.loaded <- struct{}{}
		equal(t, next(t, node.read), size)
	}
	close(node.loaded)
}

func TestWaitForMemoryEndsWithSession(t *testing.T) {
	memory := newSnapshotMemory(10)
	_, err := memory.reserve(context.Background(), 6)
	check(t, err)
	ended, end := context.WithCancelCause(context.Background())
	end(ErrClosed)

	_, err = memory.reserve(ended, 5)

	equal(t, err, ErrClosed)
	_, err = memory.reserve(context.Background(), 4)
	check(t, err)
}

func TestNegativeSnapshotMemoryIsRejected(t *testing.T) {
	_, err := Start(Config{URL: "unix:/absent", Member: 1, Cluster: 1, SnapshotMemoryBytes: -1}, loader{})
	contains(t, err, "must be at least 0, but is -1")
}
