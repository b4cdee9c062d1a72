// Package adapter connects a Raft library that has etcd's messages to a [sidecar.Client]. It is generic in the message
// type M. Applications use it through [rafthttp.dev/sidecar/etcdraft] or [rafthttp.dev/sidecar/etcdraft36]; a fork of
// go.etcd.io/raft needs only its own [Codec].
package adapter

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strconv"

	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/internal/ratelog"
)

// The values of raftpb.MessageType that need special handling.
const (
	msgProp = 2
	msgApp  = 3
	msgSnap = 7
)

// A Codec accesses a library's raftpb.Message.
type Codec[M any] interface {
	To(M) uint64
	Type(M) int32
	Marshal(M) ([]byte, error)
	// Unmarshal must not retain its argument.
	Unmarshal([]byte) (M, error)
	// SwapSnapshotData returns a shallow copy of a MsgSnap with new snapshot.data, and the old data.
	SwapSnapshotData(m M, data []byte) (M, []byte)
}

// An Envelope is a message of a Raft group. Within a group, From and To are replica IDs, which may differ from member
// IDs.
type Envelope[M any] struct {
	// Member is the recipient of a sent message, or the sender of a received one.
	Member  uint64
	Group   uint64
	Message M
}

// Groups is a node with many Raft groups. Its methods may be called concurrently.
type Groups[M any] interface {
	// Step accepts a message for any group. Messages other than MsgSnap arrive one at a time, in order.
	//
	// Step must not block, because that would delay every group. It should put the message into a bounded queue for its
	// group, and drop it if that queue is full. A queued message must be discarded once ctx.Err is not nil. An error
	// is logged, and fails the transfer of a MsgSnap.
	Step(ctx context.Context, e Envelope[M]) error

	// ReportLoss calls ReportUnreachable in the affected groups.
	ReportLoss(sidecar.Loss)

	// ReportSnapshot is called once for each sent MsgSnap. err is nil if the recipient accepted it.
	ReportSnapshot(e Envelope[M], err error)
}

// A StepSnapshot stores the size bytes of data that were sent with [Client.SendSnapshot], and then passes the MsgSnap
// to Raft. It runs on its own goroutine. T is M for a [Node], and Envelope[M] for [Groups].
//
// A node without one gets such data in the message's snapshot.data, which must be empty, up to the limit of
// [sidecar.Snapshot.ReadAll].
type StepSnapshot[T any] func(ctx context.Context, m T, data io.Reader, size int64) error

// A Client sends a node's messages, and delivers received messages and reports to it.
type Client[M any] struct {
	*sidecar.Client
	h *handler[M]
}

// A handler is the [sidecar.Handler] of a node.
type handler[M any] struct {
	codec        Codec[M]
	node         Groups[M]
	stepSnapshot StepSnapshot[Envelope[M]] // nil if the node does not stream
	proposals    *proposals[M]             // nil if Step does not block
	log          *ratelog.Logger
}

// StartGroups starts a client for a node with many groups. step may be nil.
func StartGroups[M any](
	config sidecar.Config, codec Codec[M], node Groups[M], step StepSnapshot[Envelope[M]],
) (*Client[M], error) {
	return start(config, &handler[M]{codec: codec, node: node, stepSnapshot: step, log: newLogger(config)})
}

func start[M any](config sidecar.Config, h *handler[M]) (*Client[M], error) {
	config.Merging = cmp.Or(config.Merging, sidecar.MergingOn)
	onLoss := config.OnLoss
	config.OnLoss = func(loss sidecar.Loss) {
		if loss.Member != 0 {
			h.node.ReportLoss(loss)
		}
		if onLoss != nil {
			onLoss(loss)
		}
	}
	client, err := sidecar.Start(config, h)
	if err != nil {
		return nil, err
	}
	return &Client[M]{client, h}, nil
}

func newLogger(config sidecar.Config) *ratelog.Logger {
	return ratelog.New(cmp.Or(config.Logger, slog.Default()).With("sidecar", config.URL))
}

// Send sends the messages of a Ready, including snapshots of any size, and never blocks. Losses and the result of each
// snapshot are reported to the node. A snapshot must not be modified before that.
func (c *Client[M]) Send(messages []M) {
	encoded := make([]sidecar.Message, 0, len(messages))
	for _, m := range messages {
		encoded = c.add(encoded, Envelope[M]{Member: c.h.codec.To(m), Message: m})
	}
	c.Client.Send(encoded...)
}

