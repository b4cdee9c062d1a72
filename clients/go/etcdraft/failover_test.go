package etcdraft

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A group is three nodes that are connected in memory. They never tick, so no election starts by itself.
type group struct {
	t      *testing.T
	nodes  map[uint64]raft.Node
	onDown map[uint64]func(context.Context, uint64)

	// Held for reading while a message is delivered.
	network sync.RWMutex
	dead    uint64

	preVotes atomic.Int32
}

// startGroup returns a group in which member 1 leads term 2.
func startGroup(t *testing.T) *group {
	g := &group{t: t, nodes: map[uint64]raft.Node{}, onDown: map[uint64]func(context.Context, uint64){}}
	storages := map[uint64]*raft.MemoryStorage{}
	for id := uint64(1); id <= 3; id++ {
		storages[id] = raft.NewMemoryStorage()
		g.check(storages[id].ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1, 2, 3}}}}))
		g.check(storages[id].SetHardState(&raftpb.HardState{Term: new(uint64(1)), Commit: new(uint64(1))}))
		config := &raft.Config{ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: storages[id],
			MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256, PreVote: true, CheckQuorum: true}
		g.nodes[id] = raft.RestartNode(config)
		t.Cleanup(g.nodes[id].Stop)
		onDown, err := FastFailover(g.nodes[id], config)
		g.check(err)
		g.onDown[id] = onDown
	}
	for id, node := range g.nodes {
		go g.run(node, storages[id])
	}
	g.check(g.nodes[1].Campaign(t.Context()))
	g.await(func() bool { return g.nodes[2].Status().GetCommit() == 2 && g.nodes[3].Status().GetCommit() == 2 })
	return g
}

func (g *group) run(node raft.Node, storage *raft.MemoryStorage) {
	for {
		select {
		case <-g.t.Context().Done():
			return
		case ready := <-node.Ready():
			g.check(storage.Append(ready.Entries))
			for _, m := range ready.Messages {
				g.deliver(m)
			}
			node.Advance()
		}
	}
}

func (g *group) deliver(m *raftpb.Message) {
	g.network.RLock()
	defer g.network.RUnlock()
	if m.GetFrom() != g.dead && m.GetTo() != g.dead {
		// Step fails only when the test is over.
		if g.nodes[m.GetTo()].Step(g.t.Context(), m) == nil && m.GetType() == raftpb.MsgPreVote {
			g.preVotes.Add(1)
		}
	}
}

func (g *group) check(err error) {
	if err != nil {
		g.t.Error(err)
	}
}

func (g *group) await(condition func() bool) {
	g.t.Helper()
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			g.t.Fatal("timed out")
		}
	}
}

func TestFollowersReplaceDeadLeaderWithoutTicks(t *testing.T) {
	g := startGroup(t)
	g.network.Lock()
	g.dead = 1
	g.network.Unlock()

	g.onDown[2](t.Context(), 1)
	g.onDown[3](t.Context(), 1)

	g.await(func() bool { return g.nodes[2].Status().Lead > 1 })
}

func TestFalseAlarmChangesNoTerm(t *testing.T) {
	g := startGroup(t)
	before := g.preVotes.Load()

	g.onDown[2](t.Context(), 1)

	// The second pre-vote shows that the first one has failed.
	g.await(func() bool { return g.preVotes.Load() >= before+4 })
	for id, node := range g.nodes {
		if term := node.Status().GetTerm(); term != 2 {
			t.Errorf("member %d has term %d, want 2", id, term)
		}
	}
}

func TestFastFailoverRejectsUnsafeConfig(t *testing.T) {
	for want, config := range map[string]*raft.Config{
		"needs PreVote":      {CheckQuorum: true},
		"needs CheckQuorum":  {PreVote: true},
		"needs ReadOnlySafe": {PreVote: true, CheckQuorum: true, ReadOnlyOption: raft.ReadOnlyLeaseBased},
	} {
		if _, err := FastFailover(nil, config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}
