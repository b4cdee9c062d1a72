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
	drops map[address]struct{}
	ended []snapshotEnd
	// Raft sends a replica one snapshot at a time, and no entries until it is told how that has ended.
	inFlight map[address]mode
}

type snapshotEnd struct {
	to         address
	isReceived bool
}

func newReports() *reports {
	return &reports{wake: make(chan struct{}, 1), lost: map[uint64]struct{}{}, drops: map[address]struct{}{},
		inFlight: map[address]mode{}}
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

func (r *reports) dropped(member, group uint64) {
	r.change(func() { r.drops[address{member: member, group: group}] = struct{}{} })
}

func (r *reports) snapshotBegan(to address, how mode) {
	r.change(func() { r.inFlight[to] = how })
}

// snapshotEnded does nothing if the end has been reported.
func (r *reports) snapshotEnded(to address, isReceived bool) {
	r.change(func() { r.end(to, isReceived) })
}

// snapshotsLost ends all snapshots of which nothing more will be heard.
func (r *reports) snapshotsLost(modes ...mode) {
	r.change(func() {
		for to, how := range r.inFlight {
			for _, lost := range modes {
				if how == lost {
					r.end(to, false)
				}
			}
		}
	})
}

func (r *reports) end(to address, isReceived bool) {
	if _, isInFlight := r.inFlight[to]; isInFlight {
		delete(r.inFlight, to)
		r.ended = append(r.ended, snapshotEnd{to, isReceived})
	}
}

// tell calls Raft until the client is closed.
func (r *reports) tell(ctx context.Context, raft interface {
	ReportUnreachable(uint64)
	ReportDropped(uint64, uint64)
	ReportSnapshot(uint64, uint64, uint64, bool)
}) {
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		r.mutex.Lock()
		lost, drops, ended := r.lost, r.drops, r.ended
		r.lost, r.drops, r.ended = map[uint64]struct{}{}, map[address]struct{}{}, nil
		r.mutex.Unlock()
		for peer := range lost {
			raft.ReportUnreachable(peer)
		}
		for drop := range drops {
			raft.ReportDropped(drop.member, drop.group)
		}
		for _, end := range ended {
			raft.ReportSnapshot(end.to.member, end.to.group, end.to.replica, end.isReceived)
		}
	}
}
