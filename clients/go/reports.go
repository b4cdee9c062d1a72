package sidecar

import (
	"context"
	"slices"
	"sync"
)

// reports queues notifications of delivery failures and snapshot results, so that the goroutines that produce them
// never block on Raft.
type reports struct {
	mutex   sync.Mutex
	wake    chan struct{}
	peers   map[uint64]struct{}
	routes  map[route]struct{}
	results []snapshotResult
	// Snapshots that are awaiting a result, oldest first.
	pending map[address][]*pendingSnapshot
}

// A pendingSnapshot identifies a sent snapshot whose result has not yet been reported to Raft.
type pendingSnapshot struct{ to address }

type snapshotResult struct {
	to       address
	received bool
}

// A reporter is the subset of Groups that does not depend on the message type.
type reporter interface {
	ReportUnreachable(member uint64)
	ReportDropped(member, group uint64)
	ReportSnapshot(member, group, replica uint64, received bool)
}

func newReports() *reports {
	return &reports{wake: make(chan struct{}, 1), peers: map[uint64]struct{}{}, routes: map[route]struct{}{},
		pending: map[address][]*pendingSnapshot{}}
}

func (r *reports) update(change func()) {
	r.mutex.Lock()
	change()
	r.mutex.Unlock()
	signal(r.wake)
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

func (r *reports) unreachable(peer uint64) {
	r.update(func() { r.peers[peer] = struct{}{} })
}

func (r *reports) dropped(to route) {
	r.update(func() { r.routes[to] = struct{}{} })
}

func (r *reports) beginSnapshot(to address) *pendingSnapshot {
	snapshot := &pendingSnapshot{to}
	r.update(func() { r.pending[to] = append(r.pending[to], snapshot) })
	return snapshot
}

// failSnapshot reports a snapshot as failed, unless it already has a result.
func (r *reports) failSnapshot(snapshot *pendingSnapshot) {
	r.update(func() { r.complete(snapshot.to, slices.Index(r.pending[snapshot.to], snapshot), false) })
}

// completeSnapshot records the result reported by the sidecar. The result applies to the replica's oldest pending
// snapshot, if there is one.
func (r *reports) completeSnapshot(to address, received bool) {
	r.update(func() { r.complete(to, 0, received) })
}

func (r *reports) failAllSnapshots() {
	r.update(func() {
		for to, snapshots := range r.pending {
			for range snapshots {
				r.complete(to, 0, false)
			}
		}
	})
}

func (r *reports) complete(to address, position int, received bool) {
	snapshots := r.pending[to]
	if position < 0 || position >= len(snapshots) {
		return
	}
	if r.pending[to] = slices.Delete(snapshots, position, position+1); len(snapshots) == 1 {
		delete(r.pending, to)
	}
	r.results = append(r.results, snapshotResult{to, received})
}

// deliver passes the queued notifications to Raft until ctx is done.
func (r *reports) deliver(ctx context.Context, raft reporter) {
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		r.mutex.Lock()
		peers, routes, results := r.peers, r.routes, r.results
		r.peers, r.routes, r.results = map[uint64]struct{}{}, map[route]struct{}{}, nil
		r.mutex.Unlock()
		for peer := range peers {
			raft.ReportUnreachable(peer)
		}
		for to := range routes {
			raft.ReportDropped(to.member, to.group)
		}
		for _, result := range results {
			raft.ReportSnapshot(result.to.member, result.to.group, result.to.replica, result.received)
		}
	}
}
