package sidecar

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
)

// The maximum number of peer sets retained as fallbacks. This bounds memory use if the node keeps changing its peers
// while the sidecar is down.
const maxPeerSets = 8

// Peers is the cluster membership according to the local Raft node. Both fields may include the local member.
type Peers struct {
	// URLs contains the peer URLs of each member, by ID.
	URLs map[uint64][]string
	// Removed contains the IDs of former members. The sidecar notifies them of their removal.
	Removed []uint64
}

// SetPeers sets the desired peers without blocking. The client retries until the sidecar accepts the set, and sends it
// again after each reconnect. Messages to a new peer are held until the set is accepted. Unchanged peers keep their
// connections.
//
// The returned channel yields one value, which the caller may ignore: nil if the set was accepted or superseded; a
// StatusError if the set is invalid, in which case the previous set remains in effect; or ErrClosed.
func (c *Client[M]) SetPeers(peers Peers) <-chan error {
	set := &peerSet{Peers: map[hexID]peerDocument{}, Removed: []hexID{}, result: make(chan error, 1)}
	for id, urls := range peers.URLs {
		if id != c.config.Member {
			set.Peers[hexID(id)] = peerDocument{URLs: slices.Clone(urls)}
		}
	}
	for _, id := range peers.Removed {
		set.Removed = append(set.Removed, hexID(id))
	}
	result := set.result
	c.peers.push(set)
	return result
}

type members = map[uint64]struct{}

// A peerSet is the body of PUT /v1/peers.
type peerSet struct {
	Peers   map[hexID]peerDocument `json:"peers"`
	Removed []hexID                `json:"removed"`
	// result is set to nil after the result has been sent. Guarded by peerState.mutex.
	result chan error
}

type peerDocument struct {
	URLs []string `json:"urls"`
}

func (s *peerSet) resolve(err error) {
	if s.result != nil {
		s.result <- err
		s.result = nil
	}
}

func (s *peerSet) members() members {
	ids := members{}
	for id := range s.Peers {
		ids[uint64(id)] = struct{}{}
	}
	return ids
}

// peerState tracks the desired peers. It holds back messages to a peer until the sidecar has added that peer.
type peerState struct {
	mutex sync.Mutex
	// The requested peer sets, oldest first. The last one is the desired set. Earlier sets are kept as fallbacks in
	// case the sidecar rejects the desired set.
	sets   []*peerSet
	closed bool
	// changed is closed and replaced on every state change to wake waiting goroutines.
	changed chan struct{}

	// The remaining fields are reset for each session.
	queue *sendQueue
	// known contains the peers that the sidecar has confirmed. missing contains the desired peers that are not yet
	// confirmed.
	known, missing members
	acknowledged   *peerSet
}

func (p *peerState) update(change func()) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	change()
	p.missing = nil
	if len(p.sets) > 0 {
		p.missing = p.sets[len(p.sets)-1].members()
		maps.DeleteFunc(p.missing, func(id uint64, _ struct{}) bool { _, ok := p.known[id]; return ok })
	}
	if p.queue != nil {
		p.queue.hold(p.missing)
	}
	close(p.changed)
	p.changed = make(chan struct{})
}

// await blocks until condition returns true. The condition is evaluated under the lock.
func (p *peerState) await(ctx context.Context, condition func() bool) error {
	for {
		p.mutex.Lock()
		ok, changed := condition(), p.changed
		p.mutex.Unlock()
		if ok {
			return ctx.Err()
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// awaitMember blocks until the sidecar has added the member as a peer. It does not block if the member is not a desired
// peer.
func (p *peerState) awaitMember(ctx context.Context, member uint64) error {
	return p.await(ctx, func() bool { _, isMissing := p.missing[member]; return !isMissing })
}

func (p *peerState) push(set *peerSet) {
	p.update(func() {
		if p.closed {
			set.resolve(ErrClosed)
			return
		}
		if p.sets = append(p.sets, set); len(p.sets) > maxPeerSets {
			p.sets[1].resolve(nil)
			p.sets = slices.Delete(p.sets, 1, 2)
		}
	})
}

func (p *peerState) attach(queue *sendQueue, known members) {
	p.update(func() { p.queue, p.known, p.acknowledged = queue, known, nil })
}

func (p *peerState) detach() { p.attach(nil, nil) }

func (p *peerState) close() {
	p.update(func() {
		p.closed = true
		for _, set := range p.sets {
			set.resolve(ErrClosed)
		}
	})
}

// begin is called before a peer set is sent. It marks members that are not in the set as unconfirmed, because the
// request may remove them. It returns the previously confirmed members.
func (p *peerState) begin(set *peerSet) (before members) {
	p.update(func() {
		before, p.known, p.acknowledged = p.known, maps.Clone(p.known), nil
		maps.DeleteFunc(p.known, func(id uint64, _ struct{}) bool { _, ok := set.Peers[hexID(id)]; return !ok })
	})
	return before
}

func (p *peerState) accept(set *peerSet) {
	p.update(func() {
		p.known, p.acknowledged = set.members(), set
		if position := slices.Index(p.sets, set); position >= 0 {
			for _, replaced := range p.sets[:position+1] {
				replaced.resolve(nil)
			}
			p.sets = slices.Delete(p.sets, 0, position)
		}
	})
}

func (p *peerState) reject(set *peerSet, known members, err error) {
	p.update(func() {
		set.resolve(err)
		p.known, p.sets = known, slices.DeleteFunc(p.sets, func(each *peerSet) bool { return each == set })
	})
}

// updatePeers sends the desired peer set to the sidecar, retrying until it is acknowledged. Only one request is in
// flight at a time.
func (s *session[M]) updatePeers() error {
	p := &s.peers
	for retry := (backoff{}); ; {
		var set *peerSet
		if err := p.await(s.ctx, func() bool {
			if len(p.sets) == 0 {
				return false
			}
			set = p.sets[len(p.sets)-1]
			return set != p.acknowledged
		}); err != nil {
			return err
		}
		known := p.begin(set)
		switch err := s.api.call(s.ctx, http.MethodPut, "/v1/peers", set, nil); {
		case err == nil:
			p.accept(set)
			retry = backoff{}
		case hasStatus(err, http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge,
			http.StatusUnsupportedMediaType):
			s.log.Error("failed to update peers: invalid peer set", "error", err)
			p.reject(set, known, fmt.Errorf("invalid peers: %w", err))
		case s.ctx.Err() == nil:
			s.log.warn("failed to update peers; retrying", "error", err)
			retry.wait(s.ctx)
		}
	}
}
