// Package sidecar connects a Raft node to its peers through a rafthttp sidecar, a separate process that usually runs on
// the same machine.
//
// This package implements the session protocol and treats Raft messages as bytes. With go.etcd.io/raft, use
// [rafthttp.dev/sidecar/etcdraft] or [rafthttp.dev/sidecar/etcdraft36], which build on it.
package sidecar

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"rafthttp.dev/sidecar/internal/ratelog"
)

const (
	// The range of the delay between sessions. A sidecar takes about a second to restart.
	minBackoff = 100 * time.Millisecond
	maxBackoff = time.Second

	// How long Close waits for queued messages to reach the sidecar.
	flushTimeout = time.Second
)

// The reasons for which a [Client] stops. [Client.Err] returns or wraps one of them.
var (
	ErrClosed      = errors.New("sidecar: client closed")
	ErrRemoved     = errors.New("sidecar: member removed from the cluster")
	ErrWrongMember = errors.New("sidecar: wrong member or cluster")
)

// ErrNotConnected is returned by [Client.SendSnapshot] while there is no session.
var ErrNotConnected = errors.New("sidecar: not connected")

// Config configures a [Client]. URL, Member and Cluster are required.
type Config struct {
	// URL is the sidecar's --listen-node address: http(s)://HOST:PORT or unix:/PATH.
	URL string

	// Member and Cluster identify the node. They must match the sidecar's.
	Member, Cluster uint64

	// Peers and Removed are the initial membership, as for [Client.SetPeers]. If both are nil, the sidecar keeps the
	// peers that it has.
	Peers   []Peer
	Removed []uint64

	// Merging says whether the sidecar may merge consecutive MsgApp and MsgAppResp messages.
	Merging Merging

	// SnapshotMemoryBytes limits the total size of the received snapshots that [Snapshot.ReadAll] and the adapters hold
	// in memory. Further ones wait in order of arrival, and a larger one is read alone. If 0, it is 64 MiB.
	SnapshotMemoryBytes int64

	// TokenFile names a copy of the sidecar's --node-token-file. It is read for each connection.
	TokenFile string

	// TLS configures connections to an https URL. If nil, the system's root CAs are used.
	TLS *tls.Config

	// Logger receives connects, disconnects and, at a limited rate, losses. If nil, [slog.Default] is used.
	Logger *slog.Logger

	// OnConnect is called when a session starts, before its first message is received. The context is canceled when
	// the session ends, and [context.Cause] then returns the reason. It must not block.
	OnConnect func(session context.Context)

	// OnLoss is called when sent messages were dropped or may not have arrived. Calls are sequential. While one blocks,
	// equal losses are merged.
	OnLoss func(Loss)

	// OnDown is called once when a member's node is gone, has restarted or has become silent. That is a hint, which may
	// be wrong. The call is in order with those of [Handler.Receive], and has the same context.
	OnDown func(session context.Context, member uint64)

	// OnDrain is called on its own goroutine when the sidecar begins to shut down. The sidecar carries messages until
	// the client is closed or the grace period expires, so a leader should transfer its leadership now.
	OnDrain func(grace time.Duration)
}

// Merging lets the sidecar send fewer messages under load. It requires that MsgApp and MsgAppResp mean what they do in
// go.etcd.io/raft.
type Merging int

const (
	MergingDefault Merging = iota // on in the adapters for go.etcd.io/raft, and otherwise off
	MergingOn
	MergingOff
)

// A Message is a Raft message with its route.
type Message struct {
	// Member is the recipient of a sent message, or the sender of a received one.
	Member uint64

	// Group is the Raft group, or 0 if the node has only one.
	Group uint64

	// Raftpb is an encoded raftpb.Message.
	Raftpb []byte

	// Bulk lets other messages overtake this one when it is sent. Set it for MsgApp and MsgProp.
	Bulk bool
}

// A Handler receives what the peers send.
//
// The context of each call is canceled when the session ends, and the call should then return. A handler that queues
// messages must discard those whose context has a non-nil Err: after the process was suspended, for example, a stale
// proposal could overwrite newer writes.
type Handler interface {
	// Receive is called for one message at a time, in order. Blocking applies backpressure to all peers and groups.
	// m.Raftpb is valid only until Receive returns. An error is logged.
	Receive(ctx context.Context, m Message) error

	// ReceiveSnapshot is called on a new goroutine for each snapshot. It returns nil once Raft has accepted the
	// snapshot. The sender gets the result.
	ReceiveSnapshot(ctx context.Context, s Snapshot) error
}

// A Client keeps a session with a sidecar open, and reconnects when the session ends. No queued message outlives its
// session. A Client is safe for concurrent use, also from its callbacks.
type Client struct {
	config  Config
	handler Handler
	dialer  *dialer
	log     *ratelog.Logger
	losses  *losses

	snapshotMemory *snapshotMemory

	ctx  context.Context // canceled when the client stops
	stop context.CancelCauseFunc

	// mu guards the fields below and the session's queues. It is never held during I/O or a callback.
	mu         sync.Mutex
	session    *session      // from the Hello until the session ends, otherwise nil
	connected  chan struct{} // closed by the Welcome, and replaced when the session ends
	maxMessage int
	membership membership
}

