package sidecar

import (
	"context"
	"encoding/binary"
	"errors"
)

const (
	// "ENVELOPE" in ASCII stands where a frame's length would, if a group and a member come before that length.
	envelopeMarker = 0x454e56454c4f5045
	envelopeBytes  = 3 * lengthBytes
)

var errNoMember = errors.New("both Member and To are 0: expected the ID of a member")

// Envelope is a message of one of many Raft groups, with the member at the other end. Inside a group, the message's From and To
// are replica IDs, which need not be member IDs.
type Envelope[M any] struct {
	// Group is 1 or more. With 0 the message belongs to no group, as one of Client.Send, and Member is not used.
	Group uint64
	// Member is the addressee when sending, and the authenticated sender when receiving.
	Member  uint64
	Message M
}

// Groups is a node with replicas of many Raft groups. All reports come from one goroutine. They may block.
type Groups[M any] interface {
	// Step takes a message of any group, also of one that the node has never heard of. It is called concurrently, and may
	// block until its context ends: then only that group's later messages from that member wait, and proposals apart from the
	// others. When 64 MiB wait in all, the longest backlogs lose messages.
	Step(context.Context, Envelope[M]) error
	// ReportUnreachable says, once for all groups, that messages to a member were probably lost.
	ReportUnreachable(member uint64)
	// ReportDropped says that messages of one group to a member were dropped, although the member can be reached.
	ReportDropped(member, group uint64)
	// ReportSnapshot says, once for each snapshot that was sent, whether it has arrived. The replica is the message's To.
	ReportSnapshot(member, group, replica uint64, received bool)
}

// StartGroups is Start for a node with many groups.
func StartGroups[M any](config Config, codec Codec[M], groups Groups[M]) (*Client[M], error) {
	c, err := newClient(config, codec)
	if err != nil {
		return nil, err
	}
	c.start(groups)
	return c, nil
}

// SendGroups is Send for messages of groups. Each group has a queue of its own, and they share the connection by bytes. A group
// that floods loses only its own messages, and is told by ReportDropped. A round of heartbeats is cheapest in one call.
func (c *Client[M]) SendGroups(envelopes []Envelope[M]) {
	frames := make([]frame, 0, len(envelopes))
	for _, envelope := range envelopes {
		frame, err := c.frameOf(envelope)
		if frame.isSnapshot {
			c.reports.snapshotBegan(frame.address, asMessage)
		}
		if err != nil {
			c.log.Error("a message cannot be written", "to", frame.member, "group", frame.group, "reason", err)
			c.lost(frame, false)
			continue
		}
		frames = append(frames, frame)
	}
	refused, isClosed := c.queue.Load().offer(frames)
	for _, frame := range refused {
		c.lost(frame, isClosed)
	}
}

// An address is where a message goes.
type address struct{ member, group, replica uint64 }

// A frame is a message that waits to be written.
type frame struct {
	address
	message    []byte
	isSnapshot bool
}

// frameOf returns the address also with an error.
func (c *Client[M]) frameOf(envelope Envelope[M]) (frame, error) {
	description := c.codec.Describe(envelope.Message)
	to := address{member: envelope.Member, group: envelope.Group, replica: description.To}
	if to.group == 0 || to.member == 0 {
		to.member = to.replica
	}
	message, err := c.codec.Marshal(envelope.Message)
	if to.group != 0 && to.member == 0 {
		// The sidecar would end the request, which all groups share.
		err = errNoMember
	}
	return frame{address: to, message: message, isSnapshot: description.IsSnapshot}, err
}

// appendHeader appends what stands before the message.
func (f frame) appendHeader(to []byte) []byte {
	if f.group != 0 {
		to = binary.BigEndian.AppendUint64(to, envelopeMarker)
		to = binary.BigEndian.AppendUint64(to, f.group)
		to = binary.BigEndian.AppendUint64(to, f.member)
	}
	return binary.BigEndian.AppendUint64(to, uint64(len(f.message)))
}
