// Package hashicorpraft implements the Transport of github.com/hashicorp/raft on a rafthttp sidecar.
//
// Each call is a pair of raftpb messages, so the sidecar's status, tap, faults and safety checker apply to it. All
// servers of a cluster must use this transport.
package hashicorpraft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"rafthttp.dev/sidecar"
)

// The causes of a failed call, besides [sidecar.ErrNotConnected], [raft.ErrTransportShutdown] and the peer's errors.
// The peer may have executed the request all the same.
var (
	ErrLost    = errors.New("request or response lost")
	ErrTimeout = errors.New("call timed out")
)

// Config configures a [Transport]. ID, Address, Sidecar.URL and Sidecar.Cluster are required.
type Config struct {
	// Sidecar configures the connection to the sidecar. The transport sets its Member and Merging, and manages the peers.
	Sidecar sidecar.Config

	// ID is the server's [raft.Config.LocalID]. The sidecar's member ID must be its [MemberID].
	ID raft.ServerID

	// Address is where the peers reach this server's sidecar: HOST:PORT or http(s)://HOST:PORT.
	Address raft.ServerAddress

	// Logs and Snapshots are the stores that are passed to [raft.NewRaft]. The transport reads the stored configuration
	// from them. Without them, the sidecar's status counts every peer as a voter until the configuration next changes.
	Logs      raft.LogStore
	Snapshots raft.SnapshotStore

	// PeerTLS makes an address without a scheme mean https. Set it if the sidecars use TLS among themselves.
	PeerTLS bool

	// Timeout limits a call, and each 256 KiB of a snapshot. The default is 10 seconds.
	Timeout time.Duration

	// MaxRPCsInFlight limits the pipelined appends to a follower. The default is 2, and 1 disables pipelining.
	MaxRPCsInFlight int
}

// A Transport carries a server's calls through its sidecar. It is safe for concurrent use.
type Transport struct {
	config   Config
	member   uint64
	client   *sidecar.Client
	members  *membership
	consumer chan raft.RPC // unbuffered, so that no request outlives its session
	closed   atomic.Bool   // set before Close ends the session
	lastCall atomic.Uint64

	// mu guards the fields below. It is never held while waiting for Raft or the sidecar.
	mu          sync.Mutex
	session     context.Context // the latest session, or nil
	nextSession chan struct{}   // closed and replaced when a session starts
	onHeartbeat func(raft.RPC)
	term        uint64 // the highest term of a leader's request or of a local campaign
	leaderTerm  uint64 // the highest term in which this server was the leader
	pending     map[callKey]*call
	sizeLimits  map[uint64]int              // for the members that have rejected a message as too large
	served      map[callKey]sidecar.Message // the recent requests, with their responses once Raft has returned them
	responded   []callKey                   // the keys of those responses, oldest first
	lastAppend  map[uint64]chan struct{}    // closed when the member's latest append has been served
}

var _ interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
} = (*Transport)(nil)

// New returns a transport that connects in the background. Calls fail while it is not connected, and Raft retries them.
func New(config Config) (*Transport, error) {
	member := MemberID(config.ID)
	switch {
	case config.ID == "" || config.Address == "":
		return nil, errors.New("hashicorpraft: Config.ID and Config.Address are required")
	case config.Timeout < 0 || config.MaxRPCsInFlight < 0:
		return nil, errors.New("hashicorpraft: Config.Timeout and Config.MaxRPCsInFlight must not be negative")
	case (config.Logs == nil) != (config.Snapshots == nil):
		return nil, errors.New("hashicorpraft: Config.Logs and Config.Snapshots must be set together")
	case config.Sidecar.Member != 0 && config.Sidecar.Member != member:
		return nil, fmt.Errorf("hashicorpraft: server %q has member ID %x, not %x", config.ID, member, config.Sidecar.Member)
	}
	config.Timeout = cmp.Or(config.Timeout, 10*time.Second)
	config.MaxRPCsInFlight = cmp.Or(config.MaxRPCsInFlight, raft.DefaultMaxRPCsInFlight)
	t := &Transport{
		config:      config,
		member:      member,
		consumer:    make(chan raft.RPC),
		nextSession: make(chan struct{}),
		pending:     map[callKey]*call{},
		sizeLimits:  map[uint64]int{},
		served:      map[callKey]sidecar.Message{},
		lastAppend:  map[uint64]chan struct{}{},
	}
	// A random start keeps the call IDs of different processes apart. A response to an earlier process's heartbeat would
	// otherwise satisfy VerifyLeader.
	t.lastCall.Store(rand.Uint64() >> 1)
	options := config.Sidecar
	options.Member, options.OnConnect, options.OnLoss = member, t.onConnect, t.onLoss
	options.Merging = sidecar.MergingOff // Each call needs its own response.

	t.mu.Lock() // The callbacks wait until the transport is complete.
	defer t.mu.Unlock()
	var err error
	if t.client, err = sidecar.Start(options, handler{t}); err != nil {
		return nil, err
	}
	t.members = newMembership(config, t.client)
	return t, nil
}

