package sidecar

import (
	"context"

	"errors"
	"io"
	"net/http"

	"sync"
)

const (
	messagesPath = "/v1/messages"
	lengthBytes  = 8
	// As much as the sidecar itself keeps for a peer, and far more than Raft has under way.
	maxQueued      = 4096
	maxQueuedBytes = 64 << 20
	// What a message counts beside its size, so that many small ones are bounded too.
	frameBytes = 128
	// What a group may write in one turn.
	quantumBytes = 16 << 10
)

// Send sends messages to the members in their To fields. It never blocks. Messages are dropped if there is no connection to
// the sidecar now, or if 4,096 messages or 64 MiB wait for it. Raft is told of what is lost: by ReportSnapshot for a MsgSnap,
// and otherwise by ReportUnreachable.
func (c *Client[M]) Send(messages []M) {
	envelopes := make([]Envelope[M], len(messages))
	for i, message := range messages {
		envelopes[i].Message = message
	}
	c.SendGroups(envelopes)
}

// lost tells Raft of a message that is dropped. An outage concerns all groups.
func (c *Client[M]) lost(frame frame, isOutage bool) {
	c.dropped.Add(1)
	switch {
	case frame.isSnapshot:
		c.reports.snapshotEnded(frame.address, false)
	case isOutage || frame.group == 0:
		c.reports.unreachable(frame.member)
	default:
		c.reports.dropped(frame.member, frame.group)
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
		for _, flow := range queue.turns {
			for _, frame := range flow.frames {
				c.lost(frame, true)
			}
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

// A queue holds what waits for one connection, and is the body of the request. Groups take turns, by deficit round robin.
type queue struct {
	mutex    sync.Mutex
	isFilled *sync.Cond
	isClosed bool
	// The groups that have messages, and the same in the order of their turns.
	flows   map[uint64]*flow
	turns   []*flow
	bytes   int
	written map[uint64]struct{}
	// Only for Read: what is left of the last frame.
	header, rest []byte
	scratch      [envelopeBytes + lengthBytes]byte
}

// A flow has the messages of one group.
type flow struct {
	frames         []frame
	bytes, deficit int
}

func newQueue() *queue {
	q := &queue{flows: map[uint64]*flow{}, written: map[uint64]struct{}{}}
	q.isFilled = sync.NewCond(&q.mutex)
	return q
}

func closedQueue() *queue {
	q := newQueue()
	q.close()
	return q
}

// offer adds the frames for which there is capacity, and returns the others.
func (q *queue) offer(frames []frame) (refused []frame, isClosed bool) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if q.isClosed {
		return frames, true
	}
	for _, frame := range frames {
		if !q.add(frame) {
			refused = append(refused, frame)
		}
	}
	q.isFilled.Signal()
	return refused, false
}

// add accepts a large frame if no other waits. A group may queue as many bytes as stay free, so a flood leaves half to the others.
func (q *queue) add(frame frame) bool {
	own := q.flows[frame.group]
	if own == nil {
		own = &flow{deficit: quantumBytes}
	}
	free := maxQueuedBytes - q.bytes - frame.weight()
	isFull := len(own.frames) >= maxQueued || free < 0 || frame.group != 0 && own.bytes > free
	if isFull && len(q.turns) > 0 {
		return false
	}
	if len(own.frames) == 0 {
		q.flows[frame.group] = own
		q.turns = append(q.turns, own)
	}
	own.frames = append(own.frames, frame)
	own.bytes += frame.weight()
	q.bytes += frame.weight()
	return true
}

func (f frame) weight() int {
	return len(f.message) + frameBytes
}

// next removes the frame whose turn it is. There must be one.
func (q *queue) next() frame {
	for q.turns[0].frames[0].weight() > q.turns[0].deficit {
		q.turns[0].deficit += quantumBytes
		q.turns = append(q.turns[1:], q.turns[0])
	}
	own := q.turns[0]
	first := own.frames[0]
	own.frames[0], own.frames = frame{}, own.frames[1:]
	own.deficit -= first.weight()
	own.bytes -= first.weight()
	q.bytes -= first.weight()
	if len(own.frames) == 0 {
		delete(q.flows, first.group)
		q.turns = q.turns[1:]
	}
	return first
}

// Read waits for messages, and fills the buffer with as many as there are.
func (q *queue) Read(buffer []byte) (int, error) {
	filled := q.copyRest(buffer)
	q.mutex.Lock()
	defer q.mutex.Unlock()
	for filled == 0 && len(q.turns) == 0 && !q.isClosed {
		q.isFilled.Wait()
	}
	if q.isClosed {
		return filled, io.EOF
	}
	for filled < len(buffer) && len(q.turns) > 0 {
		frame := q.next()
		q.written[frame.member] = struct{}{}
		q.header, q.rest = frame.appendHeader(q.scratch[:0]), frame.message
		filled += q.copyRest(buffer[filled:])
	}
	return filled, nil
}

func (q *queue) copyRest(buffer []byte) int {
	ofHeader := copy(buffer, q.header)
	ofMessage := copy(buffer[ofHeader:], q.rest)
	q.header, q.rest = q.header[ofHeader:], q.rest[ofMessage:]
	return ofHeader + ofMessage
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
