package sidecar

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
)

const (
	readBytes = 64 << 10
	// The largest message that a sidecar can have.
	maxMessageBytes = 512 << 20
	// A larger buffer is not kept for the next message.
	maxKeptBytes = 1 << 20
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
	var length [lengthBytes]byte
	var buffer []byte
	for {
		if _, err := io.ReadFull(in, length[:]); err != nil {
			return fmt.Errorf("the sidecar ended its response: %w", err)
		}
		size := binary.BigEndian.Uint64(length[:])
		if size > maxMessageBytes {
			return fmt.Errorf("the sidecar announces a message of %d bytes, above the limit of %d", size, maxMessageBytes)
		}
		if uint64(cap(buffer)) < size || cap(buffer) > maxKeptBytes {
			buffer = make([]byte, size)
		}
		if _, err := io.ReadFull(in, buffer[:size]); err != nil {
			return fmt.Errorf("the sidecar ended its response: %w", err)
		}
		message, err := c.codec.Unmarshal(buffer[:size])
		if err != nil {
			return fmt.Errorf("the sidecar sent what is no message: %w", err)
		}
		c.take(ctx, message)
	}
}

func (c *Client[M]) take(ctx context.Context, message M) {
	if c.codec.Describe(message).IsProposal {
		select {
		case c.proposals <- message:
		default:
			c.log.Debug("dropped a proposal: too many wait for a leader", "limit", maxProposals)
		}
		return
	}
	c.step(ctx, message)
}

// propose gives Raft the proposals that other members have passed on.
func (c *Client[M]) propose() {
	for {
		select {
		case message := <-c.proposals:
			c.step(c.context, message)
		case <-c.context.Done():
			return
		}
	}
}

// Raft refuses messages for good reasons, and the sender asks again.
func (c *Client[M]) step(ctx context.Context, message M) {
	if err := c.raft.Step(ctx, message); err != nil && ctx.Err() == nil {
		c.log.Debug("Raft has not taken a message", "reason", err)
	}
}
