//go:build sidecars

package hashicorpraft

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// A node is a real Raft with in-memory stores.
type node struct {
	*server
	raft      *raft.Raft
	fsm       *raft.MockFSM
	logs      *raft.InmemStore
	snapshots *raft.InmemSnapshotStore
}

func newNode(t *testing.T, s *server) *node {
	n := &node{server: s, logs: raft.NewInmemStore(), snapshots: raft.NewInmemSnapshotStore()}
	n.start(t)
	return n
}

// start recovers the cluster with the given servers first, if there are any.
func (n *node) start(t *testing.T, recovered ...raft.Server) {
	n.attach(t, Config{Logs: n.logs, Snapshots: n.snapshots})
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel, config.TrailingLogs, config.ShutdownOnRemove = n.id, "WARN", 1, false
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = 3*time.Second, 3*time.Second,
		3*time.Second
	if recovered != nil {
		is(t, raft.RecoverCluster(config, &raft.MockFSM{}, n.logs, n.logs, n.snapshots, n.Transport,
			raft.Configuration{Servers: recovered}), nil)
	}
	var err error
	n.fsm = &raft.MockFSM{}
	n.raft, err = raft.NewRaft(config, n.fsm, n.logs, n.logs, n.snapshots, n.Transport)
	is(t, err, nil)
}

func (n *node) stop(t *testing.T) { is(t, n.raft.Shutdown().Error(), nil) }

func (n *node) write(size int) error { return n.raft.Apply(make([]byte, size), timeout).Error() }

func (n *node) awaitLag(t *testing.T, follower *node, entries string) {
	t.Helper()
	await(t, func() bool {
		for _, f := range n.status(t).Followers {
			if f.Member == follower.hex() {
				return f.LagEntries.String() == entries
			}
		}
		return false
	})
}

