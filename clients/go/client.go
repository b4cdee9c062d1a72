// Package sidecar connects a Raft node to its peers through a rafthttp sidecar, a separate process that usually runs on
// the same machine. It works with any Raft library; packages etcdraft and etcdraft36 adapt it to go.etcd.io/raft. It
// implements the client contract in docs/reference/verify-node.md.
package sidecar

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// The minimum and maximum reconnect delays. A sidecar takes about a second to restart.
const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = time.Second
)

// ErrClosed is returned when the client is closed or stopped before an operation completes.
var ErrClosed = errors.New("the sidecar client is closed")

// Config configures a Client.
type Config struct {
	// URL is the sidecar's --listen-node address: http(s)://HOST:PORT or unix:/PATH.
	URL string
	// Member and Cluster are the local member ID and the cluster ID. They must match the sidecar's.
	Member, Cluster uint64
	// Token returns the contents of the sidecar's --node-token-file. It is called for each request. It may be nil.
	Token func() (string, error)
	// TLS is the configuration for an https URL. If nil, the system root CAs are used.
	TLS *tls.Config
	// Stop is called once if the node must stop, either because its member was removed from the cluster (RemovedError)
	// or because the sidecar belongs to another member (WrongSidecarError). After that, the client no longer sends or
	// receives messages. Stop runs on its own goroutine and may call Close. If Stop is nil, the client logs an error
	// instead.
	Stop func(error)
	// Draining is called when the sidecar begins to shut down, and again if the client reconnects during the shutdown.
	// The sidecar keeps forwarding messages until the client is closed or the grace period expires, so a leader should
	// transfer leadership at this point. Draining must not block. It may be nil.
	Draining func()
	// SeparateSnapshotData enables streaming of received snapshot data. If it is set, Step must check each MsgSnap with
	// SeparateData and read the data with ReceiveSnapshot. By default, the data is delivered inside the message.
	SeparateSnapshotData bool
	// SnapshotProgress is called about once per second for each large snapshot that is being sent or received. It must
	// not block. It may be nil.
	SnapshotProgress func(SnapshotProgress)
	// Log is the logger for outages and dropped messages. The default is slog.Default().
	Log *slog.Logger
}

// Raft is the interface through which the client calls a Raft library. ReportUnreachable and ReportSnapshot are called
// from a single goroutine and may block.
type Raft[M any] interface {
	// Step delivers a received message. Calls are sequential and in arrival order, except that proposals are delivered
	// from a separate goroutine, because Raft may block on a proposal until there is a leader. Step should return when
	// the context is canceled, which happens when the connection to the sidecar is lost.
	Step(context.Context, M) error
	// ReportUnreachable reports that messages to a peer were probably lost.
	ReportUnreachable(peer uint64)
	// ReportSnapshot reports, once for each sent snapshot, whether the peer received it.
	ReportSnapshot(peer uint64, received bool)
}

// Envelope is a Raft message together with its group and remote member. Within a group, the message's From and To are
// replica IDs, which may differ from member IDs.
type Envelope[M any] struct {
	// Group is the group ID, or 0 for an ungrouped message, in which case Member is ignored.
	Group uint64
	// Member is the recipient when sending, or the authenticated sender when receiving.
	Member  uint64
	Message M
}

// Groups is the interface through which the client calls a multi-group node. All methods except Step are called from a
// single goroutine and may block.
type Groups[M any] interface {
	// Step delivers a message for any group, including unknown groups. It is called concurrently and may block until
	// its context is canceled. Blocking delays only later messages with the same group and sender, and proposals are
	// queued separately from other messages. When 64 MiB are queued, the client drops messages from the longest
	// backlogs, and the sending nodes are notified through ReportDropped.
	Step(context.Context, Envelope[M]) error
	// ReportUnreachable reports that messages to a member were probably lost. A single call applies to all groups.
	ReportUnreachable(member uint64)
	// ReportDropped reports that a group's messages to a reachable member were dropped.
	ReportDropped(member, group uint64)
	// ReportSnapshot reports, once for each sent snapshot, whether the member received it. replica is the message's To
	// field.
	ReportSnapshot(member, group, replica uint64, received bool)
}

// Codec converts a Raft library's messages to and from etcd's raftpb.Message encoding. It must be safe for concurrent
// use.
type Codec[M any] interface {
	Marshal(M) ([]byte, error)
	// Unmarshal must not retain the bytes.
	Unmarshal([]byte) (M, error)
	Describe(M) Description
}

// SnapshotCodec is an optional extension of Codec that lets the client avoid copying large snapshot data. Copying
// doubles memory use and blocks Send. A large copy also cannot be preempted, so it can stall garbage collection.
type SnapshotCodec[M any] interface {
	// SnapshotData returns the data of a MsgSnap, or nil for other messages.
	SnapshotData(M) []byte
	// WithSnapshotData returns a shallow copy of a MsgSnap with its data replaced.
	WithSnapshotData(M, []byte) M
}

// Description contains the routing information for a message.
type Description struct {
	// To is the ID of the recipient.
	To uint64
}

// RemovedError indicates that the member was removed from the cluster. Its ID must not be reused.
type RemovedError struct {
	// ReportedBy is the member that reported the removal.
	ReportedBy uint64
	Reason     string
}

