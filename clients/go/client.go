// Package sidecar connects a Raft node to its peers through a rafthttp sidecar, which is another process, usually on the
// same machine. It works with any Raft library. The packages etcdraft and etcdraft36 have what go.etcd.io/raft needs.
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

const (
	// A sidecar needs about a second to start again. Ten attempts in that second cost nothing.
	firstPause   = 100 * time.Millisecond
	longestPause = time.Second
	// Raft itself allows far fewer proposals that wait for a leader.
	maxProposals = 1024
)

// Config says which sidecar to use.
type Config struct {
	// URL is where the sidecar listens for its node (--listen-node): http(s)://HOST:PORT or unix:/PATH.
	URL string
	// Member and Cluster are the IDs of the node and of its cluster. The sidecar must have the same.
	Member, Cluster uint64
	// Token returns the token in the sidecar's --node-token-file. It is called for each request. Nil: there is no token.
	Token func() (string, error)
	// TLS is for a URL that begins with https. Nil: the sidecar's certificate must be of a CA that the system trusts.
	TLS *tls.Config
	// Stop is called once if the node has to stop: its member has been removed from the cluster (RemovedError), or the
	// sidecar is that of another member (WrongSidecarError). Nothing is sent or received any more. It runs on a goroutine of
	// the client, and may call Close. Nil: the log has an error.
	Stop func(error)
	// Draining is called when the sidecar begins to shut down, and again if the client reconnects meanwhile. The sidecar
	// carries messages until the client is closed or its grace period ends, so a leader should transfer its leadership now.
	// It must not block. It may be nil.
	Draining func()
	// SnapshotProgress is called about once per second for each snapshot with data that is sent or received. It must not block.
	// It may be nil.
	SnapshotProgress func(SnapshotProgress)
	// Log is where outages and their ends are told, once each. Nil: slog.Default().
	Log *slog.Logger
}

// Raft is the part of a Raft library that the client calls. Both reports come from one goroutine. They may block.
type Raft[M any] interface {
	// Step takes a message that has arrived. Messages come in their order from one goroutine, and proposals from another:
	// Raft may hold a proposal until there is a leader, whose messages would otherwise wait behind it.
	Step(context.Context, M) error
	// ReportUnreachable says that messages to a peer were probably lost.
	ReportUnreachable(peer uint64)
	// ReportSnapshot says, once for each snapshot that was sent, whether the peer has received it.
	ReportSnapshot(peer uint64, received bool)
}

// Codec says how the messages of a Raft library are written and read, in the form of etcd's raftpb.Message.
type Codec[M any] interface {
	Marshal(M) ([]byte, error)
	// Unmarshal must not keep the bytes.
	Unmarshal([]byte) (M, error)
	Describe(M) Description
}

// Description is what the client has to know of a message.
type Description struct {
	// To is the ID of the receiver.
	To uint64
	// IsProposal is true for MsgProp.
	IsProposal bool
	// IsSnapshot is true for MsgSnap.
	IsSnapshot bool
}

// RemovedError says that the member has been removed from its cluster. It must not come back with the same ID.
type RemovedError struct {
	// ToldBy is the member that says so.
	ToldBy uint64
	Reason string
}

func (e *RemovedError) Error() string {
	return fmt.Sprintf("this member has been removed from the cluster, as member %x says: %s", e.ToldBy, e.Reason)
}

// WrongSidecarError says that the sidecar is that of another member.
type WrongSidecarError struct {
	URL                                              string
	Member, Cluster, ExpectedMember, ExpectedCluster uint64
}

func (e *WrongSidecarError) Error() string {
	return fmt.Sprintf("the sidecar at %s is that of member %x in cluster %x: expected member %x in cluster %x",
		e.URL, e.Member, e.Cluster, e.ExpectedMember, e.ExpectedCluster)
}

