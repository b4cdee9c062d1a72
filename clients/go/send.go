package sidecar

import (
	"context"
	"errors"
	"io"
	"maps"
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
			for _, frame := range flow.messages {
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
	backlog[frame]
	deficit int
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

// offer adds the frames, and returns those that it drops, which may have been added earlier.
func (q *queue) offer(frames []frame) (refused []frame, isClosed bool) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if q.isClosed {
		return frames, true
	}
	for _, frame := range frames {
		refused = append(refused, q.add(frame)...)
	}
	q.isFilled.Signal()
	return refused, false
}

// add returns the frames that it drops. It accepts a frame of any size if no other waits. A group may fill half of the queue,
// and displaces the longest backlogs of other groups if the queue is full.
func (q *queue) add(next frame) (dropped []frame) {
	own := q.flows[next.group]
	if own == nil {
		own = &flow{deficit: quantumBytes}
	}
	excess := q.bytes + next.weight() - maxQueuedBytes
	fits := len(own.messages) < maxQueued && excess <= 0
	if next.group != 0 {
		fits = own.hasSpace(next) && next.weight() <= maxQueuedBytes/2
	}
	if !fits && len(q.turns) > 0 {
		return []frame{next}
	}
	if excess > 0 && len(q.turns) > 0 {
		dropped = q.shed(excess + shedBytes)
		if q.bytes+next.weight() > maxQueuedBytes {
			return append(dropped, next)
		}
	}
	if len(own.messages) == 0 {
		q.flows[next.group] = own
		q.turns = append(q.turns, own)
	}
	own.push(next)
	q.bytes += next.weight()
	return dropped
}

// shed drops frames of groups, to free the given bytes.
func (q *queue) shed(bytes int) []frame {
	var backlogs []*backlog[frame]
	for _, flow := range q.turns {
		if flow.messages[0].group != 0 {
			backlogs = append(backlogs, &flow.backlog)
		}
	}
	dropped := shed(backlogs, bytes)
	for _, frame := range dropped {
		q.bytes -= frame.weight()
	}
	q.turns = slices.DeleteFunc(q.turns, func(f *flow) bool { return len(f.messages) == 0 })
	maps.DeleteFunc(q.flows, func(_ uint64, f *flow) bool { return len(f.messages) == 0 })
	return dropped
}

func (f frame) weight() int {
	return len(f.message) + frameBytes
}

// next removes the frame whose turn it is. There must be one.
func (q *queue) next() frame {
	for q.turns[0].messages[0].weight() > q.turns[0].deficit {
		q.turns[0].deficit += quantumBytes
		q.turns = append(q.turns[1:], q.turns[0])
	}
	own := q.turns[0]
	first := own.pop()
	own.deficit -= first.weight()
	q.bytes -= first.weight()
	if len(own.messages) == 0 {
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
