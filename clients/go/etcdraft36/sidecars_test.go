//go:build sidecars

package etcdraft36

import (
	"context"
	"io"
	"log"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"rafthttp.dev/sidecar"
	"rafthttp.dev/sidecar/sidecartest"
)

const (
	tick    = 20 * time.Millisecond
	timeout = 3 * time.Minute
)

// A replica is a Raft node in a two-member group. Only member 1 campaigns.
type replica struct {
	raft.Node
	storage *raft.MemoryStorage
	applied atomic.Int64 // The number of applied proposals.
}

// newReplica creates a replica. Member 1 starts from a snapshot and member 2 starts empty, which forces a snapshot
// transfer.
func newReplica(t *testing.T, member uint64) *replica {
	r := &replica{storage: raft.NewMemoryStorage()}
	if member == 1 {
		metadata := raftpb.SnapshotMetadata{Index: 1, Term: 1, ConfState: raftpb.ConfState{Voters: []uint64{1, 2}}}
		check(t, r.storage.ApplySnapshot(raftpb.Snapshot{Metadata: metadata}))
		check(t, r.storage.SetHardState(raftpb.HardState{Term: 1, Commit: 1}))
	}
	// Send one entry per message, with an in-flight window larger than a group's mailbox.
	r.Node = raft.RestartNode(&raft.Config{ID: member, ElectionTick: 1 << 20, HeartbeatTick: 1, Storage: r.storage,
		MaxSizePerMsg: 1, MaxCommittedSizePerReady: 1 << 20, MaxInflightMsgs: 1 << 20,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
	return r
}

// start runs the replica's loop until the test ends.
func (r *replica) start(t *testing.T, send func([]raftpb.Message)) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	t.Cleanup(func() { close(stop); <-stopped })
	go func() {
		defer close(stopped)
		defer r.Stop()
		for ticks := time.Tick(tick); ; {
			select {
			case <-stop:
				return
			case <-ticks:
				r.Tick()
			case ready := <-r.Ready():
				if !raft.IsEmptySnap(ready.Snapshot) {
					check(t, r.storage.ApplySnapshot(ready.Snapshot))
				}
				check(t, r.storage.Append(ready.Entries))
				send(ready.Messages)
				for _, entry := range ready.CommittedEntries {
					if len(entry.Data) > 0 {
						r.applied.Add(1)
					}
				}
				r.Advance()
			}
		}
	}()
}

// elect campaigns until the replica is elected. It retries because the sidecars may still be connecting.
func (r *replica) elect(t *testing.T) {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); {
		check(t, r.Campaign(context.Background()))
		if within(2*time.Second, func() bool { return r.Status().Lead == 1 }) {
			await(t, "the follower's snapshot", func() bool { return r.Status().Progress[2].Match > 1 })
			return
		}
	}
	t.Fatal("no leader within ", timeout)
}

// groups is a test node that hosts replicas of several groups.
type groups struct {
	replicas  map[uint64]*replica
	mailboxes map[uint64]chan raftpb.Message
	// Holding this lock blocks delivery to group 1.
	stall sync.Mutex
	// If set, Raft is not notified of lost messages.
	ignoresReports atomic.Bool
	hasDropped     atomic.Bool
}

func startGroups(t *testing.T, member sidecartest.Member) *groups {
	g := &groups{replicas: map[uint64]*replica{1: newReplica(t, member.ID), 2: newReplica(t, member.ID)}}
	g.mailboxes = map[uint64]chan raftpb.Message{1: make(chan raftpb.Message, 256), 2: make(chan raftpb.Message, 256)}
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	client, err := StartGroups(member.Config, g)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	for group, r := range g.replicas {
		go g.stepQueued(ctx, group)
		r.start(t, func(messages []raftpb.Message) {
			var envelopes []Envelope
			for _, m := range messages {
				envelopes = append(envelopes, Envelope{Group: group, Member: m.To, Message: m})
			}
			client.SendGroups(envelopes)
		})
	}
	return g
}

func (g *groups) Step(_ context.Context, e Envelope) error {
	select {
	case g.mailboxes[e.Group] <- e.Message:
	default:
		g.hasDropped.Store(true)
	}
	return nil
}

// stepQueued passes a group's messages to its replica until ctx is done.
func (g *groups) stepQueued(ctx context.Context, group uint64) {
	for {
		select {
		case <-ctx.Done():
			return
		case m := <-g.mailboxes[group]:
			if group == 1 {
				g.stall.Lock()
				g.stall.Unlock()
			}
			g.replicas[group].Step(ctx, m)
		}
	}
}

func (g *groups) ReportLoss(loss sidecar.Loss) {
	for group, r := range g.replicas {
		if (loss.AllGroups || loss.Group == group) && !g.ignoresReports.Load() {
			r.ReportUnreachable(loss.Member)
		}
	}
}

func (g *groups) ReportSnapshot(e Envelope, err error) {
	status := raft.SnapshotFinish
	if err != nil {
		status = raft.SnapshotFailure
	}
	g.replicas[e.Group].ReportSnapshot(e.Message.To, status)
}

func TestRaftReplicatesWithoutGroups(t *testing.T) {
	leader, follower := newReplica(t, 1), newReplica(t, 2)
	cluster := sidecartest.Start(t, "1", "2")
	for i, r := range []*replica{leader, follower} {
		client, err := Start(cluster.Members[i].Config, r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		r.start(t, client.Send)
	}
	leader.elect(t)

	check(t, leader.Propose(context.Background(), []byte("value")))

	await(t, "the entry", func() bool { return follower.applied.Load() == 1 })
}

func TestRaftRecoversDroppedMessagesAfterGroupStall(t *testing.T) {
	cluster := sidecartest.Start(t, "1", "2")
	leader, follower := startGroups(t, cluster.Members[0]), startGroups(t, cluster.Members[1])
	for _, r := range leader.replicas {
		r.elect(t)
	}
	leader.ignoresReports.Store(true)
	follower.stall.Lock()
	resume := sync.OnceFunc(follower.stall.Unlock)
	defer resume()

	var proposed int64
	await(t, "a drop", func() bool {
		for range 100 {
			check(t, leader.replicas[1].Propose(context.Background(), []byte("stalled")))
			proposed++
		}
		return follower.hasDropped.Load()
	})
	check(t, leader.replicas[2].Propose(context.Background(), []byte("healthy")))
	await(t, "the healthy group's entry", func() bool { return follower.replicas[2].applied.Load() == 1 })
	resume()

	await(t, "the stalled group's entries", func() bool { return follower.replicas[1].applied.Load() == proposed })
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}

func await(t *testing.T, description string, condition func() bool) {
	t.Helper()
	if !within(timeout, condition) {
		t.Fatalf("timed out after %v waiting for %s", timeout, description)
	}
}

func within(limit time.Duration, condition func() bool) bool {
	for deadline := time.Now().Add(limit); !condition(); time.Sleep(tick) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
