package sidecar

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync"
)

const (
	messagesPath = "/v1/messages"
	lengthBytes  = 8
	// As much as the sidecar itself keeps for a peer, and far more than Raft has under way.
	maxQueued      = 4096
	maxQueuedBytes = 64 << 20
)

// Send sends messages to the members in their To fields. It never blocks. Messages are dropped if there is no connection to
// the sidecar now, or if 4,096 messages or 64 MiB wait for it. Raft is told of what is lost: by ReportSnapshot for a MsgSnap,
// and otherwise by ReportUnreachable.
func (c *Client[M]) Send(messages []M) {
	for _, message := range messages {
		description := c.codec.Describe(message)
		frame := frame{to: description.To, isSnapshot: description.IsSnapshot}
		var err error
		if frame.message, err = c.codec.Marshal(message); err != nil {
			c.log.Error("a message cannot be written", "to", frame.to, "reason", err)
		}
		if frame.isSnapshot {
			c.reports.snapshotBegan(frame.to, asMessage)
		}
		if err != nil || !c.queue.Load().offer(frame) {
			c.lost(frame)
		}
	}
}

func (c *Client[M]) lost(frame frame) {
	c.dropped.Add(1)
	if frame.isSnapshot {
		c.reports.snapshotEnded(frame.to, false)
	} else {
		c.reports.unreachable(frame.to)
	}
}

// send is one POST with all messages, until the sidecar ends it.
func (c *Client[M]) send(ctx context.Context, connected func()) error {
	if err := c.checkIdentity(ctx); err != nil {
		return err
	}
	// How a snapshot ends is heard only from then on.
	select {
	case <-c.events.began:
	case <-ctx.Done():
		return ctx.Err()
	}
	queue := newQueue()
	defer func() {
		// What was written may have been in a buffer when the connection broke.
		queue.close()
		for _, frame := range queue.frames {
			c.lost(frame)
		}
		for peer := range queue.written {
			c.reports.unreachable(peer)
		}
		c.reports.snapshotsLost(asMessage)
	}()
	c.queue.Store(queue)
	connected()
	response, err := c.api.do(whenEnded(ctx, queue.close), http.MethodPost, messagesPath, queue)
	if err != nil {
		return err
	}
	response.Body.Close()
	return errors.New("the sidecar ended the request")
}

// A frame is a message that waits to be written.
type frame struct {
	message    []byte
	to         uint64
	isSnapshot bool
}

// A queue holds what waits for one connection. It is the body of the request: a u64 length, big-endian, before each message.
type queue struct {
	mutex    sync.Mutex
	isFilled *sync.Cond
	isClosed bool
	frames   []frame
	bytes    int
	written  map[uint64]struct{}
	// Only for Read.
	rest []byte
}

func newQueue() *queue {
	q := &queue{written: map[uint64]struct{}{}}
	q.isFilled = sync.NewCond(&q.mutex)
	return q
}

func closedQueue() *queue {
	q := newQueue()
	q.close()
	return q
}

// offer adds a frame if there is capacity. A large one is accepted if no other waits.
func (q *queue) offer(frame frame) bool {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	isFull := len(q.frames) >= maxQueued || q.bytes+len(frame.message) > maxQueuedBytes
	if q.isClosed || isFull && len(q.frames) > 0 {
		return false
	}
	q.frames = append(q.frames, frame)
	q.bytes += len(frame.message)
	q.isFilled.Signal()
	return true
}

// Read waits for messages, and fills the buffer with as many as there are.
func (q *queue) Read(buffer []byte) (int, error) {
	filled := copy(buffer, q.rest)
	q.rest = q.rest[filled:]
	q.mutex.Lock()
	defer q.mutex.Unlock()
	for filled == 0 && len(q.frames) == 0 && !q.isClosed {
		q.isFilled.Wait()
	}
	if q.isClosed {
		return filled, io.EOF
	}
	taken := 0
	for ; taken < len(q.frames) && len(buffer)-filled >= lengthBytes; taken++ {
		frame := q.frames[taken]
		binary.BigEndian.PutUint64(buffer[filled:], uint64(len(frame.message)))
		filled += lengthBytes
		copied := copy(buffer[filled:], frame.message)
		filled += copied
		q.rest = frame.message[copied:]
		q.bytes -= len(frame.message)
		q.written[frame.to] = struct{}{}
	}
	q.frames = slices.Delete(q.frames, 0, taken)
	return filled, nil
}

// Close is called when the request has ended.
func (q *queue) Close() error {
	q.close()
	return nil
}

func (q *queue) close() {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.isClosed = true
	q.isFilled.Broadcast()
}
