package sidecar

import (
	"errors"
	"maps"
	"slices"
	"sync"
)

const (
	// The byte limit for queued bulk messages. A single backlog may use up to 32 MiB, which is four times the
	// recommended in-flight limit per follower.
	maxBulkBytes = 64 << 20
	// The byte limit for queued urgent messages. It is large enough for 100,000 groups to send one heartbeat each to
	// two followers.
	maxUrgentBytes = 32 << 20
	// The number of bytes that may be written for a route in each round-robin turn.
	quantumBytes = 16 << 10
)

var errQueueClosed = errors.New("connection closed")

// A sendQueue holds the outgoing messages of one session. It also serves as the request body of the session's POST
// /v1/messages.
type sendQueue struct {
	mutex    sync.Mutex
	readable sync.Cond
	closed   bool
	// MsgApp, MsgProp and MsgSnap are bulk messages. All other messages are urgent and are written before bulk
	// messages.
	urgent, bulk scheduler
	// The routes on which a received message was dropped. The sender on each route must be notified.
	overflows map[route]struct{}
	// Members whose messages are held until the sidecar has added them as peers.
	held map[uint64]struct{}
	// Members for which a message was queued during this session.
	recipients map[uint64]struct{}

	// The unwritten part of the current frame. Accessed only by Read.
	header, rest []byte
	scratch      [32]byte
}

// A scheduler serves routes by deficit round robin.
type scheduler struct {
	pool[route, frame]
	// The backlogs in round-robin order, excluding those whose messages are on hold.
	turns []*backlog[route, frame]
}

func newSendQueue() *sendQueue {
	q := &sendQueue{overflows: map[route]struct{}{}, recipients: map[uint64]struct{}{}}
	q.urgent.pool, q.bulk.pool = newPool[route, frame](maxUrgentBytes), newPool[route, frame](maxBulkBytes)
	q.readable.L = &q.mutex
	return q
}

// offer enqueues frames. It returns the frames that were dropped, which may include previously queued ones.
func (q *sendQueue) offer(frames []frame) (dropped []frame, closed bool) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if q.closed {
		return frames, true
	}
	for _, f := range frames {
		class := &q.bulk
		if f.isUrgent() {
			class = &q.urgent
		}
		created, lost := class.add(f.route, f)
		dropped = append(dropped, lost...)
		if created != nil {
			q.recipients[f.member] = struct{}{}
			class.schedule(created, q.held)
		}
	}
	q.readable.Signal()
	return dropped, false
}

func (q *sendQueue) overflow(from route) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.overflows[from] = struct{}{}
	q.readable.Signal()
}

// hold pauses sending to the given members and resumes sending to all others.
func (q *sendQueue) hold(members map[uint64]struct{}) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if maps.Equal(q.held, members) {
		return
	}
	q.held = members
	for _, class := range []*scheduler{&q.urgent, &q.bulk} {
		class.turns = nil
		for _, b := range class.byKey {
			class.schedule(b, members)
		}
	}
	q.readable.Signal()
}

func (s *scheduler) schedule(b *backlog[route, frame], held map[uint64]struct{}) {
	if _, isHeld := held[b.key.member]; !isHeld {
		b.deficit = quantumBytes
		s.turns = append(s.turns, b)
	}
}

func (s *scheduler) next() (f frame, ok bool) {
	for !ok && len(s.turns) > 0 {
		b := s.turns[0]
		if len(b.messages) > 0 {
			weight := s.weight(b.messages[0])
			if weight > b.deficit && len(s.turns) > 1 {
				b.deficit += quantumBytes
				s.turns[0], s.turns = nil, append(s.turns[1:], b)
				continue
			}
			b.deficit = max(0, b.deficit-weight)
			f, ok = s.pop(b), true
		}
		if len(b.messages) == 0 {
			delete(s.byKey, b.key)
			s.turns[0], s.turns = nil, s.turns[1:]
		}
	}
	return f, ok
}

// advance moves to the next frame and reports whether there is one.
func (q *sendQueue) advance() bool {
	if len(q.overflows) > 0 {
		for from := range q.overflows {
			delete(q.overflows, from)
			q.header, q.rest = from.appendMarked(q.scratch[:0], overflowMarker), nil
			return true
		}
	}
	f, ok := q.urgent.next()
	if !ok {
		f, ok = q.bulk.next()
	}
	if q.rest = f.message; ok {
		q.header = f.appendHeader(q.scratch[:0], len(f.message))
	}
	return ok
}

// Read blocks until a frame is available, then fills the buffer with as many frames as possible.
func (q *sendQueue) Read(buffer []byte) (int, error) {
	filled := q.copyRest(buffer)
	q.mutex.Lock()
	defer q.mutex.Unlock()
	for !q.closed {
		for filled < len(buffer) && q.advance() {
			filled += q.copyRest(buffer[filled:])
		}
		if filled > 0 {
			return filled, nil
		}
		q.readable.Wait()
	}
	return 0, errQueueClosed
}

func (q *sendQueue) copyRest(buffer []byte) int {
	headerLen := copy(buffer, q.header)
	messageLen := copy(buffer[headerLen:], q.rest)
	q.header, q.rest = q.header[headerLen:], q.rest[messageLen:]
	return headerLen + messageLen
}

// close unblocks Read and rejects further frames.
func (q *sendQueue) close() {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.closed = true
	q.readable.Broadcast()
}

// discard drops all frames from a closed queue. It returns the number of dropped frames and every member for which a
// frame was queued during the session.
func (q *sendQueue) discard() (dropped int, recipients []uint64) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	return q.urgent.clear() + q.bulk.clear(), slices.Collect(maps.Keys(q.recipients))
}
