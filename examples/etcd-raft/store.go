package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"rafthttp-example/etcd-raft/internal/wal"
	"rafthttp-example/etcd-raft/server"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/etcdraft"
)

const (
	timeout = 5 * time.Second
	noGroup = 0
	// The limit on in-flight bytes per follower. A higher limit would overflow the sidecar's queue and cause
	// retransmissions.
	maxInflightBytes = 8 << 20
)

// tuning holds the settings that the test reduces.
type tuning struct {
	tick time.Duration
	// The number of entries between snapshots. Compaction keeps the last snapshotEvery/10 entries so that lagging
	// followers can catch up without a snapshot.
	snapshotEvery       uint64
	maxMessageBytes     uint64
	maxInflightMessages int
}

var defaultTuning = tuning{
	tick: 100 * time.Millisecond, snapshotEvery: 1000, maxMessageBytes: 1 << 20, maxInflightMessages: 256,
}

// A command is the payload of a log entry.
type command struct {
	ID         uint64
	Key, Value string
	IsWrite    bool
}

// state is the replicated state machine.
type state struct {
	Keys    map[string]string
	URLs    map[uint64][]string
	Removed []uint64
}

type store struct {
	tuning
	id      uint64
	config  *raft.Config
	node    raft.Node
	storage *raft.MemoryStorage
	wal     *wal.Log
	members *raftpb.ConfState
	waiting sync.Map // Maps proposal IDs to result channels (chan string).

	// If set, the Raft loop calls onApplied after it has applied an entry.
	onApplied func(index uint64, applied state)

	// Serializes leadership transfers. SIGTERM and the sidecar's shutdown may arrive together, and a second transfer would
	// make two members campaign.
	handingOver sync.Mutex

	mutex   sync.Mutex // Guards the fields below.
	state   state
	applied uint64
	lead    uint64
	// leaderLost is closed and replaced when the leader changes. Closing it fails the pending proposals, because they
	// may have been forwarded to the old leader and lost.
	leaderLost chan struct{}
}

func open(id uint64, urls map[uint64][]string, dir string, join bool, tuning tuning) *store {
	s := &store{id: id, storage: raft.NewMemoryStorage(), state: state{Keys: map[string]string{}, URLs: urls},
		leaderLost: make(chan struct{}), tuning: tuning}
	s.wal = must(wal.Open(dir, map[uint64]*raft.MemoryStorage{noGroup: s.storage}))
	s.restore(must(s.storage.Snapshot()))
	s.config = &raft.Config{ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: s.storage, Applied: s.applied,
		MaxSizePerMsg: s.maxMessageBytes, MaxInflightMsgs: s.maxInflightMessages, MaxInflightBytes: maxInflightBytes,
		CheckQuorum: true, PreVote: true}
	if join || must(s.storage.LastIndex()) > 0 {
		s.node = raft.RestartNode(s.config)
		return s
	}
	var peers []raft.Peer
	for _, member := range slices.Sorted(maps.Keys(urls)) {
		peers = append(peers, raft.Peer{ID: member, Context: []byte(urls[member][0])})
	}
	s.node = raft.StartNode(s.config, peers)
	return s
}

// connect starts the client of the member's sidecar.
func (s *store) connect(config sidecar.Config) (*etcdraft.Client, error) {
	config.OnDown = must(etcdraft.FastFailover(s.node, s.config))
	return etcdraft.Start(config, s.node)
}

// run is the Raft loop. Only this goroutine writes to disk and modifies the state.
func (s *store) run(client *etcdraft.Client) {
	for ticks := time.Tick(s.tick); ; {
		select {
		case <-client.Done():
			server.ExitIfRejected(client.Err())
			return
		case <-ticks:
			s.node.Tick()
		case ready := <-s.node.Ready():
			must(0, s.wal.Add(noGroup, ready))
			must(0, s.wal.Flush())
			if !raft.IsEmptySnap(ready.Snapshot) {
				s.restore(ready.Snapshot)
				s.setPeers(client)
			}
			client.Send(ready.Messages)
			isSnapshotDue := false
			for _, entry := range ready.CommittedEntries {
				if s.apply(entry) {
					s.setPeers(client)
					// Take a new snapshot, because a new member only accepts a snapshot whose configuration includes
					// that member.
					isSnapshotDue = true
				}
				if s.onApplied != nil {
					s.onApplied(s.applied, s.state)
				}
			}
			if ready.SoftState != nil {
				s.setLeader(ready.Lead)
			}
			s.node.Advance()
			// Compact only after Advance. Until then, Raft may reread the committed entries when it campaigns.
			if isSnapshotDue || s.applied >= must(s.storage.FirstIndex())+s.snapshotEvery {
				s.makeSnapshot()
			}
		}
	}
}

