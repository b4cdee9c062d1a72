package sidecar

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"
)

const (
	readBytes = 64 << 10
	// The largest message that a sidecar can have.
	maxMessageBytes = 512 << 20
	// A larger buffer is not kept for the next message.
	maxKeptBytes = 1 << 20
	warnInterval = 5 * time.Second
)

// receive is one GET of all messages, until the sidecar ends it.
func (c *Client[M]) receive(ctx context.Context, connected func()) error {
	if err := c.checkIdentity(ctx); err != nil {
		return err
	}
	response, err := c.api.do(ctx, http.MethodGet, messagesPath, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	connected()
	in := bufio.NewReaderSize(response.Body, readBytes)
	var header [envelopeBytes]byte
	var buffer []byte
	for {
		if _, err := io.ReadFull(in, header[:lengthBytes]); err != nil {
			return fmt.Errorf("the sidecar ended its response: %w", err)
		}
		var envelope Envelope[M]
		size := binary.BigEndian.Uint64(header[:])
		if size == envelopeMarker {
			if _, err := io.ReadFull(in, header[:]); err != nil {
				return fmt.Errorf("the sidecar ended its response: %w", err)
			}
			envelope.Group = binary.BigEndian.Uint64(header[:])
			envelope.Member = binary.BigEndian.Uint64(header[lengthBytes:])
			size = binary.BigEndian.Uint64(header[2*lengthBytes:])
		}
		if size > maxMessageBytes {
			return fmt.Errorf("the sidecar announces a message of %d bytes, above the limit of %d", size, maxMessageBytes)
		}
		if uint64(cap(buffer)) < size || cap(buffer) > maxKeptBytes {
			buffer = make([]byte, size)
		}
		if _, err := io.ReadFull(in, buffer[:size]); err != nil {
			return fmt.Errorf("the sidecar ended its response: %w", err)
		}
		if envelope.Message, err = c.codec.Unmarshal(buffer[:size]); err != nil {
			return fmt.Errorf("the sidecar sent what is no message: %w", err)
		}
		c.step(ctx, envelope, int(size))
	}
}

// step waits for the node, unless the message belongs to a group. Those outlive the request that brought them.
func (c *Client[M]) step(ctx context.Context, envelope Envelope[M], bytes int) {
	if envelope.Group == 0 {
		logRefusal(ctx, c.log, c.node.Step(ctx, envelope))
		return
	}
	step := func() {
		if c.context.Err() == nil {
			logRefusal(c.context, c.log, c.node.Step(c.context, envelope))
		}
	}
	s := sequence{envelope.Member, envelope.Group, c.codec.Describe(envelope.Message).IsProposal}
	if dropped := c.groups.dispatch(s, arrival{step, bytes}, c.run); dropped > 0 && time.Since(c.warned) > warnInterval {
		c.warned = time.Now()
		c.log.Warn("dropping received messages: groups do not take them as fast as they arrive", "limit", maxQueuedBytes)
	}
}

// Raft refuses messages for good reasons, and the sender asks again.
func logRefusal(ctx context.Context, log *slog.Logger, err error) {
	if err != nil && ctx.Err() == nil {
		log.Debug("Raft has not taken a message", "reason", err)
	}
}

// oneGroup is a node whose messages belong to no group.
type oneGroup[M any] struct {
	raft      Raft[M]
	codec     Codec[M]
	log       *slog.Logger
	proposals chan M
	warning   sync.Once
}

func (n *oneGroup[M]) Step(ctx context.Context, envelope Envelope[M]) error {
	if envelope.Group != 0 {
		n.warning.Do(func() {
			n.log.Warn("messages of groups are dropped: expected StartGroups", "group", envelope.Group, "member", envelope.Member)
		})
		return nil
	}
	if !n.codec.Describe(envelope.Message).IsProposal {
		return n.raft.Step(ctx, envelope.Message)
	}
	select {
	case n.proposals <- envelope.Message:
	default:
		n.log.Debug("dropped a proposal: too many wait for a leader", "limit", maxProposals)
	}
	return nil
}

// propose gives Raft the proposals that other members have passed on.
func (n *oneGroup[M]) propose(ctx context.Context) {
	for {
		select {
		case message := <-n.proposals:
			logRefusal(ctx, n.log, n.raft.Step(ctx, message))
		case <-ctx.Done():
			return
		}
	}
}

func (n *oneGroup[M]) ReportUnreachable(member uint64) { n.raft.ReportUnreachable(member) }

// ReportDropped is about groups, which this node does not have.
func (n *oneGroup[M]) ReportDropped(_, _ uint64) {}

func (n *oneGroup[M]) ReportSnapshot(member, group, _ uint64, received bool) {
	if group == 0 {
		n.raft.ReportSnapshot(member, received)
	}
}