// Client sends a node's messages, and gives those of its peers to Raft. There are three long requests to the sidecar: for
// messages out, messages in, and events. A request that has ended is repeated, after 100 ms at first and at most 1 s later.
// All methods may be called from any goroutine.
type Client[M any] struct {
	config   Config
	codec    Codec[M]
	node     Groups[M]
	api      *api
	log      *slog.Logger
	context  context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup
	stopping sync.Once
	queue    atomic.Pointer[queue]
	dropped  atomic.Uint64
	reports  *reports
	events   events
	peers    peers
	uploads  uploads
	groups   dispatcher
	// When received messages were last logged as dropped. Only for receive.
	warned time.Time
}

// Start begins to send and to receive, now or as soon as there is a sidecar. It fails only if the URL is of another form.
func Start[M any](config Config, codec Codec[M], raft Raft[M]) (*Client[M], error) {
	c, err := newClient(config, codec)
	if err != nil {
		return nil, err
	}
	node := &oneGroup[M]{raft: raft, codec: codec, log: c.log, proposals: make(chan M, maxProposals)}
	c.run(func() { node.propose(c.context) })
	c.start(node)
	return c, nil
}

func newClient[M any](config Config, codec Codec[M]) (*Client[M], error) {
	if config.Log == nil {
		config.Log = slog.Default()
	}
	api, err := newAPI(config)
	if err != nil {
		return nil, err
	}
	c := &Client[M]{config: config, codec: codec, api: api, log: config.Log.With("sidecar", config.URL), reports: newReports()}
	c.context, c.cancel = context.WithCancel(context.Background())
	c.events.began = make(chan struct{})
	c.peers.changed = make(chan struct{}, 1)
	c.queue.Store(closedQueue())
	return c, nil
}

func (c *Client[M]) start(node Groups[M]) {
	c.node = node
	c.run(func() { c.reports.tell(c.context, node) })
	c.run(c.tellPeers)
	c.run(func() { c.again("events", c.listen) })
	c.run(func() { c.again("messages out", c.send) })
	c.run(func() { c.again("messages in", c.receive) })
}

func (c *Client[M]) run(task func()) {
	c.running.Add(1)
	go func() {
		defer c.running.Done()
		task()
	}()
}

// Close ends all requests, and returns when Raft is no longer called. Messages that wait are dropped. It must not be called
// by a method of Raft.
func (c *Client[M]) Close() {
	c.cancel()
	c.running.Wait()
	c.api.close()
}

// Dropped returns how many messages were dropped: there was no connection, or too many waited.
func (c *Client[M]) Dropped() uint64 {
	return c.dropped.Load()
}

// again repeats a request until the client is closed. An outage has one line in the log, and its end another.
func (c *Client[M]) again(what string, request func(ctx context.Context, connected func()) error) {
	pause, isOutage := firstPause, false
	for {
		var since time.Time
		err := request(c.context, func() {
			since = time.Now()
			if isOutage {
				isOutage = false
				c.log.Info("connected again", "for", what)
			}
		})
		if c.context.Err() != nil {
			return
		}
		var wrong *WrongSidecarError
		if errors.As(err, &wrong) {
			c.stop(wrong)
			return
		}
		if !isOutage {
			isOutage = true
			c.log.Warn("not connected, trying until it is", "for", what, "reason", err)
		}
		// When two nodes use one sidecar, each ends the other's request at once. That is repeated as seldom as a failure.
		if !since.IsZero() && time.Since(since) > longestPause {
			pause = firstPause
		}
		select {
		case <-time.After(pause/2 + rand.N(pause/2)):
		case <-c.context.Done():
			return
		}
		pause = min(2*pause, longestPause)
	}
}

// stop ends all requests, and tells the node once.
func (c *Client[M]) stop(reason error) {
	c.stopping.Do(func() {
		c.cancel()
		if c.config.Stop == nil {
			c.log.Error("nothing is sent or received any more", "reason", reason)
			return
		}
		// Not on a goroutine that Close waits for.
		go c.config.Stop(reason)
	})
}
