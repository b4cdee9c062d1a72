package hashicorpraft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
	"rafthttp.dev/sidecar"
)

// How often a waiting call probes the peer, to repair the losses that the caller's sidecar cannot report. The peer then
// repeats its response, or asks for the request again. A probe never fails its call, because the missing message may
// only be late. The interval is half of Raft's default leader lease.
const probeInterval = 250 * time.Millisecond

// A callKey identifies a call by the remote member and the caller's ID for it.
type callKey struct{ member, id uint64 }

// A call is a request that awaits its response. It belongs to the session in which it started.
type call struct {
	t       *Transport
	request header
	message sidecar.Message // the encoded request; empty for a transfer, which cannot be repeated
	session context.Context

	done     chan struct{} // closed when the fields below are set
	response []byte
	err      error
}

// newCall registers a call, which has already failed if there is no session.
func (t *Transport) newCall(request header, args any) *call {
	request.from, request.call = t.member, t.lastCall.Add(1)
	c := &call{t: t, request: request, done: make(chan struct{})}
	if request.kind != msgSnap {
		c.message = encode(request, args)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c.session = t.session
	t.pending[callKey{request.to, request.call}] = c
	if c.session == nil || c.session.Err() != nil {
		c.complete(nil, c.disconnected())
	}
	return c
}

func (c *call) disconnected() error {
	if c.t.closed.Load() {
		return raft.ErrTransportShutdown
	}
	if err := c.t.Err(); err != nil {
		return fmt.Errorf("%w: %w", raft.ErrTransportShutdown, err)
	}
	return sidecar.ErrNotConnected
}

// send starts a call without blocking.
func (t *Transport) send(request header, args any) *call {
	c := t.newCall(request, args)
	if !c.isDone() {
		t.client.Send(c.message)
	}
	return c
}

// transfer starts a call with a MsgSnap, and returns when the peer has processed the data. size only scales the
// timeout.
func (t *Transport) transfer(request header, args any, data io.Reader, size int64) *call {
	c := t.newCall(request, nil)
	if c.isDone() {
		return c
	}
	timeout := t.config.Timeout * time.Duration(1+size/raft.DefaultTimeoutScale)
	ctx, cancel := context.WithTimeoutCause(c.session, timeout, ErrTimeout)
	defer cancel()
	if err := t.client.SendSnapshot(ctx, sidecar.Snapshot{Message: encode(c.request, args), Data: data}); err != nil {
		c.fail(err)
	}
	// The response is an ordinary message, so from here on the call is probed, and fails, like a heartbeat.
	t.mu.Lock()
	defer t.mu.Unlock()
	c.request.kind = msgHeartbeat
	return c
}

// wait waits for the call to complete, and decodes the response into resp.
func (c *call) wait(resp any) error {
	probes := time.NewTicker(min(probeInterval, c.t.config.Timeout))
	defer probes.Stop()
	for start := time.Now(); !c.isDone(); {
		select {
		case <-c.done:
		case <-c.session.Done():
			c.fail(c.disconnected())
		case <-probes.C:
			if time.Since(start) >= c.t.config.Timeout {
				c.fail(ErrTimeout)
			} else {
				// A probe has the request's type, so that it shares the request's queue. The tools ignore it: it has no term.
				r := &c.request
				c.t.client.Send(encode(header{kind: r.kind, from: r.from, to: r.to, call: r.call, probe: true}, nil))
			}
		}
	}
	if c.err != nil {
		return c.err
	}
	_, err := decode(c.response, resp)
	return err
}

func (c *call) isDone() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

func (c *call) fail(err error) {
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	c.complete(nil, err)
}

// complete sets the result unless the call already has one. t.mu must be held.
func (c *call) complete(response []byte, err error) {
	if !c.isDone() {
		delete(c.t.pending, callKey{c.request.to, c.request.call})
		c.response, c.err = response, err
		close(c.done)
	}
}

// onResponse completes the call to which a message responds. It ignores late and duplicate responses.
func (t *Transport) onResponse(session context.Context, h header, encoded []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch c := t.pending[callKey{h.from, h.call}]; {
	case c == nil || c.session != session:
	case h.probe:
		if c.message.Raftpb != nil {
			t.client.Send(c.message)
		}
	case len(h.err) > 0:
		c.complete(nil, errors.New(string(h.err)))
	default:
		c.complete(encoded, nil)
	}
}

// onLoss fails the calls to a member, because a report does not identify the lost messages. Snapshot transfers have
// their own connections and results, and the calls of an ended session fail by themselves. Only an append can be too
// large.
func (t *Transport) onLoss(loss sidecar.Loss) {
	t.mu.Lock()
	name, tooLarge, failed := t.members.name(loss.Member), loss.Reason == "too_large", false
	for key, c := range t.pending {
		affected := c.request.kind == msgApp || c.request.kind != msgSnap && !tooLarge
		if key.member == loss.Member && affected && loss.Reason != "no_session" {
			failed = true
			c.complete(nil, fmt.Errorf("%w: server %s: %s", ErrLost, name, loss.Reason))
		}
	}
	if tooLarge && failed { // The peer's limit is lower than the local one, but unknown.
		t.sizeLimits[loss.Member] = cmp.Or(t.sizeLimits[loss.Member], maxAppendBytes) / 2
	}
	t.mu.Unlock()
	if callback := t.config.Sidecar.OnLoss; callback != nil {
		callback(loss)
	}
}