func testCluster(t *testing.T, first, second, third *server) {
	a, b, c := newNode(t, first), newNode(t, second), newNode(t, third)
	defer func() { a.stop(t); b.stop(t); c.stop(t) }()
	is(t, a.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{
		{ID: a.id, Address: a.address}, {ID: b.id, Address: b.address}, {ID: c.id, Address: c.address},
	}}).Error(), nil)
	elect := func(t *testing.T, leader *node) {
		await(t, func() bool {
			for _, n := range []*node{a, b, c} {
				if n != leader && n.raft.State() == raft.Leader {
					t.Log("transfer: ", n.raft.LeadershipTransferToServer(leader.id, leader.address).Error())
				}
			}
			return leader.write(1) == nil
		})
	}
	converge := func(t *testing.T) {
		await(t, func() bool { return len(b.fsm.Logs()) == len(a.fsm.Logs()) && len(c.fsm.Logs()) == len(a.fsm.Logs()) })
	}
	// Each test starts with a as the leader, and must end with equal replicas and without an alarm.
	run := func(name string, test func(*testing.T)) {
		elect(t, a)
		converge(t)
		if !t.Run(name, test) {
			t.FailNow()
		}
		converge(t)
		equal(t, slices.Concat(a.violations(t), b.violations(t), c.violations(t)), nil)
	}

	run("StatusFollowsElectionsUnderLoad", func(t *testing.T) {
		load, stop := context.WithCancel(context.Background())
		defer stop()
		for _, n := range []*node{a, b, c} {
			go func(r *raft.Raft) {
				for ; load.Err() == nil; time.Sleep(5 * time.Millisecond) {
					r.Apply([]byte("load"), timeout)
				}
			}(n.raft)
		}
		for _, leader := range slices.Repeat([]*node{b, c, a}, 4) {
			elect(t, leader)
			await(t, func() bool {
				status := b.status(t)
				return status.Leader == leader.hex() && status.Term.String() == fmt.Sprint(leader.raft.CurrentTerm())
			})
		}
		equal(t, slices.Contains(b.status(t).Elections, struct{ Transfer bool }{true}), true)
		awaitVoters(t, 3, first, second, third)
	})
	for _, follower := range []*node{b, c} {
		run("FollowerMisses70LargeEntries/"+string(follower.id), func(t *testing.T) {
			term := a.raft.CurrentTerm()
			a.awaitLag(t, follower, "0")
			follower.stop(t)
			for range 70 {
				is(t, a.write(640<<10), nil)
			}
			a.awaitLag(t, follower, "70")
			follower.start(t)
			a.awaitLag(t, follower, "0")
			equal(t, a.raft.CurrentTerm(), term)
		})
	}
	run("EntryAboveSizeLimitIsReplicated", func(t *testing.T) { is(t, a.write(40<<20), nil) })
	run("RemovedServerReturnsBySnapshotLargerThanHeap", func(t *testing.T) {
		is(t, a.raft.RemoveServer(c.id, 0, timeout).Error(), nil)
		awaitVoters(t, 2, first, second)
		await(t, func() bool { return len(a.status(t).Followers) == 1 })
		is(t, a.write(1<<20), nil)
		is(t, a.raft.Snapshot().Error(), nil)
		c.stop(t)
		c = newNode(t, third)
		awaitLine := a.tap(t, "MsgSnap")
		is(t, a.raft.AddNonvoter(c.id, c.address, 0, timeout).Error(), nil)
		awaitLine("index " + a.raft.Stats()["last_snapshot_index"] + " ")
		converge(t)
		awaitVoters(t, 2, first, second, third)
		is(t, a.raft.AddVoter(c.id, c.address, 0, timeout).Error(), nil)
		awaitVoters(t, 3, first, second, third)
	})
	run("LeaderRemovesItselfAndReturns", func(t *testing.T) {
		is(t, a.raft.RemoveServer(a.id, 0, timeout).Error(), nil)
		elect(t, b)
		awaitVoters(t, 2, second, third)
		is(t, b.raft.AddVoter(a.id, a.address, 0, timeout).Error(), nil)
		awaitVoters(t, 3, first, second, third)
	})
	run("WritesSurviveMessageFaults", func(t *testing.T) {
		var rules []string
		for _, action := range []string{"drop", "duplicate", "reorder"} {
			rules = append(rules, `{"action": "`+action+`", "probability": 0.05}`)
		}
		for _, n := range []*node{a, b, c} {
			n.fault(t, "%s", strings.Join(rules, ","))
		}
		for range 100 {
			is(t, a.write(1), nil)
		}
	})
	run("IsolatedLeaderCannotRead", func(t *testing.T) {
		is(t, a.raft.VerifyLeader().Error(), nil)
		for _, n := range []*node{b, c} {
			n.fault(t, `{"action": "drop", "to": %q}, {"action": "drop", "from": %[1]q}`, a.hex())
		}
		// Raft counts the responses that were already on their way, on any transport.
		await(t, func() bool { return a.status(t).Quorum.Connected == 1 })
		for range 2 {
			read := a.raft.VerifyLeader()
			a.killSidecar()
			a.startSidecar(t)
			await(t, func() bool { return !a.client.Connected() })
			await(t, func() bool {
				equal(t, a.raft.VerifyLeader().Error() != nil, true)
				return a.client.Connected()
			})
			equal(t, read.Error() != nil, true)
		}
		await(t, func() bool { return b.write(1) == nil || c.write(1) == nil })
		equal(t, a.raft.VerifyLeader().Error() != nil, true)
	})

	t.Run("PeersFollowRecovery", func(t *testing.T) {
		for _, n := range []*node{a, b, c} {
			n.stop(t)
		}
		survivors := []raft.Server{{ID: a.id, Address: a.address}, {ID: b.id, Address: b.address}}
		a.start(t, survivors...)
		b.start(t, survivors...)
		elect(t, a)
		a.awaitPeers(t, "node-b")
		b.awaitPeers(t, "node-a")
	})
	t.Run("PeersFollowRemovalThatNoFollowerReceives", func(t *testing.T) {
		is(t, a.raft.DemoteVoter(b.id, 0, timeout).Error(), nil)
		b.stop(t)
		for range 2 * raft.DefaultConfig().MaxAppendEntries {
			is(t, a.write(1), nil)
		}
		is(t, a.raft.RemoveServer(b.id, 0, timeout).Error(), nil)
		a.awaitPeers(t)
	})
}