// Start returns a client that connects in the background. It fails only if the configuration is invalid.
func Start(config Config, handler Handler) (*Client, error) {
	if config.Member == 0 {
		return nil, errors.New("sidecar: Config.Member must not be 0")
	}
	if config.SnapshotMemoryBytes < 0 {
		return nil, fmt.Errorf("sidecar: Config.SnapshotMemoryBytes must be at least 0, but is %d", config.SnapshotMemoryBytes)
	}
	dialer, err := newDialer(config)
	if err != nil {
		return nil, err
	}
	c := &Client{
		config:    config,
		handler:   handler,
		dialer:    dialer,
		log:       ratelog.New(cmp.Or(config.Logger, slog.Default()).With("sidecar", config.URL)),
		losses:    newLosses(),
		connected: make(chan struct{}),

		snapshotMemory: newSnapshotMemory(cmp.Or(config.SnapshotMemoryBytes, defaultSnapshotMemoryBytes)),
	}
	c.ctx, c.stop = context.WithCancelCause(context.Background())
	if config.Peers != nil || config.Removed != nil {
		c.SetPeers(config.Peers, config.Removed)
	}
	context.AfterFunc(c.ctx, c.failMembershipChanges)
	go c.reportLosses()
	go c.run()
	return c, nil
}

// run opens one session after another until the client stops.
func (c *Client) run() {
	for delay := minBackoff; ; delay = min(2*delay, maxBackoff) {
		s, err := c.connect()
		if err == nil {
			start := time.Now()
			err = s.run()
			// A short session does not reset the delay, because two nodes may be replacing each other's sessions.
			if time.Since(start) > maxBackoff {
				delay = minBackoff
			}
		}
		switch {
		case errors.Is(err, ErrRemoved), errors.Is(err, ErrWrongMember):
			c.log.Error("rejected by the sidecar; the node must stop", "error", err)
			c.stop(err)
		case errors.Is(err, ErrClosed), c.Err() != nil:
			c.stop(ErrClosed)
		case s == nil:
			c.log.Limited("cannot connect to the sidecar; retrying", "error", err)
		default:
			c.log.Warn("disconnected from the sidecar; reconnecting", "error", err)
		}
		if s != nil {
			s.reading.Wait() // Calls of Receive must not overlap.
		}
		select {
		case <-time.After(delay):
		case <-c.Done():
			return
		}
	}
}

// Send queues messages and never blocks. A message is dropped and reported to [Config.OnLoss] if there is no session or
// its queue is full. The caller must not modify Raftpb afterwards. A MsgSnap needs [Client.SendSnapshot].
func (c *Client) Send(messages ...Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.established()
	for _, m := range messages {
		if s == nil {
			c.losses.add(Loss{Member: m.Member, Group: m.Group, Reason: "no_session"})
		} else if !s.enqueue(m) {
			c.losses.add(Loss{Member: m.Member, Group: m.Group, Reason: "queue_full", Detail: queueFullDetail})
		}
	}
}

// established returns the session if the sidecar has welcomed it, and otherwise nil. c.mu must be held.
func (c *Client) established() *session {
	select {
	case <-c.connected:
		if c.Err() == nil {
			return c.session
		}
	default:
	}
	return nil
}

// Connected reports whether the client has a session.
func (c *Client) Connected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.established() != nil
}

// WaitConnected waits until the client has a session. It fails if the client stops or ctx is done.
func (c *Client) WaitConnected(ctx context.Context) error {
	c.mu.Lock()
	connected := c.connected
	c.mu.Unlock()
	select {
	case <-connected:
	case <-c.Done():
	case <-ctx.Done():
		return ctx.Err()
	}
	return c.Err()
}

// MaxMessageBytes returns the sidecar's size limit for [Message.Raftpb], or 0 before the first session.
func (c *Client) MaxMessageBytes() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.maxMessage
}

// Done returns a channel that is closed when the client stops. The node must then stop too.
func (c *Client) Done() <-chan struct{} { return c.ctx.Done() }

// Err returns nil until Done is closed, and then [ErrClosed] or an error that wraps [ErrRemoved] or [ErrWrongMember].
func (c *Client) Err() error { return context.Cause(c.ctx) }

// Close writes the queued messages for at most a second, and stops the client. Pending calls fail, and the contexts of
// callbacks are canceled. Close does not wait for callbacks to return. It always returns nil.
func (c *Client) Close() error {
	c.mu.Lock()
	s := c.established()
	c.mu.Unlock()
	if s != nil {
		s.closing.Store(true)
		notify(s.wake)
		select {
		case <-s.Done():
		case <-time.After(flushTimeout):
		}
	}
	c.stop(ErrClosed)
	return nil
}

// notify wakes the goroutine that receives from wake, which must have a capacity of 1.
func notify(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