// SendGroups is like [Client.Send] for a node with many groups.
func (c *Client[M]) SendGroups(envelopes []Envelope[M]) {
	encoded := make([]sidecar.Message, 0, len(envelopes))
	for _, e := range envelopes {
		encoded = c.add(encoded, e)
	}
	c.Client.Send(encoded...)
}

// add appends a message to encoded, or starts its transfer if it is a snapshot.
func (c *Client[M]) add(encoded []sidecar.Message, e Envelope[M]) []sidecar.Message {
	if e.Member == 0 {
		return encoded // etcd discards a message by clearing its recipient.
	}
	kind := c.h.codec.Type(e.Message)
	if kind == msgSnap {
		var data []byte
		e.Message, data = c.h.codec.SwapSnapshotData(e.Message, nil)
		snapshot := sidecar.Snapshot{Inline: true, Data: bytes.NewReader(data), Size: int64(len(data))}
		go c.sendSnapshot(context.Background(), e, snapshot)
		return encoded
	}
	m, err := c.h.encode(e)
	if err != nil {
		c.h.log.Limited("cannot encode a message", "member", strconv.FormatUint(e.Member, 16), "error", err)
		go c.h.node.ReportLoss(sidecar.Loss{Member: e.Member, Group: e.Group, Reason: "invalid", Detail: err.Error()})
		return encoded
	}
	m.Bulk = kind == msgApp || kind == msgProp
	return append(encoded, m)
}

// SendSnapshot sends a MsgSnap with separate data, which need not fit in memory. size is 0 if it is unknown. It blocks
// like [sidecar.Client.SendSnapshot], reports the result to the node, and also returns it.
func (c *Client[M]) SendSnapshot(ctx context.Context, m M, data io.Reader, size int64) error {
	return c.SendGroupSnapshot(ctx, Envelope[M]{Member: c.h.codec.To(m), Message: m}, data, size)
}

// SendGroupSnapshot is like [Client.SendSnapshot] for a node with many groups.
func (c *Client[M]) SendGroupSnapshot(ctx context.Context, e Envelope[M], data io.Reader, size int64) error {
	return c.sendSnapshot(ctx, e, sidecar.Snapshot{Data: data, Size: size})
}

func (c *Client[M]) sendSnapshot(ctx context.Context, e Envelope[M], s sidecar.Snapshot) (err error) {
	if s.Message, err = c.h.encode(e); err == nil {
		err = c.Client.SendSnapshot(ctx, s)
	}
	if err != nil {
		c.h.log.Limited("failed to send a snapshot", "member", strconv.FormatUint(e.Member, 16), "group", e.Group,
			"error", err)
	}
	c.h.node.ReportSnapshot(e, err)
	return err
}

func (h *handler[M]) encode(e Envelope[M]) (sidecar.Message, error) {
	raftpb, err := h.codec.Marshal(e.Message)
	return sidecar.Message{Member: e.Member, Group: e.Group, Raftpb: raftpb}, err
}

func (h *handler[M]) decode(m sidecar.Message) (Envelope[M], error) {
	message, err := h.codec.Unmarshal(m.Raftpb)
	return Envelope[M]{Member: m.Member, Group: m.Group, Message: message}, err
}

func (h *handler[M]) Receive(ctx context.Context, m sidecar.Message) error {
	e, err := h.decode(m)
	if err != nil {
		return err
	}
	if kind := h.codec.Type(e.Message); kind == msgSnap {
		return errors.New("the MsgSnap arrived without its data")
	} else if kind == msgProp && h.proposals != nil {
		return h.proposals.add(ctx, e, len(m.Raftpb))
	}
	return h.node.Step(ctx, e)
}

func (h *handler[M]) ReceiveSnapshot(ctx context.Context, s sidecar.Snapshot) error {
	e, err := h.decode(s.Message)
	if err != nil {
		return err
	}
	if !s.Inline && h.stepSnapshot != nil {
		return h.stepSnapshot(ctx, e, s.Data, s.Size)
	}
	if _, old := h.codec.SwapSnapshotData(e.Message, nil); len(old) > 0 && s.Size > 0 {
		return fmt.Errorf("the MsgSnap has both snapshot.data and %d bytes of separate data; use StartStreaming", s.Size)
	}
	data, err := s.ReadAll()
	if tooLarge := new(sidecar.TooLargeError); errors.As(err, &tooLarge) {
		return fmt.Errorf("%w; send it with SendSnapshot, and pass a StepSnapshot function to StartStreaming", tooLarge)
	}
	if err != nil || ctx.Err() != nil {
		return cmp.Or(err, ctx.Err())
	}
	if len(data) > 0 {
		e.Message, _ = h.codec.SwapSnapshotData(e.Message, data)
	}
	return h.node.Step(ctx, e)
}