func (t *Transport) onConnect(session context.Context) {
	t.mu.Lock()
	close(t.nextSession)
	t.session, t.nextSession = session, make(chan struct{})
	clear(t.sizeLimits)
	t.mu.Unlock()
	if callback := t.config.Sidecar.OnConnect; callback != nil {
		callback(session)
	}
}

// WaitConnected waits until the transport has a session. It fails if the transport stops or ctx is done.
func (t *Transport) WaitConnected(ctx context.Context) error {
	t.mu.Lock()
	session, next := t.session, t.nextSession
	t.mu.Unlock()
	if session == nil || session.Err() != nil {
		select {
		case <-next:
		case <-t.Done():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return t.Err()
}

// Done returns a channel that is closed when the transport is closed, or its sidecar belongs to another member.
func (t *Transport) Done() <-chan struct{} { return t.client.Done() }

// Err returns the reason for which Done is closed; see [sidecar.Client.Err].
func (t *Transport) Err() error { return t.client.Err() }

// Close disconnects from the sidecar and fails the pending calls. Raft calls it when it shuts down.
func (t *Transport) Close() error {
	t.closed.Store(true)
	return t.client.Close()
}

// Consumer implements [raft.Transport].
func (t *Transport) Consumer() <-chan raft.RPC { return t.consumer }

// LocalAddr implements [raft.Transport].
func (t *Transport) LocalAddr() raft.ServerAddress { return t.config.Address }

// EncodePeer implements [raft.Transport].
func (t *Transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

// DecodePeer implements [raft.Transport].
func (t *Transport) DecodePeer(encoded []byte) raft.ServerAddress { return raft.ServerAddress(encoded) }

// SetHeartbeatHandler implements [raft.Transport]. Heartbeats never wait for other requests.
func (t *Transport) SetHeartbeatHandler(handler func(raft.RPC)) {
	t.members.reload() // NewRaft calls this method, after any BootstrapCluster or RecoverCluster has changed the stores.
	t.mu.Lock()
	defer t.mu.Unlock()
	t.onHeartbeat = handler
}

// RequestVote implements [raft.Transport].
func (t *Transport) RequestVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	t.observeTerm(args.Term)
	return t.send(header{kind: msgVote, to: t.members.resolve(id, target)}, args).wait(resp)
}

// RequestPreVote implements [raft.WithPreVote].
func (t *Transport) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	return t.send(header{kind: msgPreVote, to: t.members.resolve(id, target)}, args).wait(resp)
}

// TimeoutNow implements [raft.Transport].
func (t *Transport) TimeoutNow(
	id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	t.mu.Lock()
	term := t.leaderTerm // The request itself has no term.
	t.mu.Unlock()
	return t.send(header{kind: msgTimeoutNow, to: t.members.resolve(id, target), term: term}, args).wait(resp)
}

// InstallSnapshot implements [raft.Transport]. It streams the data, which can have any size. That size may differ from
// args.Size, for example if a wrapper compresses the data.
func (t *Transport) InstallSnapshot(
	id raft.ServerID,
	target raft.ServerAddress,
	args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	h := header{kind: msgSnap, to: t.members.resolve(id, target), unchecked: t.isStale(args.Term, args.LastLogTerm)}
	return t.transfer(h, args, data, args.Size).wait(resp)
}

func (t *Transport) observeTerm(term uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.term = max(t.term, term)
}

// isStale reports whether a leader's request may contain a later leader's entries or commit index. Raft's replication
// goroutines outlive their term, and then send those under the old one. The safety checker cannot interpret such a
// request.
func (t *Transport) isStale(term, lastLogTerm uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.term, t.leaderTerm = max(t.term, term), max(t.leaderTerm, term)
	return term < t.term || term < lastLogTerm
}