// apply applies an entry and reports whether it changed the membership.
func (s *store) apply(entry *raftpb.Entry) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.applied = entry.GetIndex()
	if entry.GetType() == raftpb.EntryConfChange {
		change := &raftpb.ConfChange{}
		must(0, proto.Unmarshal(entry.Data, change))
		s.members = s.node.ApplyConfChange(change)
		s.state.URLs[change.GetNodeId()] = []string{string(change.Context)}
		if change.GetType() == raftpb.ConfChangeRemoveNode {
			delete(s.state.URLs, change.GetNodeId())
			s.state.Removed = append(s.state.Removed, change.GetNodeId())
		}
		s.done(change.GetId(), "")
		return true
	}
	// Skip the empty entry that each new leader appends.
	if len(entry.Data) > 0 {
		var c command
		must(0, json.Unmarshal(entry.Data, &c))
		if c.IsWrite {
			s.state.Keys[c.Key] = c.Value
		}
		result := s.state.Keys[c.Key]
		if c.Key == "" {
			result = string(must(json.Marshal(s.state.Keys)))
		}
		s.done(c.ID, result)
	}
	return false
}

func (s *store) done(id uint64, result string) {
	if waiter, ok := s.waiting.LoadAndDelete(id); ok {
		waiter.(chan string) <- result
	}
}

func (s *store) setLeader(lead uint64) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.lead != raft.None && s.lead != lead {
		close(s.leaderLost)
		s.leaderLost = make(chan struct{})
	}
	s.lead = lead
}

// setPeers sends the current membership to the sidecar.
func (s *store) setPeers(client *etcdraft.Client) {
	client.SetPeers(server.Peers(s.state.URLs), s.state.Removed)
}

func (s *store) makeSnapshot() {
	must(s.storage.CreateSnapshot(s.applied, s.members, must(json.Marshal(s.state))))
	if s.applied >= must(s.storage.FirstIndex())+s.snapshotEvery/10 {
		must(0, s.storage.Compact(s.applied-s.snapshotEvery/10))
	}
	must(0, s.wal.Rewrite())
}

func (s *store) restore(snapshot *raftpb.Snapshot) {
	if !raft.IsEmptySnap(snapshot) {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		s.state, s.members, s.applied = state{}, snapshot.Metadata.ConfState, snapshot.Metadata.GetIndex()
		must(0, json.Unmarshal(snapshot.Data, &s.state))
	}
}

func (s *store) put(ctx context.Context, key, value string) (string, error) {
	return s.propose(ctx, command{Key: key, Value: value, IsWrite: true})
}

// get replicates a read through the log so that it is linearizable.
func (s *store) get(ctx context.Context, key, _ string) (string, error) {
	return s.propose(ctx, command{Key: key})
}

// propose proposes a command, waits until it is applied locally, and returns the key's value. If the key is empty, it
// returns all key-value pairs as JSON.
func (s *store) propose(ctx context.Context, c command) (string, error) {
	return s.await(ctx, func(ctx context.Context, id uint64) error {
		c.ID = id
		return s.node.Propose(ctx, must(json.Marshal(c)))
	})
}

// changeMember adds a member, or removes it if url is empty.
func (s *store) changeMember(ctx context.Context, hex, url string) (string, error) {
	member, err := server.ParseID(hex)
	if err != nil {
		return "", err
	}
	kind := raftpb.ConfChangeAddNode
	if url == "" {
		kind = raftpb.ConfChangeRemoveNode
	}
	return s.await(ctx, func(ctx context.Context, id uint64) error {
		return s.node.ProposeConfChange(ctx,
			&raftpb.ConfChange{Id: &id, Type: kind.Enum(), NodeId: &member, Context: []byte(url)})
	})
}

// await calls propose with a new proposal ID and waits until the proposal is applied.
func (s *store) await(ctx context.Context, propose func(context.Context, uint64) error) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	id, applied := rand.Uint64(), make(chan string, 1)
	s.waiting.Store(id, applied)
	defer s.waiting.Delete(id)
	s.mutex.Lock()
	leaderLost := s.leaderLost
	s.mutex.Unlock()
	if err := propose(ctx, id); err != nil {
		return "", err
	}
	select {
	case result := <-applied:
		return result, nil
	case <-leaderLost:
		return "", errors.New("proposal outcome unknown: the leader changed")
	case <-ctx.Done():
		return "", fmt.Errorf("proposal outcome unknown: %w", ctx.Err())
	}
}

func (s *store) transfer(ctx context.Context, hex, _ string) (string, error) {
	to, err := server.ParseID(hex)
	if err == nil {
		s.node.TransferLeadership(ctx, s.node.Status().Lead, to)
	}
	return "", err
}

// handOver transfers leadership if this member is the leader.
func (s *store) handOver() {
	s.handingOver.Lock()
	defer s.handingOver.Unlock()
	if to := server.Successor(s.node.Status()); to != raft.None {
		s.node.TransferLeadership(context.Background(), s.id, to)
		server.AwaitHandOver(func() bool {
			lead := s.node.Status().Lead
			return lead != s.id && lead != raft.None
		})
	}
}

func (s *store) status() string {
	raft := s.node.Status()
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return fmt.Sprintf(
		"{\"id\": \"%x\", \"leader\": \"%x\", \"term\": %d, \"applied\": %d, \"keys\": %d, \"members\": %d}\n",
		s.id, raft.Lead, raft.GetTerm(), s.applied, len(s.state.Keys), len(s.state.URLs))
}
