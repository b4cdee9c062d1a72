package sidecar

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	pingInterval = time.Second

	// A session ends when the sidecar is silent, or this process is suspended, for this long.
	silenceTimeout = 4 * time.Second

	// The limit of each queue. The urgent one must hold a tick's heartbeats of all groups: at least 100,000.
	queueBytes      = 32 << 20
	queueFullDetail = "the queue to the sidecar is full (32 MiB for entries, and as much for other messages)"

	// Further offers are ignored. A sidecar has at most 256 on offer, and one more for each of 256 peers.
	maxFetches = 512
)

var errSuspended = errors.New("this process was suspended or stalled for more than " + silenceTimeout.String())

// A session is one connection that carries messages. One goroutine reads it, one writes it, and one keeps time.
//
// It is also the context of the handler's calls, canceled with the reason for which the session ended.
type session struct {
	context.Context
	end context.CancelCauseFunc

	client   *Client
	conn     *conn
	id       uint64
	wake     chan struct{} // wakes the writer
	closing  atomic.Bool   // set by Client.Close
	lastTick atomic.Int64  // the uptime at the last ping
	fetches  atomic.Int32
	draining bool // accessed only by the reader
	reading  sync.WaitGroup

	// Guarded by client.mu.
	urgent, bulk queue
	recipients   map[uint64]bool
	transfers    map[uint64]chan struct{} // a semaphore for the snapshots to each member
}

// connect opens a session and waits for the Welcome.
func (c *Client) connect() (*session, error) {
	s := &session{client: c, wake: make(chan struct{}, 1), recipients: map[uint64]bool{}}
	s.transfers = map[uint64]chan struct{}{}
	s.urgent.limit, s.bulk.limit = queueBytes, queueBytes
	s.Context, s.end = context.WithCancelCause(c.ctx)
	welcome, err := s.handshake()

	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		s.end(err)
		c.session = nil
		return nil, err
	}
	s.id, c.maxMessage = welcome[1].uint, int(min(welcome[2].uint, maxMessageBytes))
	s.conn.maxFrame += uint64(c.maxMessage)
	close(c.connected)
	return s, nil
}

func (s *session) handshake() (welcome fields, err error) {
	c := s.client
	if s.conn, err = c.dialer.dial(s.Context, socketBufferBytes); err != nil {
		return welcome, err
	}
	c.mu.Lock()
	c.session = s // Later membership changes are queued behind the Hello.
	hello := encodeHello(c.config, c.membership.restart())
	c.mu.Unlock()
	// The Hello counts as the first ping, so that a suspension during the handshake ends the session too.
	s.lastTick.Store(int64(uptime()))
	if err := s.conn.send(hello); err != nil {
		return welcome, err
	}
	return s.conn.await(toNodeWelcome)
}

