package sidecar

import (
	"context"
	"sync/atomic"
)

// Holds several ordinary snapshots, and fits in a small container.
const defaultSnapshotMemoryBytes = 64 << 20

// A snapshotMemory limits the total size of the received snapshots that are in memory. It outlives the sessions, as a
// handler may.
type snapshotMemory struct {
	limit    int64
	reserved atomic.Int64
	turn     chan struct{} // full while a caller is first in line; a channel serves blocked senders in order
	released chan struct{}
}

func newSnapshotMemory(limit int64) *snapshotMemory {
	return &snapshotMemory{limit: limit, turn: make(chan struct{}, 1), released: make(chan struct{}, 1)}
}

// reserve waits for memory in order of arrival. A size above the limit is granted when nothing else is reserved.
func (m *snapshotMemory) reserve(ctx context.Context, size int64) (release func(), err error) {
	if size == 0 {
		return func() {}, nil
	}
	size = min(size, m.limit)
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	for size > m.limit-m.reserved.Load() {
		select {
		case <-m.released:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	m.reserved.Add(size)
	return func() {
		m.reserved.Add(-size)
		notify(m.released)
	}, nil
}
