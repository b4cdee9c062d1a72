package sidecar

import (
	"context"
	"sync"
)

// How a snapshot was sent.
type mode int

const (
	asMessage mode = iota
	withData
)

// reports has what Raft must still be told. Raft may be busy, and those who report must not wait for it.
type reports struct {
	mutex sync.Mutex
	wake  chan struct{}
	lost  map[uint64]struct{}
	ended []snapshotEnd
	// Raft sends a peer one snapshot at a time, and no entries until it is told how that has ended.
	inFlight map[uint64]mode
}

type snapshotEnd struct {
	peer       uint64
	isReceived bool
}

func newReports() *reports {
	return &reports{wake: make(chan struct{}, 1), lost: map[uint64]struct{}{}, inFlight: map[uint64]mode{}}
}

func (r *reports) change(change func()) {
	r.mutex.Lock()
	change()
	r.mutex.Unlock()
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *reports) unreachable(peer uint64) {
	r.change(func() { r.lost[peer] = struct{}{} })
}

func (r *reports) snapshotBegan(peer uint64, how mode) {
	r.change(func() { r.inFlight[peer] = how })
}

// snapshotEnded does nothing if the end has been reported.
func (r *reports) snapshotEnded(peer uint64, isReceived bool) {
	r.change(func() { r.end(peer, isReceived) })
}

// snapshotsLost ends all snapshots of which nothing more will be heard.
func (r *reports) snapshotsLost(modes ...mode) {
	r.change(func() {
		for peer, how := range r.inFlight {
			for _, lost := range modes {
				if how == lost {
					r.end(peer, false)
				}
			}
		}
	})
}

func (r *reports) end(peer uint64, isReceived bool) {
	if _, isInFlight := r.inFlight[peer]; isInFlight {
		delete(r.inFlight, peer)
		r.ended = append(r.ended, snapshotEnd{peer, isReceived})
	}
}

// tell calls Raft until the client is closed.
func (r *reports) tell(ctx context.Context, raft interface {
	ReportUnreachable(uint64)
	ReportSnapshot(uint64, bool)
}) {
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		r.mutex.Lock()
		lost, ended := r.lost, r.ended
		r.lost, r.ended = map[uint64]struct{}{}, nil
		r.mutex.Unlock()
		for peer := range lost {
			raft.ReportUnreachable(peer)
		}
		for _, end := range ended {
			raft.ReportSnapshot(end.peer, end.isReceived)
		}
	}
}
