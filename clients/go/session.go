package sidecar

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	messagesPath = "/v1/messages"
	// The maximum time for which the process may be suspended without ending the session. After a longer suspension,
	// proposals waiting in the socket buffers are too stale to deliver.
	maxSuspension = 4 * time.Second
	clockInterval = 250 * time.Millisecond
)

var errSuspended = fmt.Errorf("the process was suspended for %v or more", maxSuspension)

// A session is a set of streaming requests to the sidecar: events, incoming messages, incoming snapshots and outgoing
// messages. When any of them terminates, the others are canceled and all queued messages are discarded.
type session[M any] struct {
	*Client[M]
	ctx   context.Context
	end   context.CancelCauseFunc
	tasks sync.WaitGroup

	startTime time.Time
	// The time of the last clock tick, relative to startTime.
	lastTick atomic.Int64

	queue          *sendQueue
	largeSnapshots chan largeSnapshot
	// A semaphore per member that limits concurrent snapshot uploads.
	uploadSlots sync.Map
	receiver
}

// runSession runs one session and returns the error that terminated it. It invokes the callback once all requests are
// open.
func (c *Client[M]) runSession(connected func()) error {
	s := &session[M]{Client: c, startTime: time.Now(), queue: newSendQueue(),
		largeSnapshots: make(chan largeSnapshot, maxLargeSnapshots)}
	s.snapshotSlots = make(chan struct{}, maxReceivedSnapshots)
	s.ctx, s.end = context.WithCancelCause(c.closed)
	s.spawn(s.watchClock)
	if err := s.open(); err != nil {
		s.end(err)
	} else {
		connected()
	}
	<-s.ctx.Done()

	c.session.Store(nil)
	s.queue.close()
	dropped, recipients := s.queue.discard()
	c.dropped.Add(uint64(dropped))
	for _, member := range recipients {
		c.reports.unreachable(member)
	}
	c.reports.failAllSnapshots()
	s.tasks.Wait()
	c.peers.detach()
	c.dispatcher.clear()
	c.api.close()
	return context.Cause(s.ctx)
}

// spawn runs a task in a new goroutine and terminates the session when the task returns.
func (s *session[M]) spawn(task func() error) {
	s.tasks.Add(1)
	go func() {
		defer s.tasks.Done()
		s.end(task())
	}()
}

func (s *session[M]) open() error {
	known, err := s.checkIdentity()
	if err != nil {
		return err
	}
	// Subscribe to events before sending any message, so that no drop or snapshot result is missed.
	subscribed := make(chan struct{})
	s.spawn(func() error { return s.readEvents(sync.OnceFunc(func() { close(subscribed) })) })
	select {
	case <-subscribed:
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
	query := "?snapshot-data=inline"
	if s.config.SeparateSnapshotData {
		query = ""
	}
	var bodies []io.ReadCloser
	for _, path := range []string{messagesPath, messagesPath + "/snapshots"} {
		response, err := s.api.do(s.ctx, http.MethodGet, path+query, nil)
		if len(bodies) > 0 && hasStatus(err, http.StatusNotFound) {
			break // Older sidecars have no separate snapshot stream.
		}
		if err != nil {
			return fmt.Errorf("GET %s failed: %w", path, err) // Canceling the context closes any open response.
		}
		bodies = append(bodies, response.Body)
	}
	s.peers.attach(s.queue, known)
	// Publish the session before delivering any message. Otherwise, Send would drop Raft's responses to those messages.
	s.session.Store(s)
	for _, body := range bodies {
		s.spawn(func() error { return s.read(body) })
	}
	s.spawn(s.write)
	s.spawn(s.writeLargeSnapshots)
	s.spawn(s.updatePeers)
	return nil
}

// checkIdentity verifies that the sidecar belongs to this member, and returns its peers.
func (s *session[M]) checkIdentity() (members, error) {
	var status struct {
		Member, Cluster hexID
		Peers           []struct{ ID hexID }
	}
	if err := s.api.call(s.ctx, http.MethodGet, "/v1/status", nil, &status); err != nil {
		return nil, err
	}
	if uint64(status.Member) != s.config.Member || uint64(status.Cluster) != s.config.Cluster {
		err := &WrongSidecarError{URL: s.config.URL, Member: uint64(status.Member), Cluster: uint64(status.Cluster),
			ExpectedMember: s.config.Member, ExpectedCluster: s.config.Cluster}
		s.stop(err)
		return nil, err
	}
	known := members{}
	for _, peer := range status.Peers {
		known[uint64(peer.ID)] = struct{}{}
	}
	return known, nil
}

// watchClock updates lastTick periodically. After a suspension it leaves lastTick unchanged, so isLive keeps returning
// false.
func (s *session[M]) watchClock() error {
	ticker := time.NewTicker(clockInterval)
	defer ticker.Stop()
	for {
		now := time.Since(s.startTime)
		if !s.isLive() {
			return s.ctx.Err()
		}
		s.lastTick.Store(int64(now))
		select {
		case <-ticker.C:
		case <-s.ctx.Done():
		}
	}
}

// isLive reports whether received messages may be delivered. It terminates the session if the process was suspended,
// because a stale proposal in a socket buffer could overwrite newer writes.
func (s *session[M]) isLive() bool {
	if time.Since(s.startTime)-time.Duration(s.lastTick.Load()) >= maxSuspension {
		s.end(errSuspended)
	}
	return s.ctx.Err() == nil
}
