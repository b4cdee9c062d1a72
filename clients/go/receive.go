package sidecar

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"sync"
)

const (
	bufferBytes = 64 << 10
	// The maximum size of a reusable read buffer. It is large enough for the usual MaxSizePerMsg of 1 MiB.
	maxReusedBytes = 2 << 20
	// The maximum number of large group snapshots waiting to be delivered to Raft. These snapshots do not count against
	// the backlog's byte limit.
	maxReceivedSnapshots = 4
)

// A receiver holds the state shared by the two goroutines that read a session's messages and snapshots.
type receiver struct {
	// logOrder is held from the arrival of an ungrouped MsgApp or MsgSnap until Step returns. Without it, entries could
	// reach Raft while an earlier snapshot is still being decoded, and the leader would resend the snapshot.
	logOrder sync.Mutex
	// Serializes the Step calls for ungrouped messages other than proposals.
	stepping      sync.Mutex
	snapshotSlots chan struct{}
}

// A header is the decoded prefix of a received frame.
type header struct {
	from            route
	length          uint64
	hasSeparateData bool
	separateBytes   uint64
}

// read reads frames from the response body and delivers their messages to Raft. It returns when the body ends or a read
// fails.
func (s *session[M]) read(body io.ReadCloser) error {
	defer body.Close()
	in := bufio.NewReaderSize(body, bufferBytes)
	var message []byte
	for {
		h, err := readHeader(in)
		if err == nil {
			if uint64(cap(message)) < h.length {
				message = make([]byte, h.length)
			}
			message = message[:h.length]
			_, err = io.ReadFull(in, message)
		}
		if err != nil {
			return fmt.Errorf("failed to read the response to GET %s: %w", messagesPath, err)
		}
		s.deliver(h, message)
		if len(message) > maxReusedBytes || isLargeSnapshot(message) {
			message = nil
		}
	}
}

func readHeader(in *bufio.Reader) (h header, err error) {
	next := func() uint64 {
		var word []byte
		if err == nil {
			word, err = in.Peek(8)
		}
		if err != nil {
			return 0
		}
		_, err = in.Discard(8)
		return binary.BigEndian.Uint64(word)
	}
	h.length = next()
	if h.length == separateMarker {
		h.hasSeparateData, h.separateBytes, h.length = true, next(), next()
	}
	if h.length == envelopeMarker {
		h.from.group, h.from.member, h.length = next(), next(), next()
	}
	if h.length > maxFrameBytes {
		err = fmt.Errorf("frame length %d exceeds the limit of 1 TiB", h.length)
	}
	return h, err
}

// deliver passes a message to Raft. Proposals and group messages are queued, and all other messages are delivered
// synchronously. The caller reuses the message buffer after deliver returns, unless the message is a large snapshot.
func (s *session[M]) deliver(h header, message []byte) {
	ctx, kind := s.ctx, typeOf(message)
	if h.hasSeparateData {
		if !s.config.SeparateSnapshotData {
			s.discardSeparateData(h.from.group, message)
			return
		}
		ctx = context.WithValue(ctx, separateDataKey{}, int64(h.separateBytes))
	}
	switch {
	case h.from.group == 0 && kind != msgProp:
		if kind == msgApp || kind == msgSnap {
			s.logOrder.Lock()
			defer s.logOrder.Unlock()
		}
		if envelope, ok := s.decode(h.from, message); ok {
			s.stepping.Lock()
			defer s.stepping.Unlock()
			s.step(ctx, envelope)
		}
	case isLargeSnapshot(message):
		select {
		case s.snapshotSlots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		// Queue the snapshot first and decode it on the group's delivery goroutine. This ensures that entries received
		// during the slow decoding are delivered after the snapshot.
		s.dispatch(false, delivery{from: h.from, release: func() { <-s.snapshotSlots }, step: func() {
			if envelope, ok := s.decode(h.from, message); ok {
				s.step(ctx, envelope)
			}
		}})
	default:
		if envelope, ok := s.decode(h.from, message); ok {
			s.dispatch(kind == msgProp, delivery{from: h.from, bytes: len(message), step: func() { s.step(ctx, envelope) }})
		}
	}
}

func (s *session[M]) decode(from route, message []byte) (Envelope[M], bool) {
	var data []byte
	if s.snapshotCodec != nil && isLargeSnapshot(message) {
		message, data = splitSnapshot(message)
	}
	decoded, err := s.codec.Unmarshal(message)
	if err == nil && data != nil {
		decoded = s.snapshotCodec.WithSnapshotData(decoded, data)
	}
	if err != nil {
		s.log.warn("dropped a received message: cannot decode payload", "group", from.group, "bytes", len(message), "error", err)
	}
	return Envelope[M]{Group: from.group, Member: from.member, Message: decoded}, err == nil
}

func (s *session[M]) dispatch(isProposal bool, next delivery) {
	for _, dropped := range s.dispatcher.dispatch(sequence{next.from, isProposal}, next) {
		dropped.done()
		if dropped.from.group == 0 {
			s.log.warn("dropped a received proposal: the proposal queue is full")
			continue
		}
		s.queue.overflow(dropped.from)
		s.log.warn("dropped a received message: the group's backlog is full",
			"peer", hexID(dropped.from.member), "group", dropped.from.group)
	}
}

func (s *session[M]) step(ctx context.Context, envelope Envelope[M]) {
	if !s.isLive() {
		return
	}
	// Log at debug level, because Raft rejects messages in normal operation and the sender retries.
	if err := s.node.Step(ctx, envelope); err != nil && ctx.Err() == nil {
		s.log.Debug("Raft rejected a message", "error", err)
	}
}

// discardSeparateData drops a snapshot whose data is stored at the sidecar, and deletes that data. Delivering the
// message would cause Raft to restore an empty snapshot.
func (s *session[M]) discardSeparateData(group uint64, message []byte) {
	term, index := snapshotPosition(message)
	path := snapshotPath(group, term, index)
	s.log.Error("dropped a received snapshot: Config.SeparateSnapshotData is not enabled", "data", path)
	if err := s.api.call(s.ctx, http.MethodDelete, path, nil, nil); err != nil {
		s.log.warn("failed to delete snapshot data", "data", path, "error", err)
	}
}

// oneGroup adapts a single-group Raft node to the Groups interface.
type oneGroup[M any] struct {
	raft Raft[M]
	log  *logger
}

func (n oneGroup[M]) Step(ctx context.Context, envelope Envelope[M]) error {
	if envelope.Group != 0 {
		n.log.warn("dropped a message addressed to a Raft group: the client was not started with StartGroups",
			"peer", hexID(envelope.Member), "group", envelope.Group)
		return nil
	}
	return n.raft.Step(ctx, envelope.Message)
}

func (n oneGroup[M]) ReportUnreachable(member uint64) { n.raft.ReportUnreachable(member) }

func (n oneGroup[M]) ReportDropped(_, _ uint64) {}

func (n oneGroup[M]) ReportSnapshot(member, group, _ uint64, received bool) {
	if group == 0 {
		n.raft.ReportSnapshot(member, received)
	}
}