// run serves the session and returns the reason for which it ended. The reader may still be in a call of Receive.
func (s *session) run() error {
	c := s.client
	c.log.Info("connected to the sidecar")
	s.tick()
	s.conn.SetDeadline(time.Time{})
	s.conn.pinged = true
	s.reading.Add(1)
	go func() {
		defer s.reading.Done()
		s.fail(s.read())
	}()
	go func() {
		if err := s.write(); err != nil {
			s.fail(err)
		}
	}()

	ticker := time.NewTicker(pingInterval)
	defer ticker.Stop()
	for s.Err() == nil {
		select {
		case <-ticker.C:
			s.tick()
		case <-s.Done():
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.session, c.connected = nil, make(chan struct{})
	s.urgent, s.bulk = queue{}, queue{}
	for member := range s.recipients {
		c.losses.add(Loss{Member: member, AllGroups: true, Reason: "no_session"})
	}
	return context.Cause(s.Context)
}

// fail ends the session after an I/O error, which is expected once Close has shut down the output.
func (s *session) fail(err error) {
	if s.closing.Load() {
		err = ErrClosed
	}
	if s.Err() == nil { // After a suspension, the error is only its consequence.
		s.end(err)
	}
}

// tick records that this process is running, and queues a ping.
func (s *session) tick() {
	if now := uptime(); s.Err() == nil {
		s.lastTick.Store(int64(now))
	}
	s.client.mu.Lock()
	defer s.client.mu.Unlock()
	s.enqueueControl(pingFrame)
}

// Err implements [context.Context]. It first ends the session if the process was suspended: the goroutines then resume
// in any order, and old messages look fresh to those that run before the timer.
func (s *session) Err() error {
	if uptime()-time.Duration(s.lastTick.Load()) > silenceTimeout {
		s.end(errSuspended)
	}
	return s.Context.Err()
}

func (s *session) read() error {
	if onConnect := s.client.config.OnConnect; onConnect != nil {
		onConnect(s)
	}
	for {
		kind, body, err := s.conn.readFrame()
		if s.Err() != nil {
			return s.Err()
		}
		if err != nil {
			return err
		}
		if err := s.handle(kind, body); err != nil {
			return fmt.Errorf("invalid frame %d from the sidecar: %w", kind, err)
		}
	}
}

func (s *session) handle(kind int, body []byte) error {
	c := s.client
	switch kind {
	case toNodeMessage:
		m, err := decodeMessage(body)
		if err != nil || s.closing.Load() {
			return err
		}
		if err := c.handler.Receive(s, m); err != nil && s.Err() == nil {
			c.log.Limited("dropped a received message", "member", hex(m.Member), "group", m.Group, "error", err)
		}
	case toNodeLoss:
		return decodeLoss(body, c.losses.add)
	case toNodeDown:
		down, err := decode(body)
		if err == nil && down[1].uint != 0 && c.config.OnDown != nil && !s.closing.Load() {
			c.config.OnDown(s, down[1].uint)
		}
		return err
	case toNodeSnapshotOffer:
		id, snapshot, err := decodeOffer(body)
		if err != nil {
			return err
		}
		if s.fetches.Load() < maxFetches {
			s.fetches.Add(1)
			go s.receiveSnapshot(id, snapshot)
		} else {
			c.log.Limited("ignored a snapshot: too many are being received", "member", hex(snapshot.Member), "limit", maxFetches)
		}
	case toNodeMembershipResult:
		result, err := decode(body)
		if err != nil {
			return err
		}
		c.completeMembershipChange(result.asResult())
	case toNodeDraining:
		draining, err := decode(body)
		if err != nil || s.draining {
			return err
		}
		s.draining = true
		grace := time.Duration(min(draining[1].uint, math.MaxInt32)) * time.Millisecond
		c.log.Info("the sidecar is shutting down", "grace", grace)
		if c.config.OnDrain != nil {
			go c.config.OnDrain(grace)
		}
	}
	return nil
}

// write returns nil when the session has ended, or when it is closing and everything is written.
func (s *session) write() error {
	var frames []frame
	for s.Err() == nil {
		closing := s.closing.Load()
		// Dequeue only a buffer's worth of bulk messages, so that the next urgent ones can overtake the rest.
		s.client.mu.Lock()
		frames = s.bulk.pop(s.urgent.pop(frames[:0], s.urgent.bytes), bufferBytes)
		s.client.mu.Unlock()
		for _, f := range frames {
			if err := s.conn.writeFrame(f); err != nil {
				return err
			}
		}
		if len(frames) > 0 {
			clear(frames)
			continue
		}
		if err := s.conn.w.Flush(); err != nil {
			return err
		}
		if closing {
			// Let the sidecar close first. Closing a socket with unread input would discard its unsent output.
			return s.conn.closeWrite()
		}
		select {
		case <-s.wake:
		case <-s.Done():
		}
	}
	return nil
}

// enqueue queues a message if it fits. client.mu must be held.
func (s *session) enqueue(m Message) bool {
	q, f := &s.urgent, frame{message: m}
	if m.Bulk {
		q = &s.bulk
	}
	if len(q.frames) > 0 && q.bytes+f.size() > q.limit {
		return false
	}
	q.push(f)
	s.recipients[m.Member] = true
	notify(s.wake)
	return true
}

// enqueueControl queues an encoded frame regardless of the limit. client.mu must be held.
func (s *session) enqueueControl(encoded []byte) {
	s.urgent.push(frame{encoded: encoded})
	notify(s.wake)
}

// A frame waits to be written. It is either already encoded, or a message.
type frame struct {
	encoded []byte
	message Message
}

// size estimates the memory that a queued frame occupies.
func (f frame) size() int { return 128 + len(f.encoded) + len(f.message.Raftpb) }

type queue struct {
	frames       []frame
	bytes, limit int
}

func (q *queue) push(f frame) {
	q.frames = append(q.frames, f)
	q.bytes += f.size()
}

// pop moves frames to out until the queue is empty, or at least the given number of bytes has been moved.
func (q *queue) pop(out []frame, bytes int) []frame {
	n := 0
	for rest := q.bytes - bytes; n < len(q.frames) && q.bytes > rest; n++ {
		q.bytes -= q.frames[n].size()
	}
	out = append(out, q.frames[:n]...)
	clear(q.frames[:n])
	if n == len(q.frames) {
		q.frames = q.frames[:0]
	} else {
		q.frames = q.frames[n:]
	}
	return out
}
