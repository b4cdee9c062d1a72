package sidecar

import (
	"errors"
	"fmt"
	"io"
	"net/http"
)

// Send sends each message to the member in its To field. It never blocks. A MsgSnap has no size limit; its data must
// not be modified after the call.
//
// Messages are dropped while the client is disconnected, or if 4,096 messages or 32 MiB are queued for the peer. Every
// drop is reported to Raft, through ReportSnapshot for a MsgSnap and through ReportUnreachable otherwise.
func (c *Client[M]) Send(messages []M) {
	s := c.session.Load()
	frames := make([]frame, 0, len(messages))
	for _, message := range messages {
		frames = c.encode(s, frames, Envelope[M]{Message: message})
	}
	c.enqueue(s, frames)
}

// SendGroups is like Send but for group messages. The limits apply per group and peer, and groups share the bandwidth
// fairly. An overloaded group loses only its own messages and is notified through ReportDropped. Callers should send
// each round of heartbeats in one call.
func (c *Client[M]) SendGroups(envelopes []Envelope[M]) {
	s := c.session.Load()
	frames := make([]frame, 0, len(envelopes))
	for _, envelope := range envelopes {
		frames = c.encode(s, frames, envelope)
	}
	c.enqueue(s, frames)
}

// encode appends the message's frame to the given slice. Invalid messages are dropped, and large snapshots are queued
// separately. The session is nil while the client is disconnected.
func (c *Client[M]) encode(s *session[M], frames []frame, envelope Envelope[M]) []frame {
	to := addressOf(envelope, c.codec.Describe(envelope.Message))
	var data []byte
	if c.snapshotCodec != nil {
		data = c.snapshotCodec.SnapshotData(envelope.Message)
	}
	isSplit := len(data) > largeSnapshotBytes
	if isSplit {
		envelope.Message = c.snapshotCodec.WithSnapshotData(envelope.Message, nil)
	}
	message, err := c.codec.Marshal(envelope.Message)
	f := frame{route: to.route, message: message}
	if data != nil || typeOf(message) == msgSnap {
		f.snapshot = c.reports.beginSnapshot(to)
	}
	switch {
	case err != nil:
		c.log.warn("failed to encode a message; dropping it", "peer", hexID(to.member), "group", to.group, "error", err)
		c.drop(f, false)
	case isSplit:
		c.enqueueLargeSnapshot(s, largeSnapshot{f.snapshot, joinSnapshot(message, data)})
	case isLargeSnapshot(message):
		c.enqueueLargeSnapshot(s, largeSnapshot{f.snapshot, [][]byte{message}})
	default:
		return append(frames, f)
	}
	return frames
}

func addressOf[M any](envelope Envelope[M], description Description) address {
	if envelope.Group == 0 || envelope.Member == 0 {
		envelope.Member = description.To
	}
	return address{route{envelope.Member, envelope.Group}, description.To}
}

func (c *Client[M]) enqueue(s *session[M], frames []frame) {
	if len(frames) == 0 {
		return
	}
	dropped, disconnected := frames, true
	if s != nil {
		dropped, disconnected = s.queue.offer(frames)
	}
	if len(dropped) > 0 && !disconnected {
		c.log.warn("dropped messages: the send queue is full; limit Raft's MaxInflightBytes to 8 MiB per follower",
			"peer", hexID(dropped[0].member), "group", dropped[0].group, "messages", len(dropped))
	}
	for _, f := range dropped {
		c.drop(f, disconnected)
	}
}

// drop reports a dropped message to Raft. If the client is disconnected, the loss affects every group, so the member is
// reported as unreachable.
func (c *Client[M]) drop(f frame, disconnected bool) {
	c.dropped.Add(1)
	switch {
	case f.snapshot != nil:
		c.reports.failSnapshot(f.snapshot)
	case disconnected || f.group == 0:
		c.reports.unreachable(f.member)
	default:
		c.reports.dropped(f.route)
	}
}

// write streams the session's outgoing messages in one POST /v1/messages request.
func (s *session[M]) write() error {
	response, err := s.api.do(withCloseHook(s.ctx, s.queue.close), http.MethodPost, messagesPath, io.NopCloser(s.queue))
	if err != nil {
		return fmt.Errorf("POST %s failed: %w", messagesPath, err)
	}
	response.Body.Close()
	return errors.New("the sidecar closed the POST " + messagesPath + " stream")
}