func (e *RemovedError) Error() string {
	return fmt.Sprintf("this member was removed from the cluster, as reported by member %x: %s", e.ReportedBy, e.Reason)
}

// WrongSidecarError indicates that the sidecar belongs to another member.
type WrongSidecarError struct {
	URL                                              string
	Member, Cluster, ExpectedMember, ExpectedCluster uint64
}

func (e *WrongSidecarError) Error() string {
	return fmt.Sprintf("the sidecar at %s belongs to member %x in cluster %x, not to member %x in cluster %x",
		e.URL, e.Member, e.Cluster, e.ExpectedMember, e.ExpectedCluster)
}

// Client sends a node's messages and delivers incoming messages to Raft. When the connection to the sidecar is lost,
// the client discards all queued messages, reports them to Raft as lost, and reconnects after 100 ms to 1 s. All
// methods are safe for concurrent use.
type Client[M any] struct {
	config Config
	codec  Codec[M]
	// snapshotCodec is nil unless codec implements SnapshotCodec.
	snapshotCodec SnapshotCodec[M]
	node          Groups[M]
	api           *api
	log           *logger
	closed        context.Context
	cancel        context.CancelFunc
	running       sync.WaitGroup
	stopping      sync.Once
	// session is nil while the client is disconnected from the sidecar.
	session    atomic.Pointer[session[M]]
	dropped    atomic.Uint64
	reports    *reports
	peers      peerState
	dispatcher dispatcher
}

// Start returns a client that connects as soon as the sidecar is available. It fails only if the URL is invalid.
func Start[M any](config Config, codec Codec[M], raft Raft[M]) (*Client[M], error) {
	return start(config, codec, func(log *logger) Groups[M] { return oneGroup[M]{raft, log} })
}

// StartGroups returns a client for a multi-group node. It otherwise behaves like Start.
func StartGroups[M any](config Config, codec Codec[M], groups Groups[M]) (*Client[M], error) {
	return start(config, codec, func(*logger) Groups[M] { return groups })
}

func start[M any](config Config, codec Codec[M], node func(*logger) Groups[M]) (*Client[M], error) {
	if config.Log == nil {
		config.Log = slog.Default()
	}
	api, err := newAPI(config)
	if err != nil {
		return nil, err
	}
	log := &logger{Logger: config.Log.With("sidecar", config.URL), warnings: map[string]warning{}}
	c := &Client[M]{config: config, codec: codec, node: node(log), api: api, log: log, reports: newReports()}
	c.snapshotCodec, _ = codec.(SnapshotCodec[M])
	c.closed, c.cancel = context.WithCancel(context.Background())
	c.peers.changed = make(chan struct{})
	c.dispatcher.pool, c.dispatcher.spawn = newPool[sequence, delivery](maxReceivedBytes), c.run
	c.run(func() { c.reports.deliver(c.closed, c.node) })
	c.run(c.runSessions)
	return c, nil
}

func (c *Client[M]) run(task func()) {
	c.running.Add(1)
	go func() {
		defer c.running.Done()
		task()
	}()
}

// Close cancels all requests and drops queued messages. It waits for in-progress calls to Raft to return, so it must
// not be called from a Raft method.
func (c *Client[M]) Close() {
	c.cancel()
	c.running.Wait()
}

// Dropped returns the number of outgoing messages that the client has dropped.
func (c *Client[M]) Dropped() uint64 {
	return c.dropped.Load()
}

// runSessions reconnects until the client is closed.
func (c *Client[M]) runSessions() {
	defer c.peers.close()
	var retry backoff
	for outage := false; c.closed.Err() == nil; retry.wait(c.closed) {
		var connected time.Time
		err := c.runSession(func() {
			if connected = time.Now(); outage {
				c.log.Info("connected to the sidecar")
			}
		})
		switch {
		case c.closed.Err() != nil:
		case !connected.IsZero():
			c.log.Warn("lost the connection to the sidecar; reconnecting", "error", err)
			// Reset the backoff only after a long-lived session. Otherwise, two nodes connected to the same sidecar
			// would keep disconnecting each other in a tight loop.
			if time.Since(connected) > maxBackoff {
				retry = backoff{}
			}
		case !outage:
			c.log.Warn("cannot connect to the sidecar; retrying", "error", err)
		}
		outage = true
	}
}

// stop cancels all requests and calls Config.Stop. Only the first call has any effect.
func (c *Client[M]) stop(reason error) {
	c.stopping.Do(func() {
		c.cancel()
		if c.config.Stop == nil {
			c.log.Error("sidecar client stopped", "error", reason)
			return
		}
		// Call Stop on a goroutine that Close does not wait for, so that Stop can call Close without deadlocking.
		go c.config.Stop(reason)
	})
}

// A backoff is an exponentially growing delay with jitter.
type backoff struct{ delay time.Duration }

func (b *backoff) wait(ctx context.Context) {
	b.delay = min(max(2*b.delay, minBackoff), maxBackoff)
	select {
	case <-time.After(max(minBackoff, b.delay/2+rand.N(b.delay/2))):
	case <-ctx.Done():
	}
}
